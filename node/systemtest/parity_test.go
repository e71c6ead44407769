//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// parityLine tests one row of docs/gen/testdata/parity.md with a real node and
// the programs around it.
type parityLine struct {
	name string
	run  func(*testing.T)
}

func TestParity(t *testing.T) {
	t.Parallel()
	for _, paragraph := range []struct {
		name  string
		lines []parityLine
	}{
		{"Transfers", parityTransfers},
		{"Control", parityControl},
		{"Recovery", parityRecovery},
		{"Observation", parityObservation},
		{"Sets", paritySets},
		{"Groups", parityGroups},
		{"Uploads", parityUploads},
	} {
		t.Run(paragraph.name, func(t *testing.T) {
			for _, line := range paragraph.lines {
				t.Run(line.name, func(t *testing.T) { nodetest.InVirtualTime(t, line.run) })
			}
		})
	}
	for _, line := range parityProcesses {
		t.Run("Uploads/"+line.name, line.run)
	}
}

// parity is a node with its folders and a client, for one parityLine.
type parity struct {
	*testing.T
	// root is where results go, state is the state store.
	root, state string
	cfg         config.Config
	// ctx ends a test that would otherwise wait forever.
	ctx  context.Context
	node *node.Node
	c    *client.Client
	// stop shuts the node down cleanly. begin starts a new node with the same name.
	stop func()
}

// parityPart is the part size of all transfers, in bytes: small, so that little
// content has many parts.
const parityPart = 64 << 10

func newParity(t *testing.T, change ...func(*config.Config)) *parity {
	t.Helper()
	if nodetest.HostOf(t) == nil {
		t.Parallel()
	}
	return newParityAlone(t, change...)
}

// newParityAlone is for tests that change the environment.
func newParityAlone(t *testing.T, change ...func(*config.Config)) *parity {
	t.Helper()
	data := speedtest.MemoryDir(t)
	p := &parity{T: t, root: t.TempDir(), state: filepath.Join(data, "state"), stop: func() {}}
	p.cfg = config.Config{
		Name: "n1", DataDir: data, StateStore: "dir://" + p.state, FileRoots: []string{p.root},
		EgressAllow: []string{"127.0.0.0/8"}, Logger: nodetest.Logger(t), Host: nodetest.HostOf(t),
		APIAddr: "127.0.0.1:0", RemoteAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0",
	}
	for _, f := range change {
		f(&p.cfg)
	}
	ctx, cancel := context.WithTimeout(t.Context(), hangLimit)
	p.ctx = ctx
	t.Cleanup(func() {
		cancel()
		p.stop()
	})
	p.begin()
	return p
}

func (p *parity) begin() {
	p.Helper()
	p.node, p.stop = nodetest.Run(context.Background(), p.T, node.New, p.cfg)
	p.c = p.clientIn("")
}

// clientIn returns a client of the node for a namespace.
func (p *parity) clientIn(namespace string) *client.Client {
	p.Helper()
	// Use short backoffs, which are also the intervals at which a set is polled.
	cfg := client.Config{Servers: []string{p.node.Addr()}, Namespace: namespace, MinBackoff: 10 * time.Millisecond, MaxBackoff: 20 * time.Millisecond}
	if p.cfg.Host != nil {
		cfg.HTTPClient = nodetest.HTTPClient(p.node)
	}
	return nodetest.Must(client.New(cfg))(p)
}

func (p *parity) file(id string) string { return filepath.Join(p.root, id) }

// spec is a download of url to the file of its id.
func (p *parity) spec(id, url string) *pb.Transfer {
	return &pb.Transfer{
		Id: id, Source: &pb.Endpoint{Url: url}, Destination: &pb.Endpoint{Url: "file://" + p.file(id)},
		PartSize: parityPart, Connections: 1,
	}
}

// create creates and starts a transfer, whereas add leaves it idle.
func (p *parity) create(t *pb.Transfer) *pb.Transfer {
	p.Helper()
	return nodetest.Must(p.c.Create(p.ctx, t, true))(p)
}

func (p *parity) add(t *pb.Transfer) *pb.Transfer {
	p.Helper()
	return nodetest.Must(p.c.Create(p.ctx, t, false))(p)
}

func (p *parity) get(id string) *pb.Transfer { p.Helper(); return nodetest.Must(p.c.Get(p.ctx, id))(p) }

// refused checks that a call has failed with a code.
func (p *parity) refused(err error, code string) {
	p.Helper()
	if client.CodeOf(err) != code {
		p.Errorf("got %v, want %s", err, code)
	}
}

// until watches a transfer until it satisfies a condition.
func (p *parity) until(id, what string, is func(*pb.Transfer) bool) *pb.Transfer {
	p.Helper()
	var last *pb.Transfer
	for t, err := range p.c.Watch(p.ctx, id) {
		if err != nil {
			p.Fatalf("%s is not %s: %v; last seen %v", id, what, err, last)
		}
		last = t
		if is(t) {
			return t
		}
	}
	p.Fatalf("%s ended and was never %s: %v", id, what, last)
	return nil
}

func (p *parity) status(id string, want pb.Transfer_Status) *pb.Transfer {
	p.Helper()
	return p.until(id, want.String(), func(t *pb.Transfer) bool { return t.GetStatus() == want })
}

// stored waits until the given number of bytes of a transfer are durable.
func (p *parity) stored(id string, bytes int64) *pb.Transfer {
	p.Helper()
	return p.until(id, fmt.Sprint(bytes, " bytes long"), func(t *pb.Transfer) bool { return t.GetProgress().GetBytesDone() >= bytes })
}

// completed waits for the end and compares the result with the origin.
func (p *parity) completed(id string, o *webtest.Origin) *pb.Transfer {
	p.Helper()
	t := p.status(id, pb.Transfer_COMPLETED)
	nodetest.CheckContent(p.T, p.file(id), o)
	return t
}

// eventually polls for a condition that no watch reports.
func (p *parity) eventually(what string, is func() bool) {
	p.Helper()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for !is() {
		select {
		case <-ticker.C:
		case <-p.ctx.Done():
			p.Fatalf("never %s", what)
		}
	}
}

// results are the names of all files at the destination, partial ones included.
func (p *parity) results() []string {
	p.Helper()
	return nodetest.NamesIn(p, p.root)
}

// json calls the API as a program without the godwit client does.
func (p *parity) json(method string, request any) map[string]any {
	p.Helper()
	body := nodetest.Must(json.Marshal(request))(p)
	url := "http://" + p.node.Addr() + "/godwit.v1." + method
	req := nodetest.Must(http.NewRequestWithContext(p.ctx, http.MethodPost, url, bytes.NewReader(body)))(p)
	req.Header.Set("Content-Type", "application/json")
	resp := nodetest.Must(nodetest.HTTPClient(p.node).Do(req))(p)
	defer func() { _ = resp.Body.Close() }()
	text := nodetest.Must(io.ReadAll(resp.Body))(p)
	var out map[string]any
	if err := json.Unmarshal(text, &out); err != nil {
		p.Fatalf("%s = %d %s, want a JSON object", method, resp.StatusCode, text)
	}
	return out
}

// hangLimit ends a test that hangs. Under the race detector, all parallel tests share one processor.
const hangLimit = 3 * time.Minute
