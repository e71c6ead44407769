package index

import (
	"cmp"

	"github.com/google/btree"
)

// Order is by what a list is ordered. Equal ones are in order of their ids.
type Order int8

// The orders.
const (
	ByCreation Order = iota
	ByEnd
	BySize
	ByID
	orders = iota
)

// CatalogEntry is what a catalog keeps. It must not change while it is in one.
type CatalogEntry interface {
	// Name is the id of a transfer, Key its place in an order.
	Name() string
	Key(by Order) int64
}

// Place is where an entry stands in an order.
type Place struct {
	Key int64
	ID  string
}

// Compare orders places.
func (p Place) Compare(other Place) int {
	return cmp.Or(cmp.Compare(p.Key, other.Key), cmp.Compare(p.ID, other.ID))
}

// PlaceOf is where an entry stands.
func PlaceOf(e CatalogEntry, by Order) Place { return Place{Key: e.Key(by), ID: e.Name()} }

// catalog keeps entries apart by their kind, such as their status: a list of few
// kinds does not meet the others.
type catalog[K comparable, E CatalogEntry] struct {
	kinds map[K]*[orders]*btree.BTreeG[item[E]]
	// named makes an entry that stands for the place where a walk begins.
	named func(id string) E
	// free has unused nodes of all trees.
	free *btree.FreeListG[item[E]]
}

// item repeats the key, which is compared most.
type item[E CatalogEntry] struct {
	key   int64
	entry E
}

func less[E CatalogEntry](a, b item[E]) bool {
	if a.key != b.key {
		return a.key < b.key
	}
	return a.entry.Name() < b.entry.Name()
}

// degree of the trees: nodes have up to twice as many items.
const degree = 32

// NewCatalog returns an empty catalog. Named makes an entry of which only the name matters.
func NewCatalog[K comparable, E CatalogEntry](named func(id string) E) *catalog[K, E] {
	return &catalog[K, E]{kinds: map[K]*[orders]*btree.BTreeG[item[E]]{}, named: named, free: btree.NewFreeListG[item[E]](orders)}
}

// add takes an entry, unless it is there.
func (c *catalog[K, E]) add(kind K, e E) {
	trees := c.kinds[kind]
	if trees == nil {
		trees = new([orders]*btree.BTreeG[item[E]])
		for by := range trees {
			trees[by] = btree.NewWithFreeListG(degree, less[E], c.free)
		}
		c.kinds[kind] = trees
	}
	for by, tree := range trees {
		tree.ReplaceOrInsert(item[E]{e.Key(Order(by)), e})
	}
}

// Remove gives up an entry, if it is there.
func (c *catalog[K, E]) Remove(kind K, e E) {
	if trees := c.kinds[kind]; trees != nil {
		for by, tree := range trees {
			tree.Delete(item[E]{e.Key(Order(by)), e})
		}
	}
}

// count is how many entries of a kind there are.
func (c *catalog[K, E]) count(kind K) int {
	if trees := c.kinds[kind]; trees != nil {
		return trees[ByCreation].Len()
	}
	return 0
}

// Len is how many entries there are.
func (c *catalog[K, E]) Len() (n int) {
	for kind := range c.kinds {
		n += c.count(kind)
	}
	return n
}

// Kinds returns all kinds that the catalog has had.
func (c *catalog[K, E]) Kinds() []K {
	out := make([]K, 0, len(c.kinds))
	for kind := range c.kinds {
		out = append(out, kind)
	}
	return out
}
