package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"godwit/cluster"
	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// onSockets starts a node on real sockets of 127.0.0.1 that ends with the test.
// Its topologies arrive in the channel.
func onSockets(t *testing.T, name string, seeds []string, change ...func(*cluster.Config)) (*cluster.Cluster, *port, <-chan cluster.Topology) {
	t.Helper()
	listener := listening(t)
	topologies := make(chan cluster.Topology, 1024)
	cfg := cluster.Config{
		Name: name, BindAddr: "127.0.0.1:0", Seeds: seeds, Meta: identity, Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
		OnTopology: func(t cluster.Topology) { topologies <- t },
	}
	cfg.Meta.Incarnation = name + ".1"
	cfg.Meta.Epoch = 1
	cfg.Meta.RemoteAddr = listener.Addr().String()
	for _, c := range change {
		c(&cfg)
	}
	c, err := cluster.Start(cfg)
	if err != nil {
		t.Fatalf("start %s: %v", name, err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Errorf("close %s: %v", name, err)
		}
	})
	return c, listener, topologies
}

// port is a listener whose connections break when it closes, as when a process exits.
type port struct {
	net.Listener
	// visited receives a value for each of the first connections.
	visited chan struct{}
}

// awaitVisits waits for n connections. A port is considered closed only if it was seen open before.
func (p *port) awaitVisits(t *testing.T, n int) {
	t.Helper()
	for range n {
		select {
		case <-p.visited:
		case <-time.After(waitTimeout):
			t.Fatal("nobody connects to the port")
		}
	}
}

func listening(t *testing.T) *port {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", webtest.FreeAddress())
	if err != nil {
		t.Fatal(err)
	}
	p := &port{Listener: listener, visited: make(chan struct{}, 8)}
	go p.accept()
	t.Cleanup(func() { p.Close() })
	return p
}

func (p *port) accept() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	for {
		conn, err := p.Accept()
		if err != nil {
			return
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		select {
		case p.visited <- struct{}{}:
		default:
		}
	}
}

// waitTimeout is the timeout for waits in real time.
const waitTimeout = time.Minute

// until reads topologies until the view of one of them equals want.
func until(t *testing.T, topologies <-chan cluster.Topology, want string) cluster.Topology {
	t.Helper()
	last := ""
	late := time.After(waitTimeout)
	for {
		select {
		case topology := <-topologies:
			if last = view(topology); last == want {
				return topology
			}
		case <-late:
			t.Fatalf("the last topology is %s, not %s", last, want)
		}
	}
}

// seedOf returns the gossip address of a node.
func seedOf(c *cluster.Cluster) string { return c.Topology().Members[0].GossipAddr }

func TestOnSocketsAKillIsSeen(t *testing.T) {
	speedtest.Slow(t)
	key := secured(strings.Repeat("k", 32))
	n1, _, seen1 := onSockets(t, "n1", nil, key)
	n2, listener2, seen2 := onSockets(t, "n2", []string{seedOf(n1)}, key)
	_, _, seen3 := onSockets(t, "n3", []string{seedOf(n1), seedOf(n1)}, key)
	for _, seen := range []<-chan cluster.Topology{seen1, seen2, seen3} {
		until(t, seen, "n1 n2 n3")
	}
	listener2.awaitVisits(t, 2)
	listener2.Close()
	if err := n2.Close(); err != nil {
		t.Error(err)
	}
	until(t, seen1, "n1 n2:DEAD,gone n3")
	until(t, seen3, "n1 n2:DEAD,gone n3")
}

// TestOnSocketsTheListenerIsTheProof checks that a closed listener marks a node as dead while
// gossip still considers it alive.
func TestOnSocketsTheListenerIsTheProof(t *testing.T) {
	speedtest.Slow(t)
	n1, _, seen1 := onSockets(t, "n1", nil)
	_, listener2, seen2 := onSockets(t, "n2", []string{seedOf(n1)})
	until(t, seen1, "n1 n2")
	until(t, seen2, "n1 n2")
	listener2.awaitVisits(t, 1)
	addr := listener2.Addr().String()
	listener2.Close()
	until(t, seen1, "n1 n2:DEAD,gone")
	again, err := new(net.ListenConfig).Listen(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	until(t, seen1, "n1 n2")
}

func TestOnSocketsByNameAndLeave(t *testing.T) {
	n1, _, seen1 := onSockets(t, "n1", nil)
	_, port, err := net.SplitHostPort(seedOf(n1))
	if err != nil {
		t.Fatal(err)
	}
	n2, listener2, seen2 := onSockets(t, "n2", []string{"localhost:" + port}, func(c *cluster.Config) { c.AdvertiseAddr = "localhost:0" })
	until(t, seen1, "n1 n2")
	until(t, seen2, "n1 n2")
	if err := n2.Leave(t.Context()); err != nil {
		t.Error(err)
	}
	if err := n2.Close(); err != nil {
		t.Error(err)
	}
	listener2.Close()
	until(t, seen1, "n1")
}

func TestOnSocketsRefusals(t *testing.T) {
	speedtest.Slow(t)
	n1, _, _ := onSockets(t, "n1", nil, secured(strings.Repeat("k", 32)))
	for name, change := range map[string]func(*cluster.Config){
		"another key": secured(strings.Repeat("x", 32)),
		"no key":      func(*cluster.Config) {},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := cluster.Config{Name: "n2", BindAddr: "127.0.0.1:0", Seeds: []string{seedOf(n1)}, Meta: identity}
			change(&cfg)
			_, err := cluster.Start(cfg)
			if _, ok := errors.AsType[*cluster.KeyMismatchError](err); !ok {
				t.Errorf("start: %v", err)
			}
		})
	}
	t.Run("another state store", func(t *testing.T) {
		cfg := cluster.Config{Name: "n2", BindAddr: "127.0.0.1:0", Seeds: []string{seedOf(n1)}, Meta: identity, Keys: [][]byte{[]byte(strings.Repeat("k", 32))}}
		cfg.Meta.ClusterID = "c2"
		_, err := cluster.Start(cfg)
		if foreign, ok := errors.AsType[*cluster.ForeignError](err); !ok || foreign.Node != "n1" || foreign.Addr != seedOf(n1) {
			t.Errorf("start: %v", err)
		}
	})
	t.Run("the address is taken", func(t *testing.T) {
		if _, err := cluster.Start(cluster.Config{Name: "n2", BindAddr: seedOf(n1), Meta: identity}); err == nil {
			t.Error("it started")
		}
	})
	t.Run("nobody is there", func(t *testing.T) {
		listener := listening(t)
		listener.Close()
		c, err := cluster.Start(cluster.Config{Name: "n2", BindAddr: ":0", AdvertiseAddr: "127.0.0.1:0", Seeds: []string{listener.Addr().String()}, Meta: identity})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
}

func TestOnSocketsCloseEndsEverything(t *testing.T) {
	n1, _, _ := onSockets(t, "n1", nil)
	for i := range 5 {
		c, err := cluster.Start(cluster.Config{
			Name: fmt.Sprintf("m%d", i), BindAddr: "127.0.0.1:0", Seeds: []string{seedOf(n1)}, Meta: identity,
			RejoinInterval: 10 * time.Millisecond,
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_ = c.Leave(ctx) // it may not have told anybody
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}
