package backendtest

import (
	"bytes"
	"slices"
	"testing"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer/hostlimit"
)

// passing runs the backend call do and checks that it has released all its connections afterwards. If sends is set, it
// also checks that at least one request went through the host limiter.
func (g *guarded) passing(t *testing.T, name string, sends bool, do func()) {
	t.Helper()
	var requests int64
	for _, u := range g.gates.Usage() {
		requests -= u.TotalRequests
	}
	do()
	for _, u := range g.gates.Usage() {
		requests += u.TotalRequests
		if u.InUse > 0 {
			t.Errorf("after %s, %d connections are in use, want none", name, u.InUse)
		}
	}
	if sends && requests == 0 {
		t.Errorf("%s has passed no gate", name)
	}
}

func (g *guarded) allowConnections(n int) {
	g.gates.SetDefault(func(hostlimit.Key, hostlimit.Limits) hostgate.Share {
		return hostgate.Share{Connections: n, Stated: true}
	})
}

// testGate checks that backend methods respect the host limiter when it allows only one connection.
func (p Place) testGate(t *testing.T) {
	g := p.guarded(t)
	g.allowConnections(1)
	p.Files.Put(t, "gated", noise(1, 5000), longAgo)
	alwaysSend := []string{"Stat", "Open", "List", "Remove", "Rename", "Put", "CopyFile"}
	for _, c := range g.calls(t.Context(), "gated") {
		if c.use == backend.Read || !p.ReadOnly {
			g.passing(t, c.name, slices.Contains(alwaysSend, c.name), func() { _ = c.do() }) // some must fail
		}
	}
	store, ok := g.Backend.(backend.PartWriter)
	if !ok || p.ReadOnly {
		return
	}
	const size = 256 << 10
	up, err := store.Begin(t.Context(), g.at("gated-part"), backend.BeginOptions{Token: "gate", Size: 2 * size})
	must(t, err)
	sink, err := store.OpenPart(t.Context(), up, 1, 0, size)
	must(t, err)
	_, err = sink.ReadFrom(bytes.NewReader(noise(2, size)))
	must(t, err)
	g.passing(t, "Commit", true, func() { must(t, second(sink.Commit(t.Context()))) })
	must(t, store.Abort(t.Context(), up))
}

func (p Place) testLeaseLostAtGate(t *testing.T) {
	g := p.guarded(t)
	g.allowConnections(0)
	p.Files.Put(t, "waits", []byte("content"), longAgo)
	removed := make(chan error, 1)
	go func() { removed <- g.Backend.(backend.Remover).Remove(t.Context(), g.at("waits")) }()
	select {
	case <-g.gates.Wanted():
	case err := <-removed:
		t.Fatalf("Remove has returned %v, want it to wait", err)
	}
	g.set(g.current, 0)
	g.allowConnections(1)
	if err := <-removed; err == nil {
		t.Error("Remove has succeeded without a lease")
	}
	p.expectFile(t, "waits", []byte("content"))
}
