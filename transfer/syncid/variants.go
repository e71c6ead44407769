package syncid

import (
	"math"
	"slices"
)

// To spread the load, a new transfer avoids the shards used by recent transfers. neighborsPerNode recent transfers are
// tracked for each other node, up to maxNeighbors in total. With more transfers per node than that, the load evens out
// even if two share a shard.
const (
	neighborsPerNode = 8
	maxNeighbors     = 768
)

// Variants chooses the transfer IDs for a plan's large files. Transfers in the same shard run on the same node, so
// concurrent transfers should each get their own shard.
type Variants struct {
	sync    string
	shardOf func(id string) int
	// existing maps ID stems to the IDs of the sync's existing transfers.
	existing map[string]string
	// taken holds the shards used by the most recent transfers. It has at most limit elements.
	taken []int
	limit int
}

// NewVariants returns a Variants for a sync that runs on the given number of nodes. existing lists the IDs of the
// sync's current transfers.
func NewVariants(sync string, nodes int, existing []string, shardOf func(id string) int) *Variants {
	v := &Variants{
		sync:     sync,
		shardOf:  shardOf,
		existing: map[string]string{},
		limit:    min(neighborsPerNode*(nodes-1), maxNeighbors),
	}
	for _, id := range existing {
		v.existing[stem(id)] = id
		v.take(id)
	}
	return v
}

// Choose returns the variant number to use in the transfer ID for path. If the file already has a transfer, it returns
// that transfer's variant, so that the transfer is resumed.
func (v *Variants) Choose(path string) uint8 {
	existing := v.existing[stem(Of(v.sync, path))]
	for variant := range uint8(math.MaxUint8) {
		id := Variant(v.sync, path, variant)
		if id == existing {
			return variant
		}
		if existing == "" && !slices.Contains(v.taken, v.shardOf(id)) {
			v.take(id)
			return variant
		}
	}
	return 0
}

func (v *Variants) take(id string) {
	v.taken = append(v.taken, v.shardOf(id))
	v.taken = v.taken[max(0, len(v.taken)-v.limit):]
}
