package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/node/config"
	"godwit/node/internal/peers"
	"godwit/node/nodetest"
	clusterpb "godwit/protos/godwit/cluster/v1"
	pb "godwit/protos/godwit/v1"
)

// gossipAddr returns the gossip address of a running node.
func gossipAddr(t *testing.T, n *Node) string {
	t.Helper()
	nodes, err := n.engine.Nodes(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range nodes {
		if one.Name == n.cfg.Name {
			return one.GossipAddr
		}
	}
	t.Fatalf("%s is not among %v", n.cfg.Name, nodes)
	return ""
}

// untilNodes polls the cluster through a node until fine accepts the result.
func untilNodes(t *testing.T, n *Node, fine func([]actors.NodeStatus) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for tick := time.NewTicker(20 * time.Millisecond); ; {
		nodes, err := n.engine.Nodes(ctx)
		if err == nil && fine(nodes) {
			tick.Stop()
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("%s sees %v, %v", n.cfg.Name, nodes, err)
		}
	}
}

func TestNodesFormACluster(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		p := nodetest.NewPair(t)
		first := startNode(t, p.Config("n1"))
		second := startNode(t, p.Config("n2", gossipAddr(t, first)))
		for _, n := range []*Node{first, second} {
			untilNodes(t, n, func(nodes []actors.NodeStatus) bool {
				return len(nodes) == 2 && nodes[0].Shards > 0 && nodes[1].Shards > 0 && nodes[0].Shards+nodes[1].Shards == record.Shards
			})
		}
		for i, id := range []string{"a", "b", "c", "d", "e", "f"} {
			at := nodetest.RPC(first)
			other := nodetest.RPC(second)
			if i%2 == 1 {
				at, other = other, at
			}
			no := false
			_, err := at.CreateTransfer(t.Context(), &pb.CreateTransferRequest{Start: &no, Transfer: &pb.Transfer{
				Id: id, Source: &pb.Endpoint{Url: "https://origin.example/" + id + "?token=secret"},
				Destination: &pb.Endpoint{Url: "file://" + filepath.Join(p.Root, id)}, Headers: []*pb.Header{{Name: "X-Key", Value: "secret"}},
			}})
			if err != nil {
				t.Fatal(err)
			}
			got, err := other.GetTransfer(t.Context(), &pb.GetTransferRequest{Id: id})
			if err != nil || got.GetStatus() != pb.Transfer_IDLE || strings.Contains(got.String(), "secret") {
				t.Fatalf("GetTransfer at another node = %v, %v; want an IDLE transfer without its secrets, nil", got, err)
			}
			if _, err := other.CancelTransfer(t.Context(), &pb.CancelTransferRequest{Id: id, Reason: "enough"}); err != nil {
				t.Fatal(err)
			}
		}
		page, err := second.engine.List(t.Context(), actors.Query{Limit: 10})
		if err != nil || len(page.Transfers) != 6 {
			t.Errorf("%d listed, %v", len(page.Transfers), err)
		}
	})
}

// TestNodesSpeakInSecret forms a cluster with certificates and a gossip key. A node without a
// certificate sees the other nodes but cannot call them.
func TestNodesSpeakInSecret(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		p := nodetest.NewPair(t)
		cert, key := writeCertificate(t, t.TempDir())
		secret := func(name string, join ...string) config.Config {
			cfg := p.Config(name, join...)
			cfg.TLSCert = cert
			cfg.TLSKey = key
			cfg.TLSCA = cert
			cfg.GossipKeyFile = p.Key
			return cfg
		}
		first := startNode(t, secret("n1"))
		second := startNode(t, secret("n2", gossipAddr(t, first)))
		untilNodes(t, second, func(nodes []actors.NodeStatus) bool {
			return len(nodes) == 2 && nodes[0].Shards > 0 && nodes[1].Shards > 0
		})
		remote := ""
		untilNodes(t, first, func(nodes []actors.NodeStatus) bool {
			remote = nodes[0].RemoteAddr
			return len(nodes) == 2 && nodes[1].Shards > 0
		})
		stranger := peers.NewClient("n2", nil, nodetest.HostOf(t).Dial)
		defer stranger.Close()
		if answer, err := stranger.Call(t.Context(), remote, first.member.self.Incarnation, "status", nil); !errors.Is(err, peers.ErrNotCarriedOut) {
			t.Errorf("a node without a certificate is answered: %q, %v", answer, err)
		}
	})
}

// TestForeignersAreRefused starts nodes that do not belong to a cluster. Each node exits with an
// error that describes what to change, and the cluster keeps running.
func TestForeignersAreRefused(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(c *config.Config, other nodetest.Pair)
		want   string
	}{
		"another state store": {func(c *config.Config, other nodetest.Pair) { c.StateStore = other.State }, "--state-store"},
		"another secrets key": {func(c *config.Config, other nodetest.Pair) { c.SecretsKeyFile = other.Key }, "secrets-key-file"},
		"another gossip key":  {func(c *config.Config, other nodetest.Pair) { c.GossipKeyFile = other.Key }, "gossip key"},
		"the same name":       {func(c *config.Config, _ nodetest.Pair) { c.Name = "n1" }, "--name"},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				p := nodetest.NewPair(t)
				first := startNode(t, p.Config("n1"))
				cfg := p.Config("n2", gossipAddr(t, first))
				cfg.Host = nodetest.HostOf(t)
				cfg.DataDir = t.TempDir()
				cfg.APIAddr = "127.0.0.1:0"
				cfg.RemoteAddr = "127.0.0.1:0"
				cfg.GossipAddr = "127.0.0.1:0"
				cfg.Logger = nodetest.Logger(t)
				tc.change(&cfg, nodetest.NewPair(t))
				n, err := New(cfg)
				if err != nil {
					t.Fatal(err)
				}
				if err = n.Run(t.Context()); err == nil || !strings.Contains(err.Error(), tc.want) {
					t.Errorf("error %v, want one about %s", err, tc.want)
				}
				if _, err := first.engine.List(t.Context(), actors.Query{Limit: 1}); err != nil {
					t.Errorf("the cluster: %v", err)
				}
			})
		})
	}
}

func TestCompareNodes(t *testing.T) {
	ours := &clusterpb.Hello{Roots: []string{"/a", "/b/"}}
	for name, tc := range map[string]struct {
		res *clusterpb.HelloResult
		key string
	}{
		"the same":          {&clusterpb.HelloResult{SameKey: true, Roots: []string{"/b", "/a/"}}, ""},
		"other roots":       {&clusterpb.HelloResult{SameKey: true, Roots: []string{"/a", "/c"}}, ""},
		"another key":       {&clusterpb.HelloResult{Roots: []string{"/b", "/a"}}, "secrets-key-file"},
		"an empty response": {&clusterpb.HelloResult{}, "secrets-key-file"},
	} {
		err := compareKeys("n2", ours, tc.res)
		ce, ok := errors.AsType[*config.Error](err)
		if (tc.key == "" && err != nil) || (tc.key != "" && (!ok || ce.Key != tc.key)) {
			t.Errorf("%s: %v, want %q", name, err, tc.key)
		}
	}
}

func TestHelloWithoutKeysIsToldToUpgrade(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		n := startNode(t, nodetest.NewPair(t).Config("n1"))
		body, err := proto.Marshal(&clusterpb.Hello{Sealed: []byte("sealed"), Marker: markerPrefix + "old"})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.onHello(t.Context(), body); err == nil || !strings.Contains(err.Error(), "upgrade this node") {
			t.Errorf("got error %v, want the advice to upgrade", err)
		}
	})
}

// TestOneMarkerRemains checks that only the marker of its identity remains in a root, and that no other file is read.
func TestOneMarkerRemains(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		p := nodetest.NewPair(t)
		n := startNode(t, p.Config("n1"))
		left, err := os.ReadDir(p.Root)
		if err != nil || len(left) != 1 {
			t.Errorf("left behind: %v, %v", left, err)
		}
		for _, marker := range []string{"", "x", "../../etc/passwd", markerPrefix + "/../x"} {
			body, err := proto.Marshal(&clusterpb.Hello{Roots: []string{"/"}, Marker: marker})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := n.onHello(t.Context(), body); err == nil {
				t.Errorf("marker %q was accepted", marker)
			}
		}
	})
}
