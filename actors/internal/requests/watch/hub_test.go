package watch

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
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
	// transfers has snapshots by id, whose nodes are the owners. Other transfers belong to the node a.
	transfers *sync.Map
	get       func(ctx context.Context, id string) (*record.View, error)
	follow    func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error)
}

func newHub(c cluster) *Hub { return New(Config{Cluster: c, Alone: c.follow == nil}) }

func (c cluster) View(ctx context.Context, request message.ForTransfer) (*record.View, error) {
	return c.get(ctx, request.TransferID())
}

func (c cluster) OwnerName(id string) string {
	if c.transfers != nil {
		if view, ok := c.transfers.Load(id); ok {
			return view.(*record.View).Node
		}
	}
	return "a"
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
	// transfers are those of all nodes, by id.
	transfers *sync.Map
	cut       bool
	// polls counts the requests that the node has served.
	polls atomic.Int64
}

// pair returns two nodes that poll each other.
func pair(t *testing.T) (a, b *node) {
	all := connected(t, "a", "b")
	return all[0], all[1]
}

// connected returns the nodes of a cluster.
func connected(t *testing.T, names ...string) (all []*node) {
	transfers := &sync.Map{}
	for _, name := range names {
		n := &node{name: name, transfers: transfers}
		all = append(all, n)
		n.hub = newHub(cluster{
			transfers: transfers,
			get: func(_ context.Context, id string) (*record.View, error) {
				if view, ok := transfers.Load(id); ok {
					return view.(*record.View), nil
				}
				return nil, record.NotFound(id)
			},
			follow: func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
				other := all[slices.Index(names, to.Name)]
				other.polls.Add(1)
				if n.cut || other.cut {
					return nil, errors.New("not reached")
				}
				return other.hub.Serve(ctx, n.name, call), nil
			},
		})
		t.Cleanup(n.hub.Close)
		var others []placement.Member
		for _, other := range names {
			if other != name {
				others = append(others, placement.Member{Name: other, Incarnation: "1"})
			}
		}
		n.hub.SetNodes(others)
	}
	return all
}

// write changes a transfer of this node.
func (n *node) write(id string, sequence uint64, phase transfer.Phase) {
	view := &record.View{Node: n.name, Epoch: 1, Sequence: sequence, State: transfer.State{Phase: phase, Spec: request.Spec{ID: id}}}
	n.transfers.Store(id, view)
	n.hub.Publish(id, view)
}

// follow returns the phases that a watcher receives until the transfer has ended, and how long that
// took.
func (n *node) follow(t *testing.T, id string) (phases []transfer.Phase, took time.Duration) {
	w := n.hub.Watch([]string{id})
	began := time.Now()
	defer w.Close()
	for {
		view, err := w.Next(t.Context())
		if errors.Is(err, io.EOF) {
			return slices.Compact(phases), time.Since(began)
		}
		if err != nil {
			t.Fatal(err)
		}
		phases = append(phases, view.State.Phase)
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

func TestOnlyOwnersArePolled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := connected(t, "a", "b", "c", "d", "e")
		a := all[0]
		b := all[1]
		c := all[2]
		d := all[3]
		wantPolled := func(when, want string) {
			t.Helper()
			synctest.Wait()
			for _, n := range all {
				n.polls.Store(0)
			}
			time.Sleep(3 * pollTimeout)
			got := ""
			for _, n := range all {
				if n.polls.Load() > 0 {
					got += n.name
				}
			}
			if got != want {
				t.Errorf("%s: the nodes %q are polled, want %q", when, got, want)
			}
		}
		a.write("x", 1, transfer.PhaseRunning)
		b.write("y", 1, transfer.PhaseRunning)
		c.write("z", 1, transfer.PhaseRunning)
		go func() {
			w := a.hub.Watch([]string{"x", "y", "z"})
			defer w.Close()
			for t.Context().Err() == nil {
				_, _ = w.Next(t.Context())
			}
		}()
		wantPolled("at the start", "bc")
		b.write("y", 2, transfer.PhaseCompleted)
		wantPolled("after an end", "c")
		d.write("z", 2, transfer.PhaseRunning)
		a.hub.OwnersChanged()
		wantPolled("after a move", "d")
		everything := a.hub.Watch(nil)
		wantPolled("with a watch of all transfers", "bcde")
		everything.Close()
		wantPolled("after that watch", "d")
	})
}

// TestEndOnNewOwner: a transfer ends on a node that its follower does not poll yet.
func TestEndOnNewOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.write("x", 1, transfer.PhaseRunning)
		time.AfterFunc(time.Second, func() {
			b.write("x", 2, transfer.PhaseCompleted)
			a.hub.OwnersChanged()
		})
		if _, took := a.follow(t, "x"); took >= rereadInterval {
			t.Error("only the regular read has found the end")
		}
	})
}
