package recordlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// blockSize is the maximum number of locations in one block. It is a trade-off: an insertion moves
// half a block on average, while more blocks mean more comparisons to find the right one.
const blockSize = 256

// blockGrowth is the number of slots added to a block when it is full. Doubling the capacity instead would leave a
// third of the memory unused.
const blockGrowth = 48

// location is a key and the position of its newest entry.
type location struct {
	key string
	// offset and size are the position of the entry in the log, in bytes.
	offset int64
	size   uint32
	// damaged is set if the entry's body cannot be read.
	damaged bool
	// seq and random together make up the record's version.
	seq, random uint64
}

// index holds all keys in order, as a list of sorted blocks. It uses less memory than a map plus a sorted list, and
// never needs sorting. It is not safe for concurrent use.
type index struct {
	blocks [][]location
}

// unsortedKeys collects a whole log's entries, grouped by key prefix. A size of 0 marks a deletion. Sorting each group
// within the CPU cache is several times faster than inserting entries one by one.
type unsortedKeys map[string][]location

func (u unsortedKeys) add(s location) {
	first := s.key[:min(len(s.key), len("shards/123"))]
	u[first] = append(u[first], s)
}

// sorted returns the newest entry of each key that was not deleted.
func (u unsortedKeys) sorted() (k index) {
	for _, first := range slices.Sorted(maps.Keys(u)) {
		part := u[first]
		slices.SortFunc(part, func(a, b location) int {
			return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(b.offset, a.offset))
		})
		part = slices.CompactFunc(part, func(a, b location) bool { return a.key == b.key })
		part = slices.DeleteFunc(part, func(s location) bool { return s.size == 0 })
		for block := range slices.Chunk(part, blockSize) {
			k.blocks = append(k.blocks, withAdjacentKeys(slices.Clone(block)))
		}
	}
	return k
}

// withAdjacentKeys moves the keys of a block next to each other in memory, which makes listings twice as fast.
func withAdjacentKeys(block []location) []location {
	keys := make([]string, 0, blockSize)
	for _, s := range block {
		keys = append(keys, s.key)
	}
	text := strings.Join(keys, "")
	for i, key := range keys {
		block[i].key = text[:len(key)]
		text = text[len(key):]
	}
	return block
}

// search returns the index of the block in which key belongs, and the key's position within that block.
func (k *index) search(key string) (block, at int, ok bool) {
	if len(k.blocks) == 0 {
		return 0, 0, false
	}
	block, found := slices.BinarySearchFunc(k.blocks, key, func(b []location, key string) int {
		return strings.Compare(b[0].key, key)
	})
	if !found {
		block = max(0, block-1)
	}
	at, ok = slices.BinarySearchFunc(k.blocks[block], key, func(s location, key string) int {
		return strings.Compare(s.key, key)
	})
	return block, at, ok
}

// get returns the location of key.
func (k *index) get(key string) (location, bool) {
	block, at, ok := k.search(key)
	if !ok {
		return location{}, false
	}
	return k.blocks[block][at], true
}

// set adds or replaces a location and returns the previous location.
func (k *index) set(s location) (old location, replaced bool) {
	if len(k.blocks) == 0 {
		k.blocks = [][]location{{s}}
		return location{}, false
	}
	block, at, ok := k.search(s.key)
	if ok {
		old = k.blocks[block][at]
		// Reuse the existing key string, so that only one copy stays in memory.
		s.key = old.key
		k.blocks[block][at] = s
		return old, true
	}
	b := k.blocks[block]
	if len(b) == cap(b) {
		b = append(make([]location, 0, len(b)+blockGrowth), b...)
	}
	k.blocks[block] = slices.Insert(b, at, s)
	if len(k.blocks[block]) > blockSize {
		k.split(block, at)
	}
	return location{}, false
}

// split divides a full block in two. If the new key sorts last in the block, as happens when keys are added in order,
// the new block receives only that key.
func (k *index) split(block, at int) {
	b := k.blocks[block]
	cut := len(b) / 2
	if at == len(b)-1 {
		cut = at
	}
	k.blocks[block] = slices.Clone(b[:cut])
	k.blocks = slices.Insert(k.blocks, block+1, slices.Clone(b[cut:]))
}

// remove removes key and returns its location.
func (k *index) remove(key string) (old location, ok bool) {
	block, at, ok := k.search(key)
	if !ok {
		return location{}, false
	}
	old = k.blocks[block][at]
	k.blocks[block] = slices.Delete(k.blocks[block], at, at+1)
	if len(k.blocks[block]) == 0 {
		k.blocks = slices.Delete(k.blocks, block, block+1)
	}
	return old, true
}

// listKeys applies convert to up to limit keys that have the given prefix and sort after startAfter, and returns the
// results.
func listKeys[T any](k *index, prefix, startAfter string, limit int, convert func(location) T) (out []T) {
	k.ascend(max(prefix, startAfter), func(s location) bool {
		under := strings.HasPrefix(s.key, prefix)
		if under && s.key > startAfter {
			out = append(out, convert(s))
		}
		return under && len(out) < limit
	})
	return out
}

// list returns up to limit keys under prefix that sort after startAfter.
func (k *index) list(prefix, startAfter string, limit int) []string {
	return listKeys(k, prefix, startAfter, limit, func(s location) string { return s.key })
}

// ascend calls visit for the locations in order, starting at a key, until visit returns false.
func (k *index) ascend(from string, visit func(location) bool) {
	block, at, _ := k.search(from)
	for ; block < len(k.blocks); block, at = block+1, 0 {
		for _, s := range k.blocks[block][at:] {
			if !visit(s) {
				return
			}
		}
	}
}
