package index

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"godwit/internal/seedtest"
)

// thing is an entry whose keys differ from order to order.
type thing struct {
	id   string
	keys [orders]int64
	kind int
}

func (t *thing) Name() string       { return t.id }
func (t *thing) Key(by Order) int64 { return t.keys[by] }

// TestWalks compares every order, direction and starting point with a sorted list, while entries
// are added and removed.
func TestWalks(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(), 2))
	c := NewCatalog[int](func(id string) *thing { return &thing{id: id} })
	var all []*thing
	for i := range 700 {
		e := &thing{id: fmt.Sprintf("t%03d", i), kind: i % 3}
		for by := range e.keys {
			e.keys[by] = random.Int64N(20) // many are equal
		}
		c.add(e.kind, e)
		all = append(all, e)
	}
	c.Remove(0, all[699]) // while the kind is unsorted
	all = all[:699]
	for _, e := range all[:50] {
		c.Remove(e.kind, e)
		c.Remove(e.kind, e)
	}
	all = all[50:]
	if n := c.count(0) + c.count(1) + c.count(2) + c.count(3); n != len(all) || len(c.kinds) != 3 {
		t.Errorf("%d entries of %v", n, c.kinds)
	}
	for by := range Order(orders) {
		for _, descending := range []bool{false, true} {
			t.Run(fmt.Sprint(by, descending), func(t *testing.T) {
				want := slices.DeleteFunc(slices.Clone(all), func(e *thing) bool { return e.kind == 1 })
				slices.SortFunc(want, func(a, b *thing) int {
					n := cmp.Or(cmp.Compare(a.keys[by], b.keys[by]), cmp.Compare(a.id, b.id))
					if descending {
						return -n
					}
					return n
				})
				compareWalks(t, c, walk{By: by, Descending: descending}, want)
			})
		}
	}
}

// TestOrdersOnDemand: a kind pays only for the orders that are used, and such an order follows
// later changes.
func TestOrdersOnDemand(t *testing.T) {
	c := NewCatalog[int](func(id string) *thing { return &thing{id: id} })
	var all []*thing
	add := func() {
		e := &thing{id: fmt.Sprintf("t%05d", len(all))}
		c.add(0, e)
		all = append(all, e)
	}
	add()
	add()
	trees := &c.kinds[0].trees
	compareWalks(t, c, walk{By: ByID}, all)
	if trees[ByCreation] != nil || trees[ByEnd] != nil || trees[BySize] != nil {
		t.Error("an order is kept that nobody has asked for")
	}
	add()
	c.Remove(0, all[0])
	compareWalks(t, c, walk{By: ByID}, all[1:])
	compareWalks(t, c, walk{By: BySize}, all[1:])
}

func compareWalks(t *testing.T, c *catalog[int, *thing], w walk, want []*thing) {
	t.Helper()
	for i := -1; i < len(want); i += 13 {
		if i >= 0 {
			cursor := PositionOf(want[i], w.By)
			w.After = &cursor
		}
		var got []*thing
		c.each(w, func(kind int) bool { return kind != 1 }, func(e *thing) bool {
			got = append(got, e)
			return len(got) < 200
		})
		if rest := want[i+1:]; !slices.Equal(got, rest[:min(200, len(rest))]) {
			t.Fatalf("behind %d come %d others", i, len(got))
		}
	}
}
