package watch

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/request"
)

// cluster reads transfers with get, and polls other nodes with follow, which is nil if there are none.
type cluster struct {
	Cluster
	get    func(ctx context.Context, id string) (*record.Snapshot, error)
	follow func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error)
}

func newHub(c cluster) *Hub { return New(Config{Cluster: c, Alone: c.follow == nil}) }

func (c cluster) Snapshot(ctx context.Context, request message.ForTransfer) (*record.Snapshot, error) {
	return c.get(ctx, request.TransferID())
}

func (c cluster) Call(ctx context.Context, to placement.Member, _ string, req, res proto.Message) error {
	result, err := c.follow(ctx, to, req.(*clusterpb.FollowCall))
	if err == nil {
		proto.Merge(res, result)
	}
	return err
}

// node is a node with a hub and some transfers.
type node struct {
	name string
	hub  *Hub
	// transfers are those of both nodes, by id.
	transfers *sync.Map
	cut       bool
}

// pair returns two nodes that poll each other.
func pair(t *testing.T) (a, b *node) {
	transfers := &sync.Map{}
	a = &node{name: "a", transfers: transfers}
	b = &node{name: "b", transfers: transfers}
	for _, n := range []*node{a, b} {
		n.hub = newHub(cluster{
			get: func(_ context.Context, id string) (*record.Snapshot, error) {
				if snap, ok := transfers.Load(id); ok {
					return snap.(*record.Snapshot), nil
				}
				return nil, record.NotFound(id)
			},
			follow: func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
				other := map[string]*node{"a": a, "b": b}[to.Name]
				if n.cut || other.cut {
					return nil, errors.New("not reached")
				}
				return other.hub.Serve(ctx, n.name, call), nil
			},
		})
		t.Cleanup(n.hub.Close)
	}
	a.hub.SetNodes([]placement.Member{{Name: "b", Incarnation: "1"}})
	b.hub.SetNodes([]placement.Member{{Name: "a", Incarnation: "1"}})
	return a, b
}

// write changes a transfer of this node.
func (n *node) write(id string, sequence uint64, phase transfer.Phase) {
	snap := &record.Snapshot{Node: n.name, Epoch: 1, Sequence: sequence, State: transfer.State{Phase: phase, Spec: request.Spec{ID: id}}}
	n.transfers.Store(id, snap)
	n.hub.Publish(id, snap)
}

// follow returns the phases that a watcher receives until the transfer has ended, and how long that
// took.
func (n *node) follow(t *testing.T, id string) (phases []transfer.Phase, took time.Duration) {
	w := n.hub.Watch([]string{id})
	began := time.Now()
	defer w.Close()
	for {
		snap, err := w.Next(t.Context())
		if errors.Is(err, io.EOF) {
			return slices.Compact(phases), time.Since(began)
		}
		if err != nil {
			t.Fatal(err)
		}
		phases = append(phases, snap.State.Phase)
	}
}

// TestHubs watches a transfer on its node and on another one, with and without a connection
// between them.
func TestHubs(t *testing.T) {
	for name, tc := range map[string]struct {
		cut    bool
		within time.Duration
	}{
		"told":       {false, 0},
		"read again": {true, rereadInterval},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := pair(t)
				a.write("x", 1, transfer.PhaseQueued)
				b.cut = tc.cut
				go func() {
					time.Sleep(7 * time.Second)
					a.write("x", 2, transfer.PhaseRunning)
					time.Sleep(7 * time.Second)
					a.write("x", 3, transfer.PhaseCompleted)
				}()
				want := []transfer.Phase{transfer.PhaseQueued, transfer.PhaseRunning, transfer.PhaseCompleted}
				phases, took := b.follow(t, "x")
				if !slices.Equal(phases, want) || took > 14*time.Second+tc.within {
					t.Errorf("told %v after %v, want %v", phases, took, want)
				}
				if phases, _ = a.follow(t, "x"); !slices.Equal(phases, want[2:]) {
					t.Errorf("told %v of what has ended", phases)
				}
			})
		})
	}
}

// TestFollowersAreForgotten: a node that stops polling is removed.
func TestFollowersAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		followers := func() int {
			a.hub.followers.mu.Lock()
			defer a.hub.followers.mu.Unlock()
			return len(a.hub.followers.all)
		}
		w := b.hub.Watch([]string{"x"})
		time.Sleep(time.Minute)
		if n := followers(); n != 1 {
			t.Errorf("%d followers of a node that is watched", n)
		}
		w.Close()
		time.Sleep(followerExpiry + pollTimeout)
		if n := followers(); n != 0 {
			t.Errorf("%d followers are left", n)
		}
	})
}
