package syncid

import (
	"fmt"
	"hash/crc32"
	"testing"
)

func testShardOf(id string) int { return int(crc32.ChecksumIEEE([]byte(id)) % 1024) }

func TestTransfersGetAShardEach(t *testing.T) {
	cluster := NewVariants("s", 64, nil, testShardOf)
	alone := NewVariants("s", 1, nil, testShardOf)
	taken := map[int]bool{}
	for i := range 300 {
		path := fmt.Sprint(i)
		id := Variant("s", path, cluster.Choose(path))
		if name, ok := SyncOf(id); !ok || name != "s" || taken[testShardOf(id)] {
			t.Errorf("the id %s of file %d shares a shard, or does not name its sync", id, i)
		}
		taken[testShardOf(id)] = true
		if got := alone.Choose(path); got != 0 {
			t.Errorf("a single node chooses the variant %d for file %d", got, i)
		}
	}
}

func TestExistingTransfersKeepTheirIDs(t *testing.T) {
	const released = "sync.s.ca978112ca1bbdcafac231b3" // for the path a
	existing := []string{released, Variant("s", "b", 7)}
	for _, nodes := range []int{1, 64} {
		v := NewVariants("s", nodes, existing, testShardOf)
		for i, path := range []string{"a", "b"} {
			if got := Variant("s", path, v.Choose(path)); got != existing[i] {
				t.Errorf("on %d nodes %s gets the id %s, want %s", nodes, path, got, existing[i])
			}
		}
	}
}
