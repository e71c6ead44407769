package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestPagesWhileThingsChange reads a list page by page while transfers are created, run and end.
// Each transfer that existed throughout appears exactly once, in order of creation.
func TestPagesWhileThingsChange(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = slowly
		b.Config = func(c *actors.Config) { c.Slots = 3 }
		sys := b.Node()
		ids := make([]string, 60)
		for i := range ids {
			// The order of the ids differs from the order of creation.
			ids[i] = fmt.Sprintf("t%03d", (i*37)%100)
			b.Create(sys, b.Spec(ids[i]), true)
			Settle(time.Millisecond)
		}
		var got []string
		q := actors.Query{Limit: 7}
		for n := 0; ; n++ {
			page, err := sys.List(b.Context(), q)
			if err != nil {
				b.Fatal(err)
			}
			if len(page.Transfers) > 7 || (len(page.Transfers) < 7 && page.Next != nil) {
				b.Errorf("a page of %d", len(page.Transfers))
			}
			for _, view := range page.Transfers {
				got = append(got, view.State.Spec.ID)
			}
			if page.Next == nil {
				break
			}
			q.After = *page.Next
			b.Create(sys, b.Spec(fmt.Sprintf("new%03d", n)), true)
			Settle(100 * time.Millisecond)
		}
		old := slices.DeleteFunc(slices.Clone(got), func(id string) bool { return id[0] == 'n' })
		if !slices.Equal(old, ids) {
			b.Errorf("listed %v, want %v", old, ids)
		}
	})
}

// TestListByDestination checks that a list by destination finds each transfer to that destination
// until it is deleted.
func TestListByDestination(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		here := func(s *request.Spec) {
			s.Destination.Place = place.Of(Dest("here"))
			s.IfExists = request.IfExistsOverwrite
		}
		want := func(ids ...string) {
			b.Helper()
			page, err := sys.List(b.Context(), actors.Query{Destination: Dest("here"), Limit: 10})
			if err != nil {
				b.Fatal(err)
			}
			var got []string
			for _, view := range page.Transfers {
				got = append(got, view.State.Spec.ID)
			}
			if !slices.Equal(got, ids) {
				b.Errorf("listed %v, want %v", got, ids)
			}
		}
		want()
		for _, spec := range []request.Spec{b.Spec("a", here), b.Spec("b", here), b.Spec("elsewhere")} {
			b.Create(sys, spec, true)
			b.Await(sys, spec.ID)
		}
		want("a", "b")
		if _, err := sys.Command(b.Context(), "a", transfer.Purge{}, ""); err != nil {
			b.Fatal(err)
		}
		Settle(time.Second)
		want("b")
	})
}

// TestFilters selects by status, direction and labels, over pages that hold
// other transfers as well.
func TestFilters(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		for i := range 30 {
			b.Create(sys, b.Spec(fmt.Sprintf("t%02d", i), func(s *request.Spec) {
				if i%3 == 0 {
					s.Labels = map[string]string{"team": "a", "n": fmt.Sprint(i)}
				}
			}), i%2 == 0)
			Settle(time.Millisecond)
		}
		Settle(time.Minute)
		tests := map[string]struct {
			query actors.Query
			want  int
		}{
			"all":              {actors.Query{}, 30},
			"completed":        {actors.Query{Statuses: []string{"COMPLETED"}}, 15},
			"either":           {actors.Query{Statuses: []string{"COMPLETED", "IDLE"}}, 30},
			"none":             {actors.Query{Statuses: []string{"RUNNING"}}, 0},
			"label":            {actors.Query{Labels: map[string]string{"team": "a"}}, 10},
			"labels":           {actors.Query{Labels: map[string]string{"team": "a", "n": "9"}}, 1},
			"label and status": {actors.Query{Labels: map[string]string{"team": "a"}, Statuses: []string{"IDLE"}}, 5},
			"uploads":          {actors.Query{Direction: request.Upload}, 0},
			"downloads":        {actors.Query{Direction: request.Download}, 30},
		}
		for name, test := range tests {
			for _, limit := range []int{1, 4, 100} {
				count := 0
				q := test.query
				q.Limit = limit
				for range 100 {
					page, err := sys.List(b.Context(), q)
					if err != nil {
						b.Fatal(err)
					}
					count += len(page.Transfers)
					if page.Next == nil {
						break
					}
					q.After = *page.Next
				}
				if count != test.want {
					b.Errorf("%s by %d: %d transfers, want %d", name, limit, count, test.want)
				}
			}
		}
	})
}

// TestListAfterRestart checks that a list is the same after a restart.
func TestListAfterRestart(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		for i := range 10 {
			b.Create(sys, b.Spec(fmt.Sprint("t", 9-i)), false)
			Settle(time.Millisecond)
		}
		before, err := sys.List(b.Context(), actors.Query{Limit: 100})
		if err != nil {
			b.Fatal(err)
		}
		sys.Abandon()
		sys = b.Node()
		after, err := sys.List(b.Context(), actors.Query{Limit: 100})
		if err != nil {
			b.Fatal(err)
		}
		for i, view := range before.Transfers {
			if i >= len(after.Transfers) || after.Transfers[i].State.Spec.ID != view.State.Spec.ID {
				b.Fatalf("another order at %d", i)
			}
		}
	})
}

// TestWatchCoalesces checks that a watcher that reads late receives only the latest value, followed
// by the end of the watch.
func TestWatchCoalesces(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		b.Create(sys, b.Spec("b"), true)
		watch := sys.Watch([]string{"a"})
		defer watch.Close()
		if view, err := watch.Next(b.Context()); err != nil || view.State.Phase.Terminal() {
			b.Fatalf("first %s: %v", view.State.Phase, err)
		}
		Settle(time.Hour)
		view, err := watch.Next(b.Context())
		if err != nil || view.State.Phase != transfer.PhaseCompleted || view.State.Spec.ID != "a" {
			b.Fatalf("then %s %s: %v", view.State.Spec.ID, view.State.Phase, err)
		}
		if _, err := watch.Next(b.Context()); !errors.Is(err, io.EOF) {
			b.Errorf("at the end %v, want io.EOF", err)
		}
	})
}

// TestWatchShowsProgress follows a running transfer. The byte counts grow, and the received count
// never decreases.
func TestWatchShowsProgress(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		watch := sys.Watch([]string{"a"})
		defer watch.Close()
		var done, wire int64
		looks := 0
		for {
			view, err := watch.Next(b.Context())
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				b.Fatal(err)
			}
			looks++
			if view.State.Done() < done {
				b.Errorf("stored bytes fell from %d to %d", done, view.State.Done())
			}
			if !view.State.Phase.Terminal() && view.OnWire < wire {
				b.Errorf("received bytes fell from %d to %d", wire, view.OnWire)
			}
			done = view.State.Done()
			wire = view.OnWire
		}
		if done != 8*PartSize || looks < 20 || looks > 80 {
			b.Errorf("%d looks, %d bytes at the end", looks, done)
		}
	})
}

// TestWatchAll checks that a watch delivers the existing transfers and then every change,
// indefinitely.
func TestWatchAll(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		for i := range 250 {
			b.Create(sys, b.Spec(fmt.Sprintf("t%03d", i)), false)
		}
		watch := sys.Watch(nil)
		defer watch.Close()
		seen := map[string]bool{}
		for range 250 {
			view, err := watch.Next(b.Context())
			if err != nil {
				b.Fatal(err)
			}
			seen[view.State.Spec.ID] = true
		}
		if len(seen) != 250 {
			b.Errorf("%d of 250 were delivered", len(seen))
		}
		b.Create(sys, b.Spec("new"), false)
		view, err := watch.Next(b.Context())
		if err != nil || view.State.Spec.ID != "new" {
			b.Errorf("%s came: %v", view.State.Spec.ID, err)
		}
		ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
		defer cancel()
		if view, err := watch.Next(ctx); err == nil {
			b.Errorf("%s came out of nothing", view.State.Spec.ID)
		}
	})
}
