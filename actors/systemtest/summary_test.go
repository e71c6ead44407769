package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/sharding/index"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestOrders lists transfers of three nodes in every order, page by page, and searches
// among them.
func TestOrders(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 3, func(c *Cluster) {
		Settle(time.Minute)
		for i := range 20 {
			c.Create(c.Any(i), c.Spec(fmt.Sprintf("t%02d", (i*7)%20), func(s *request.Spec) {
				s.Size = int64(1000 - i)
				s.Source.Place = place.Of(fmt.Sprintf("https://Origin.example/%s/%d?key=hidden", []string{"images", "Films"}[i%2], i))
			}), false)
			Settle(time.Millisecond)
		}
		created := []string{"t00", "t07", "t14", "t01", "t08", "t15", "t02", "t09", "t16", "t03", "t10", "t17", "t04", "t11", "t18", "t05", "t12", "t19", "t06", "t13"}
		latest := slices.Clone(created)
		slices.Reverse(latest)
		var films []string
		for i := 1; i < 20; i += 2 {
			films = append(films, created[i])
		}
		for name, test := range map[string]struct {
			query actors.Query
			want  []string
		}{
			"created":     {actors.Query{}, created},
			"latest":      {actors.Query{Descending: true}, latest},
			"size":        {actors.Query{Order: index.BySize}, latest},
			"largest":     {actors.Query{Order: index.BySize, Descending: true}, created},
			"id":          {actors.Query{Order: index.ByID}, slices.Sorted(slices.Values(created))},
			"end":         {actors.Query{Order: index.ByEnd}, slices.Sorted(slices.Values(created))},
			"by URL":      {actors.Query{Search: "origin.EXAMPLE/films"}, films},
			"by id":       {actors.Query{Search: "T1", Order: index.ByID, Descending: true}, []string{"t19", "t18", "t17", "t16", "t15", "t14", "t13", "t12", "t11", "t10"}},
			"by target":   {actors.Query{Search: strings.ToUpper(Dest("t07"))}, []string{"t07"}},
			"not queries": {actors.Query{Search: "hidden"}, nil},
		} {
			test.query.Limit = 3
			for _, test.query.Brief = range []bool{false, true} {
				if got := c.pages(test.query); !slices.Equal(got, test.want) {
					t.Errorf("%s: %v, want %v", name, got, test.want)
				}
			}
		}
	})
}

// TestListAfterUpdate finds a transfer by the URL and the labels that it has now.
func TestListAfterUpdate(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		source := "https://elsewhere.example/b"
		replaced := b.Spec("a", func(s *request.Spec) {
			s.Source.Place = place.Of("https://third.example/c")
			s.Labels = map[string]string{"k": "v"}
		})
		for _, step := range []struct {
			event transfer.Event
			query actors.Query
		}{
			{transfer.Update{Source: &source}, actors.Query{Search: "ELSEWHERE.example/b"}},
			{transfer.Replace{Spec: replaced}, actors.Query{Search: "third", Labels: map[string]string{"k": "v"}}},
		} {
			Settle(time.Second)
			for _, event := range []transfer.Event{transfer.Resume{}, transfer.Pause{}, step.event} {
				if _, err := sys.Command(b.Context(), "a", event, ""); err != nil {
					b.Fatal(err)
				}
			}
			Settle(time.Second)
			step.query.Limit = 9
			if page, err := sys.List(b.Context(), step.query); err != nil || len(page.Transfers) != 1 {
				b.Errorf("after %T: %d transfers, %v", step.event, len(page.Transfers), err)
			}
		}
	})
}

// pages reads a list, alternating between nodes.
func (c *Cluster) pages(q actors.Query) (ids []string) {
	c.Helper()
	for i := 0; ; i++ {
		page, err := c.Any(i).List(c.Context(), q)
		if err != nil {
			c.Fatal(err)
		}
		for _, view := range page.Transfers {
			ids = append(ids, view.State.Spec.ID)
		}
		if page.Next == nil {
			return ids
		}
		q.After = *page.Next
	}
}

// TestSummary checks the counts for three nodes, the transfers that need attention, and that an
// unresponsive node is noticed.
func TestSummary(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 3, func(c *Cluster) {
		c.Source.Script = func(_ int, r backend.Request) actorstest.Answer {
			if strings.HasSuffix(r.URL, "gone") {
				return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404}}
			}
			return actorstest.Answer{Rate: PartSize}
		}
		Settle(time.Minute)
		for i := range 9 {
			c.Create(c.Any(i), c.Spec(fmt.Sprintf("idle%d", i)), false)
		}
		c.Create(c.Any(0), c.Spec("runs", func(s *request.Spec) { s.Connections = 1 }), true)
		c.Create(c.Any(1), c.Spec("gone"), true)
		c.Create(c.Any(1), c.Spec("waits", func(s *request.Spec) {
			s.Source.Place = place.Of("https://origin.example/also-gone")
			s.Recoverable = []int{404}
		}), true)
		Settle(6 * time.Second)
		got, err := c.Any(2).Summary(c.Context())
		if err != nil || !got.Complete {
			t.Fatalf("Summary = %+v, %v; want a complete summary, nil", got, err)
		}
		if n := got.Transfers; n["IDLE"] != 9 || n["RUNNING"] != 1 || n["FAILED"] != 1 || n["PAUSED"] != 1 {
			t.Errorf("transfers %v", n)
		}
		if len(got.Attention) != 1 || got.Attention["http.status"] != 2 {
			t.Errorf("attention %v", got.Attention)
		}
		spec := c.Spec("runs")
		if got.Rates[string(spec.Kind())] != got.Received || got.Rates["upload"] != 0 {
			t.Errorf("rates %v, but %d bytes per second are received", got.Rates, got.Received)
		}
		if got.Received < PartSize/2 || got.Sent != 0 {
			t.Errorf("%d bytes a second in, %d out", got.Received, got.Sent)
		}
		if ids := c.pages(actors.Query{NeedsAttention: true, AttentionCode: "http.status", Order: index.ByID, Limit: 1}); !slices.Equal(ids, []string{"gone", "waits"}) {
			t.Errorf("%v need attention", ids)
		}
		if _, err := c.Any(0).Command(c.Context(), "gone", transfer.Acknowledge{}, ""); err != nil {
			t.Fatal(err)
		}
		c.Kill("n1", false)
		if got, err := c.Systems["n2"].Summary(c.Context()); err != nil || got.Complete || got.Attention["http.status"] > 1 {
			t.Errorf("with a dead node %+v, %v", got, err)
		}
	})
}
