package index

import (
	"cmp"

	"github.com/google/btree"
)

// Order is the sort key of a list. Entries with equal keys are sorted by id.
type Order int8

// The orders.
const (
	ByCreation Order = iota
	ByEnd
	BySize
	ByID
	orders = iota
)

// CatalogEntry is an element of a catalog. It must not change while it is in a catalog.
type CatalogEntry interface {
	// Name returns the id of a transfer, and Key returns its sort key for an order.
	Name() string
	Key(by Order) int64
}

// Cursor is a position in a list. Depending on the order, it holds a size or a time in nanoseconds
// since 1970, followed by the id.
type Cursor struct {
	Key int64
	ID  string
}

// Compare orders cursors.
func (c Cursor) Compare(other Cursor) int {
	return cmp.Or(cmp.Compare(c.Key, other.Key), cmp.Compare(c.ID, other.ID))
}

// PositionOf returns the position of an entry in an order.
func PositionOf(e CatalogEntry, by Order) Cursor { return Cursor{Key: e.Key(by), ID: e.Name()} }

// catalog stores entries separately by kind, such as their status, so that listing a few kinds does
// not scan the others. A kind is always sorted by creation. The tree of another order is nil until a
// walk needs it or the kind has maxUnsorted entries.
type catalog[K comparable, E CatalogEntry] struct {
	kinds map[K]*[orders]*btree.BTreeG[item[E]]
	// named creates a placeholder entry for the position where a walk begins.
	named func(id string) E
	// onDemand means that maxUnsorted does not apply.
	onDemand bool
	// free has unused nodes of all trees.
	free *btree.FreeListG[item[E]]
}

// item holds an entry and a copy of its key, which is the most frequently compared field.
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

// maxUnsorted is the number of entries from which a kind is kept in all orders, because sorting it
// would delay a walk for too long.
const maxUnsorted = 1 << 15

// degree is the degree of the B-trees; a node has up to twice as many items.
const degree = 32

// NewCatalog returns an empty catalog. named creates a placeholder entry of which only the name
// matters.
func NewCatalog[K comparable, E CatalogEntry](named func(id string) E) *catalog[K, E] {
	return &catalog[K, E]{
		kinds: map[K]*[orders]*btree.BTreeG[item[E]]{},
		named: named,
		free:  btree.NewFreeListG[item[E]](orders),
	}
}

// add adds an entry, unless it is already present.
func (c *catalog[K, E]) add(kind K, e E) {
	trees := c.kinds[kind]
	if trees == nil {
		trees = new([orders]*btree.BTreeG[item[E]])
		trees[ByCreation] = btree.NewWithFreeListG(degree, less[E], c.free)
		c.kinds[kind] = trees
	}
	large := !c.onDemand && trees[ByCreation].Len() >= maxUnsorted
	for by := range Order(orders) {
		if large || trees[by] != nil {
			c.sorted(trees, by).ReplaceOrInsert(item[E]{e.Key(by), e})
		}
	}
}

// sorted returns the tree of a kind for an order, and builds it if necessary.
func (c *catalog[K, E]) sorted(trees *[orders]*btree.BTreeG[item[E]], by Order) *btree.BTreeG[item[E]] {
	if trees[by] == nil {
		trees[by] = btree.NewWithFreeListG(degree, less[E], c.free)
		trees[ByCreation].Ascend(func(i item[E]) bool {
			trees[by].ReplaceOrInsert(item[E]{i.entry.Key(by), i.entry})
			return true
		})
	}
	return trees[by]
}

// Remove removes an entry, if it is present.
func (c *catalog[K, E]) Remove(kind K, e E) {
	if trees := c.kinds[kind]; trees != nil {
		for by, tree := range trees {
			if tree != nil {
				tree.Delete(item[E]{e.Key(Order(by)), e})
			}
		}
	}
}

// count returns the number of entries of a kind.
func (c *catalog[K, E]) count(kind K) int {
	if trees := c.kinds[kind]; trees != nil {
		return trees[ByCreation].Len()
	}
	return 0
}

// Len returns the number of entries.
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
