package node

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// A node must support the format of every record in its cluster, and be compatible with every member. It is compatible
// with nodes of the previous release.

// checkFormat returns an error if the state store has records in a format that this version does not support.
func (n *Node) checkFormat(ctx context.Context) error {
	if err := n.formats.Refresh(ctx); err != nil {
		return backend.StoreError(err)
	}
	if format := n.formats.Known(); format > record.NewestFormat {
		return errcode.Errorf(errcode.NodeOutdated,
			"state store uses record format %d, but this version of godwit supports only up to %d: upgrade this "+
				"node. To downgrade, remove the records listed by the newer version's 'godwit state fsck', then rerun fsck with --repair",
			format, record.NewestFormat)
	}
	return nil
}

// isOutdated reports whether a node runs a release older than the previous one. The record format usually shows this,
// but 0.8.0 and 0.9.0 have the same format as 0.10.0 and must be recognized by their version strings.
func isOutdated(format uint32, version string) bool {
	return format < record.LastReleaseFormat || strings.HasPrefix(version, "0.8.") || strings.HasPrefix(version, "0.9.")
}

// checkRelease returns an error if a member is too old for this node to join it.
func checkRelease(other actors.Member) error {
	if !isOutdated(other.Format, other.Version) {
		return nil
	}
	return errcode.Errorf(errcode.NodeOutdated,
		"node %s runs incompatible version %s: upgrade all nodes to %s first, or stop all nodes before upgrading",
		other.Name, other.Version, record.LastRelease)
}

// clusterFormat returns the record format that this node requires all members to support. This forces an outdated node,
// such as one that started while alone, to hand off its shards. The requirement is not raised until this node has been
// admitted, so that a joining node cannot disrupt a cluster of outdated nodes. The caller must hold m.mu.
func (m *member) clusterFormat() uint32 {
	if !m.admitted {
		return m.node.formats.Known()
	}
	return max(m.node.formats.Known(), record.LastReleaseFormat)
}

// refuseOutdated returns a Hello response that makes a starting node exit if it is older than the previous release.
// Otherwise it returns nil.
//
// Those versions exit and print text from a member only for a missing secrets key or, if they have no key IDs, for a
// file root. The reason is therefore disguised as a key ID or a root.
func (m *member) refuseOutdated(ctx context.Context, from string, body []byte) *clusterpb.HelloResult {
	var hello clusterpb.Hello
	if proto.Unmarshal(body, &hello) != nil || !isOutdated(hello.GetFormat(), m.versionOf(from)) {
		return nil
	}
	cfg := &m.node.cfg
	cfg.Logger.WarnContext(ctx, "rejected node with an outdated version", slog.String("node", from))
	reason := fmt.Sprintf("a version of godwit that requires %s or later: upgrade this node and ignore the hint about keys or folders. Node %s "+
		"runs version %s", record.LastRelease, cfg.Name, cfg.Version)
	if len(hello.GetKeys()) > 0 {
		return &clusterpb.HelloResult{Keys: []string{reason}}
	}
	roots := slices.Concat(hello.GetRoots(), []string{reason})
	return &clusterpb.HelloResult{SameKey: true, Roots: roots, Shared: hello.GetRoots()}
}

// versionOf returns the version of another member, or "" if gossip has not reported that member.
func (m *member) versionOf(name string) string {
	if m.system.Load() == nil || m.gossip == nil {
		return ""
	}
	return m.gossip.VersionOf(name)
}
