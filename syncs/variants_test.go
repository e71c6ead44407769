package syncs

import (
	"fmt"
	"hash/crc32"
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func testShardOf(id string) int { return int(crc32.ChecksumIEEE([]byte(id)) % 1024) }

func TestTransfersGetAShardEach(t *testing.T) {
	cluster := NewVariants("s", 64, nil, testShardOf)
	alone := NewVariants("s", 1, nil, testShardOf)
	taken := map[int]bool{}
	for i := range 300 {
		path := fmt.Sprint(i)
		id := TransferVariant("s", path, cluster.Choose(path))
		if name, ok := SyncOfTransfer(id); !ok || name != "s" || taken[testShardOf(id)] {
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
	existing := []string{released, TransferVariant("s", "b", 7)}
	for _, nodes := range []int{1, 64} {
		v := NewVariants("s", nodes, existing, testShardOf)
		for i, path := range []string{"a", "b"} {
			if got := TransferVariant("s", path, v.Choose(path)); got != existing[i] {
				t.Errorf("on %d nodes %s gets the id %s, want %s", nodes, path, got, existing[i])
			}
		}
	}
}

func TestFilesOfLaterStepsMayNeedATransfer(t *testing.T) {
	large := &content.Version{Size: LargeFile + 1}
	for name, c := range map[string]struct {
		entry Entry
		want  bool
	}{
		"unstable":  {Entry{Source: large, Outcome: Unstable}, true},
		"blocked":   {Entry{Source: large, Outcome: Failed, Err: InTheWay(errcode.NameCollision, "a link")}, true},
		"unchanged": {Entry{Source: large, Outcome: Unchanged}, false},
	} {
		if got := c.entry.MayNeedTransfer(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
