package reach

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/cluster/clustertest"
	"godwit/cluster/placement"
	"godwit/node/internal/peers"
)

const meshSize = 8

// meshRequest identifies the requests of one kind from one member to another.
type meshRequest struct{ from, to, kind string }

// mesh is a cluster whose members only test their paths.
type mesh struct {
	// flaky is the member that responds too late to every second echo of each other member, or "".
	flaky string

	mu       sync.Mutex
	requests map[meshRequest]int
}

// run starts the members, and stops them after some time.
func (m *mesh) run(t *testing.T, d time.Duration) {
	m.requests = map[meshRequest]int{}
	network := clustertest.NewNetwork(t, 1)
	var topology placement.Topology
	for i := range meshSize {
		ip := fmt.Sprint("10.0.0.", i+1)
		topology.Members = append(topology.Members, placement.Member{Name: ip, RemoteAddr: ip + ":1", State: placement.Alive})
	}
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	for _, member := range topology.Members {
		ms := &Members{Self: member.Name, Client: peers.NewClient(member.Name, nil, network.Dialer(member.Name))}
		ms.Changed = func() { t.Errorf("%s has found a broken path: %s", ms.Self, ms.Failure()) }
		listener, err := network.Listen(member.RemoteAddr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(peers.Serve(listener, nil, nil, "", m.handler(ctx, ms), slog.New(slog.DiscardHandler)).Close)
		t.Cleanup(ms.Client.Close)
		ms.Mark(topology)
		go ms.Watch(ctx)
	}
	<-ctx.Done()
	synctest.Wait()
}

func (m *mesh) handler(ctx context.Context, ms *Members) peers.Handler {
	return func(_ context.Context, from, kind string, body []byte) ([]byte, error) {
		number := m.count(meshRequest{from, ms.Self, kind})
		if kind == KindAlert {
			ms.ServeAlert(ctx, from, body)
			return nil, nil
		}
		if ms.Self == m.flaky && number%2 == 0 {
			time.Sleep(2 * testTimeout)
		}
		return ms.ServeEcho(from), nil
	}
}

func (m *mesh) count(r meshRequest) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests[r]++
	return m.requests[r]
}

func TestHealthyMembersTestOnePathAfterAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rounds = 3
		var m mesh
		m.run(t, rounds*(meshSize-1)*echoInterval+2*time.Second)
		if want := meshSize * (meshSize - 1); len(m.requests) != want {
			t.Errorf("the requests are %v, want only echoes on %d paths", m.requests, want)
		}
		for r, n := range m.requests {
			if n != 1+rounds {
				t.Errorf("%+v was sent %d times, want once at the start and once in each of %d rounds", r, n, rounds)
			}
		}
	})
}

func TestAlertsAboutAFlakyMemberAreRare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const intervals = 4
		m := mesh{flaky: "10.0.0.1"}
		m.run(t, intervals*alertInterval)
		alerts := 0
		for r, n := range m.requests {
			if r.kind == KindAlert {
				alerts += n
			}
		}
		// In each interval, each of the others may alert the rest once.
		if most := intervals * (meshSize - 1) * (meshSize - 2); alerts == 0 || alerts > most {
			t.Errorf("the members have sent %d alerts, want 1 to %d", alerts, most)
		}
	})
}
