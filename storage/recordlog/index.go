package recordlog

import (
	"slices"
	"sort"
	"strings"
)

// blockSize is the maximum number of locations in one block. It is a trade-off: an insertion moves
// half a block on average, while more blocks mean more comparisons to find the right one.
const blockSize = 256

// location is a key and the position of its newest entry.
type location struct {
	key string
	// offset and size are the position of the entry in the log, in bytes.
	offset int64
	size   uint32
	// damaged is set if the entry's body cannot be read.
	damaged bool
	// seq and random make the version.
	seq, random uint64
}

// index holds all keys in order, as a list of sorted blocks. That needs less memory than a map and
// a sorted list, and never has to be sorted. Its owner guards it.
type index struct {
	blocks [][]location
	len    int
}

// search returns the number of the block that contains key or would contain it, and the key's
// position in that block. There is at least one block.
func (k *index) search(key string) (block, at int, ok bool) {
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
	if len(k.blocks) == 0 {
		return location{}, false
	}
	block, at, ok := k.search(key)
	if !ok {
		return location{}, false
	}
	return k.blocks[block][at], true
}

// set adds or replaces a location and returns the previous location.
func (k *index) set(s location) (old location, replaced bool) {
	if len(k.blocks) == 0 {
		k.blocks = [][]location{append(make([]location, 0, blockSize+1), s)}
		k.len = 1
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
	k.blocks[block] = slices.Insert(k.blocks[block], at, s)
	k.len++
	if len(k.blocks[block]) > blockSize {
		k.split(block, at)
	}
	return location{}, false
}

// split divides a full block in two. If the new key is the block's last, as it is when keys are
// added in order, only that key moves to the new block.
func (k *index) split(block, at int) {
	b := k.blocks[block]
	cut := len(b) / 2
	if at == len(b)-1 {
		cut = at
	}
	rest := make([]location, len(b)-cut, blockSize+1)
	copy(rest, b[cut:])
	clear(b[cut:])
	k.blocks[block] = b[:cut]
	k.blocks = slices.Insert(k.blocks, block+1, rest)
}

// remove removes key and returns its location.
func (k *index) remove(key string) (old location, ok bool) {
	if len(k.blocks) == 0 {
		return location{}, false
	}
	block, at, ok := k.search(key)
	if !ok {
		return location{}, false
	}
	old = k.blocks[block][at]
	k.len--
	k.blocks[block] = slices.Delete(k.blocks[block], at, at+1)
	if len(k.blocks[block]) == 0 {
		k.blocks = slices.Delete(k.blocks, block, block+1)
	}
	return old, true
}

// list returns up to limit keys under prefix that sort after startAfter. It compares as few keys
// as possible, because they are scattered in memory.
func (k *index) list(prefix, startAfter string, limit int) []string {
	if len(k.blocks) == 0 {
		return nil
	}
	block, at, ok := k.search(max(prefix, startAfter))
	if ok && startAfter >= prefix {
		at++
	}
	var keys []string
	for ; block < len(k.blocks) && len(keys) < limit; block, at = block+1, 0 {
		locations := k.blocks[block][at:]
		under := sort.Search(len(locations), func(i int) bool { return !strings.HasPrefix(locations[i].key, prefix) })
		taken := min(under, limit-len(keys))
		keys = slices.Grow(keys, taken)
		for _, s := range locations[:taken] {
			keys = append(keys, s.key)
		}
		if under < len(locations) {
			break
		}
	}
	return keys
}

// ascend calls visit for the locations in order, starting at a key, until visit returns false.
func (k *index) ascend(from string, visit func(location) bool) {
	if len(k.blocks) == 0 {
		return
	}
	block, at, _ := k.search(from)
	for ; block < len(k.blocks); block, at = block+1, 0 {
		for _, s := range k.blocks[block][at:] {
			if !visit(s) {
				return
			}
		}
	}
}
