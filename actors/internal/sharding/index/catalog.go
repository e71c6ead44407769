package index

import (
	"cmp"
	"slices"

	"github.com/google/btree"
)

// Order is the sort key of a list. Entries with equal keys are sorted by id.
type Order int8

// Sort orders.
const (
	ByCreation Order = iota
	ByEnd
	BySize
	ByID
	orders = iota
)

// CatalogEntry is an element of a catalog. It must not change while it is in a catalog.
type CatalogEntry interface {
	comparable
	// Name returns the transfer's ID. Key returns its sort key for the given order.
	Name() string
	Key(by Order) int64
}

// Cursor is a position in a list: a sort key followed by an ID. Depending on the order, the key is a size or a time in
// Unix nanoseconds.
type Cursor struct {
	Key int64
	ID  string
}

// Compare orders cursors.
func (c Cursor) Compare(other Cursor) int {
	return cmp.Or(cmp.Compare(c.Key, other.Key), cmp.Compare(c.ID, other.ID))
}

// PositionOf returns an entry's position in the given sort order.
func PositionOf[E CatalogEntry](e E, by Order) Cursor { return Cursor{Key: e.Key(by), ID: e.Name()} }

// catalog stores entries grouped by kind, for example by status, so that listing a few kinds does not require scanning
// the others.
type catalog[K comparable, E CatalogEntry] struct {
	// kinds has every kind that was ever added.
	kinds map[K]*kindEntries[E]
	// named creates a dummy entry with the given ID. The B-trees need such an entry as a search key when a listing
	// resumes from a cursor.
	named func(id string) E
	// free is the node free list shared by all trees.
	free *btree.FreeListG[item[E]]
}

// kindEntries holds the entries of one kind. Most sort orders are never requested, so the tree for each order is built
// lazily, by the first traversal that needs it. Until a tree exists, the entries are kept in an unsorted slice.
type kindEntries[E CatalogEntry] struct {
	unsorted []E
	trees    [orders]*btree.BTreeG[item[E]]
	count    int
}

// item holds an entry and a copy of its key, which is the most frequently compared field.
type item[E CatalogEntry] struct {
	key   int64
	entry E
}

func less[E CatalogEntry](a, b item[E]) bool { return compare(a, b) < 0 }

func compare[E CatalogEntry](a, b item[E]) int {
	if a.key != b.key {
		return cmp.Compare(a.key, b.key)
	}
	return cmp.Compare(a.entry.Name(), b.entry.Name())
}

// degree is the degree of the B-trees; a node has up to twice as many items.
const degree = 32

// NewCatalog returns an empty catalog. named creates a placeholder entry with only its name set.
func NewCatalog[K comparable, E CatalogEntry](named func(id string) E) *catalog[K, E] {
	return &catalog[K, E]{
		kinds: map[K]*kindEntries[E]{},
		named: named,
		free:  btree.NewFreeListG[item[E]](orders),
	}
}

// add adds an entry, which must not already be present.
func (c *catalog[K, E]) add(kind K, e E) {
	k := c.kinds[kind]
	if k == nil {
		k = &kindEntries[E]{}
		c.kinds[kind] = k
	}
	k.count++
	if k.anyTree() == nil {
		k.unsorted = append(k.unsorted, e)
	}
	for by, tree := range k.trees {
		if tree != nil {
			tree.ReplaceOrInsert(item[E]{e.Key(Order(by)), e})
		}
	}
}

// anyTree returns a tree in any sort order, for callers to whom the order does not matter. It returns nil if no tree
// has been built yet.
func (k *kindEntries[E]) anyTree() *btree.BTreeG[item[E]] { return cmp.Or(k.trees[:]...) }

// sorted returns a kind's tree for the given order, building it if necessary.
func (c *catalog[K, E]) sorted(k *kindEntries[E], by Order) *btree.BTreeG[item[E]] {
	if k.trees[by] != nil {
		return k.trees[by]
	}
	items := make([]item[E], 0, k.count)
	for _, e := range k.unsorted {
		items = append(items, item[E]{e.Key(by), e})
	}
	k.unsorted = nil
	if other := k.anyTree(); other != nil {
		other.Ascend(func(i item[E]) bool {
			items = append(items, item[E]{i.entry.Key(by), i.entry})
			return true
		})
	}
	slices.SortFunc(items, compare[E]) // inserting in order is several times faster
	k.trees[by] = btree.NewWithFreeListG(degree, less[E], c.free)
	for _, i := range items {
		k.trees[by].ReplaceOrInsert(i)
	}
	return k.trees[by]
}

// maxSearched is the number of unsorted entries that Remove scans before it builds a tree instead. Most removed entries
// were added recently, and a CLI command should not have to sort its entire transfer history just because one transfer
// finished.
const maxSearched = 256

// Remove removes an entry, if it is present.
func (c *catalog[K, E]) Remove(kind K, e E) {
	k := c.kinds[kind]
	if k == nil {
		return
	}
	first := max(0, len(k.unsorted)-maxSearched)
	if at := slices.Index(k.unsorted[first:], e); at >= 0 {
		k.unsorted = slices.Delete(k.unsorted, first+at, first+at+1)
		k.count--
		return
	}
	if k.anyTree() == nil {
		c.sorted(k, ByCreation)
	}
	for by, tree := range k.trees {
		if tree != nil {
			tree.Delete(item[E]{e.Key(Order(by)), e})
			k.count = tree.Len()
		}
	}
}

// count returns the number of entries of a kind.
func (c *catalog[K, E]) count(kind K) int {
	if k := c.kinds[kind]; k != nil {
		return k.count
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
