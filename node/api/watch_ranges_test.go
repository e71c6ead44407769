package api

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	pb "godwit/protos/godwit/v1"
)

// bytesOf converts ranges to a set of bytes.
func bytesOf(ranges []*pb.Range) (set [64]bool) {
	for _, r := range ranges {
		for i := range r.GetLength() {
			set[r.GetOffset()+i] = true
		}
	}
	return set
}

// rangesOf is the inverse of bytesOf.
func rangesOf(set []bool) (out []*pb.Range) {
	for i, in := range set {
		switch {
		case in && i > 0 && set[i-1]:
			out[len(out)-1].Length++
		case in:
			out = append(out, &pb.Range{Offset: int64(i), Length: 1})
		}
	}
	return out
}

func TestAddedRanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		set := rapid.SliceOfN(rapid.Bool(), 64, 64)
		now := set.Draw(t, "now")
		before := set.Draw(t, "before")
		want := make([]bool, 64)
		for i := range want {
			want[i] = now[i] && !before[i]
		}
		got := without(rangesOf(now), rangesOf(before))
		if all := bytesOf(got); !slices.Equal(all[:], want) {
			t.Fatalf("%v without %v are %v", rangesOf(now), rangesOf(before), got)
		}
	})
}

func TestChangesOfWatched(t *testing.T) {
	c := changes{}
	step := func(status pb.Transfer_Status, restarts int32, stored int64) *pb.Transfer {
		return &pb.Transfer{Id: "a", Status: status, Progress: &pb.Progress{Restarts: restarts, Ranges: []*pb.Range{{Length: stored}}}}
	}
	for i, tc := range []struct {
		t             *pb.Transfer
		offset, added int64
		restarted     bool
	}{
		{step(pb.Transfer_RUNNING, 0, 10), 0, 10, false},
		{step(pb.Transfer_RUNNING, 0, 15), 10, 5, false},
		{step(pb.Transfer_RUNNING, 1, 5), 0, 5, true},
		{step(pb.Transfer_COMPLETED, 1, 30), 5, 25, false},
	} {
		added, restarted := c.since(tc.t)
		if len(added) != 1 || added[0].GetOffset() != tc.offset || added[0].GetLength() != tc.added || restarted != tc.restarted {
			t.Errorf("step %d: %v, %v", i, added, restarted)
		}
	}
	if len(c) > 0 {
		t.Error("what has ended is remembered")
	}
}
