package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Nodes that take over each other's jobs must be able to decrypt each other's secrets. A starting node checks this with
// every member, and exits if the check fails, because it would otherwise fail the transfers that other nodes started.

const (
	kindHello = "hello"
	// helloTimeout is the timeout for a request to one member.
	helloTimeout = 3 * time.Second
	// markerPrefix is the name prefix of the marker files with which nodes check that they see the
	// same folders.
	markerPrefix = ".godwit-hello-"
)

// checkMembers sends a Hello to every member to check compatibility. Its error describes what to change on this node.
// Members that do not respond are skipped.
func (m *member) checkMembers(ctx context.Context) error {
	n := m.node
	hello, err := keyHello(n.sealer)
	if err != nil {
		return err
	}
	for _, other := range m.others() {
		if err := checkRelease(other); err != nil {
			return err
		}
		res, err := m.askMember(ctx, other, hello)
		if err != nil {
			n.cfg.Logger.WarnContext(ctx, "secrets key not verified: node was not asked for its key",
				slog.String("node", other.Name), slog.Any("error", err))
			continue
		}
		if err := compareKeys(other.Name, hello, res); err != nil {
			return err
		}
	}
	return nil
}

func (m *member) askMember(ctx context.Context, to actors.Member, hello *clusterpb.Hello) (*clusterpb.HelloResult, error) {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	res := &clusterpb.HelloResult{}
	return res, m.exchange(ctx, to, kindHello, hello, res)
}

func cleaned(roots []string) []string {
	out := make([]string, len(roots))
	for i, root := range roots {
		out[i] = filepath.Clean(root)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// onHello responds to a Hello, which a node sends at startup or to compare keys or file roots.
func (n *Node) onHello(ctx context.Context, body []byte) ([]byte, error) {
	var hello clusterpb.Hello
	if err := proto.Unmarshal(body, &hello); err != nil {
		return nil, errors.New("malformed request")
	}
	// The oldest releases list no keys. Such a node would take any response to mean that its key or file roots are wrong.
	// After an error it starts, and gets no jobs like other outdated nodes.
	if len(hello.GetSealed()) > 0 && len(hello.GetKeys()) == 0 {
		return nil, errors.New("version is too old for this cluster: upgrade this node")
	}
	res := &clusterpb.HelloResult{SameKey: n.sharesKeys(&hello), Keys: n.sealer.KeyIDs(), Roots: n.cfg.FileRoots}
	res.Warnings = n.warnings.get()
	res.HostLimits = n.hostLimits.Load()
	res.Settings = new(n.settings())[:]
	res.Commands = slices.Collect(maps.Keys(n.cfg.Commands))
	if !strings.HasPrefix(hello.GetMarker(), markerPrefix) || filepath.Base(hello.GetMarker()) != hello.GetMarker() {
		return nil, fmt.Errorf("invalid marker name %q", hello.GetMarker())
	}
	if hello.GetRootsChanged() {
		_ = n.roots.Load(ctx) // on failure, the node retries for as long as a root is lost
	}
	res.RootSeverity = n.roots.Severity(hello.GetRoots())
	for _, root := range cleaned(hello.GetRoots()) {
		if n.roots.Sees(root, hello.GetMarker()) {
			res.Shared = append(res.Shared, root)
		}
	}
	return proto.Marshal(res)
}
