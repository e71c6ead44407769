package watch

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/record"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/request"
)

// TestWatchMany: many small files are delivered once each, without reading those that were
// published meanwhile.
func TestWatchMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var read atomic.Int64
		makeView := func(id string, sequence uint64, phase transfer.Phase) *record.View {
			return &record.View{Sequence: sequence, State: transfer.State{Phase: phase, Spec: request.Spec{ID: id}}}
		}
		h := newHub(cluster{get: func(_ context.Context, id string) (*record.View, error) {
			read.Add(1)
			return makeView(id, 1, transfer.PhaseQueued), nil
		}})
		defer h.Close()
		var ids []string
		for i := range 2 * batchMinimum {
			ids = append(ids, fmt.Sprint(i))
		}
		w := h.Watch(ids)
		defer w.Close()
		publish := func(ids []string) {
			for _, id := range ids {
				h.Publish(id, makeView(id, 2, transfer.PhaseRunning))
				time.Sleep(batchDelay / (4 * batchMinimum))
				h.Publish(id, makeView(id, 3, transfer.PhaseCompleted))
			}
		}
		publish(ids[:batchMinimum])
		delivered := 0
		for range batchMinimum { // the transfers that still wait
			if _, err := w.Next(t.Context()); err != nil {
				t.Fatal(err)
			}
			delivered++
		}
		go publish(ids[batchMinimum:])
		for {
			if _, err := w.Next(t.Context()); err != nil {
				break
			}
			delivered++
		}
		if read.Load() != batchMinimum || delivered > 3*batchMinimum+2 {
			t.Errorf("%d transfers were read and %d states delivered", read.Load(), delivered)
		}
	})
}

// TestLongListInCluster checks that the watches of a long list do not trigger reads in each other,
// and that they look for lost changes at a bounded rate.
func TestLongListInCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const watches, each = 40, 100
		var read atomic.Int64
		h := newHub(cluster{
			get: func(_ context.Context, id string) (*record.View, error) {
				read.Add(1)
				return &record.View{State: transfer.State{Phase: transfer.PhaseQueued, Spec: request.Spec{ID: id}}}, nil
			},
			follow: func(ctx context.Context, _ placement.Member, _ *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			},
		})
		defer h.Close()
		wantEachReadOnce := func(when string) {
			t.Helper()
			synctest.Wait()
			if n := read.Swap(0); n != watches*each {
				t.Errorf("%s: %d reads, want %d", when, n, watches*each)
			}
		}
		for i := range watches {
			var ids []string
			for j := range each {
				ids = append(ids, fmt.Sprint(i, "-", j))
			}
			go func() {
				w := h.Watch(ids)
				defer w.Close()
				for t.Context().Err() == nil {
					_, _ = w.Next(t.Context())
				}
			}()
			synctest.Wait()
		}
		wantEachReadOnce("at the start")
		time.Sleep(watches * each / rereadRate * time.Second)
		wantEachReadOnce("later")
		h.SetNodes([]placement.Member{{Name: "b", Incarnation: "1"}})
		wantEachReadOnce("after a node has joined")
	})
}

// TestWatchEndsWithItsList checks that, with a slow store, the end of a watch does not wait for
// sequential reads, and that a transfer that has completed meanwhile is not read.
func TestWatchEndsWithItsList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count, delay = 1000, 100 * time.Millisecond
		completed := func(id string) *record.View {
			return &record.View{State: transfer.State{Phase: transfer.PhaseCompleted, Finished: time.Now(), Spec: request.Spec{ID: id}}}
		}
		var read atomic.Int64
		h := newHub(cluster{
			get: func(_ context.Context, id string) (*record.View, error) {
				read.Add(1)
				time.Sleep(delay)
				return completed(id), nil
			},
			follow: func(context.Context, placement.Member, *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
				panic("there are no other nodes")
			},
		})
		defer h.Close()
		var ids []string
		for i := range count {
			ids = append(ids, fmt.Sprint(i))
		}
		w := h.Watch(ids)
		defer w.Close()
		time.Sleep(time.Second)
		for _, id := range ids[:count/2] {
			h.Publish(id, completed(id))
		}
		began := time.Now()
		seen := map[string]bool{}
		for view, err := w.Next(t.Context()); err == nil; view, err = w.Next(t.Context()) {
			seen[view.State.Spec.ID] = true
		}
		if took := time.Since(began); len(seen) != count || read.Load() != count/2 || took > 2*time.Second {
			t.Errorf("%d of %d transfers delivered after %v and %d reads", len(seen), count, took, read.Load())
		}
	})
}

// TestLastEndsAreNotDelayed: a watch stops collecting changes once all its transfers have ended.
func TestLastEndsAreNotDelayed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(cluster{get: func(context.Context, string) (*record.View, error) { return nil, nil }})
		defer h.Close()
		var ids []string
		for i := range batchMinimum {
			ids = append(ids, fmt.Sprint(i))
		}
		w := h.Watch(ids)
		defer w.Close()
		const took = batchDelay / 4
		go func() {
			for _, id := range ids {
				time.Sleep(took / batchMinimum)
				h.Publish(id, &record.View{State: transfer.State{Phase: transfer.PhaseCompleted, Spec: request.Spec{ID: id}}})
			}
		}()
		began := time.Now()
		delivered := 0
		for _, err := w.Next(t.Context()); err == nil; _, err = w.Next(t.Context()) {
			delivered++
		}
		if delivered != len(ids) || time.Since(began) > took+batchStep {
			t.Errorf("%d ends were delivered after %v", delivered, time.Since(began))
		}
	})
}

func TestJustQueuedTransferIsNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{transfers: &sync.Map{}}
		n.hub = newHub(cluster{get: func(_ context.Context, id string) (*record.View, error) {
			if id == "queued" {
				t.Error("a transfer is read although only its creation was published")
			}
			view, _ := n.transfers.Load(id)
			return view.(*record.View), nil
		}})
		defer n.hub.Close()
		n.write("queued", 1, transfer.PhaseQueued)
		n.write("ended", 1, transfer.PhaseQueued)
		n.write("ended", 2, transfer.PhaseCompleted)
		w := n.hub.Watch([]string{"queued", "ended"})
		defer w.Close()
		w.SkipQueued()
		if view, err := w.Next(t.Context()); err != nil || view.State.Spec.ID != "ended" {
			t.Fatalf("got %v, %v; want the transfer that ended before the watch", view, err)
		}
		if w.Poll() != nil {
			t.Error("Poll has a snapshot without a change")
		}
		n.write("queued", 2, transfer.PhaseCompleted)
		if w.Poll() == nil {
			t.Error("Poll lacks the change")
		}
	})
}

func TestPostponeOnlyForBatchedWatches(t *testing.T) {
	many := []string{"a"}
	for i := range batchMinimum {
		many = append(many, fmt.Sprint(i))
	}
	for name, c := range map[string]struct {
		watches [][]string
		want    bool
	}{
		"no watch":            {nil, true},
		"another transfer":    {[][]string{{"b"}}, true},
		"long list":           {[][]string{many}, true},
		"single watch":        {[][]string{{"a"}}, false},
		"long and short list": {[][]string{many, {"a", "b"}}, false},
		"all transfers":       {[][]string{many, nil}, false},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHub(cluster{})
			defer h.Close()
			for _, ids := range c.watches {
				t.Cleanup(h.Watch(ids).Close)
			}
			if got := h.Postpone("a"); got != c.want {
				t.Errorf("Postpone = %v, want %v", got, c.want)
			}
		})
	}
}
