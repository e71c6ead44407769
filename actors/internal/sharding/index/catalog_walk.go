package index

import "github.com/google/btree"

// walk describes a traversal of a catalog.
type walk struct {
	By         Order
	Descending bool
	// After is the position after which the traversal begins, or nil to begin at the first entry.
	After *Cursor
}

// each visits the entries of the wanted kinds in order, until visit returns false.
func (c *catalog[K, E]) each(w walk, wanted func(K) bool, visit func(E) bool) {
	var last *item[E]
	if w.After != nil {
		last = &item[E]{w.After.Key, c.named(w.After.ID)}
	}
	var runs []*run[E]
	for kind, entries := range c.kinds {
		if wanted(kind) {
			r := &run[E]{tree: c.sorted(entries, w.By), descending: w.Descending}
			r.read(last)
			runs = append(runs, r)
		}
	}
	for {
		r := first(runs, w.Descending)
		if r == nil || !visit(r.ahead[0].entry) {
			return
		}
		r.next()
	}
}

// run is a buffered iterator over the entries of one kind.
type run[E CatalogEntry] struct {
	tree       *btree.BTreeG[item[E]]
	descending bool
	ahead      []item[E]
}

// first returns the iterator whose next entry sorts first, or nil if all are exhausted.
func first[E CatalogEntry](runs []*run[E], descending bool) *run[E] {
	var best *run[E]
	for _, r := range runs {
		if len(r.ahead) > 0 && (best == nil || less(r.ahead[0], best.ahead[0]) != descending) {
			best = r
		}
	}
	return best
}

func (r *run[E]) next() {
	last := r.ahead[0]
	r.ahead = r.ahead[1:]
	if len(r.ahead) == 0 {
		r.read(&last)
	}
}

// readAhead is the number of entries read from a tree at a time.
const readAhead = 64

// read refills the buffer with the entries after last, or with the first entries if last is nil.
func (r *run[E]) read(last *item[E]) {
	r.ahead = make([]item[E], 0, readAhead)
	take := func(i item[E]) bool {
		if last == nil || less(i, *last) || less(*last, i) {
			r.ahead = append(r.ahead, i)
		}
		return len(r.ahead) < readAhead
	}
	switch {
	case last == nil && r.descending:
		r.tree.Descend(take)
	case last == nil:
		r.tree.Ascend(take)
	case r.descending:
		r.tree.DescendLessOrEqual(*last, take)
	default:
		r.tree.AscendGreaterOrEqual(*last, take)
	}
}
