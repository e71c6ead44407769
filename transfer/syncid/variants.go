package syncid

import (
	"math"
	"slices"
)

// A transfer avoids the shards of the last neighborsPerNode transfers per node, and of at most maxNeighbors.
// If a node has more transfers than that, the others make up for two that stay together.
const (
	neighborsPerNode = 8
	maxNeighbors     = 768
)

// Variants chooses the ids for the transfers of a plan's large files. Transfers in one shard run on one
// node, so those that run at the same time should have a shard each.
type Variants struct {
	sync    string
	shardOf func(id string) int
	// existing has the ids of the sync's transfers, by their stems.
	existing map[string]string
	// taken has the shards of the last transfers, at most limit.
	taken []int
	limit int
}

// NewVariants returns the Variants of a sync that runs on a number of nodes. existing has the ids of the
// transfers that the sync has now.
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

// Choose returns the variant of the id for a path. A file that has a transfer keeps its id, so that the
// transfer is resumed.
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
