package placement_test

import (
	"slices"
	"testing"
	"time"

	"godwit/cluster/placement"
)

func TestWhatAHelperTakes(t *testing.T) {
	for name, tc := range map[string]struct {
		// The straggler has the speed 10, and a shard for each number of bytes.
		shards     []int64
		unsaved    int64
		waiting    int
		slowSource bool
		helper     placement.Load
		want       []int
	}{
		"a faster node takes the last job":       {shards: []int64{900}, helper: placement.Load{Speed: 100}, want: []int{0}},
		"not from a slow source":                 {shards: []int64{900}, slowSource: true, helper: placement.Load{Speed: 100}},
		"a slow source is still shared":          {shards: []int64{900, 900}, slowSource: true, helper: placement.Load{Speed: 100}, want: []int{0}},
		"a similar speed is no reason":           {shards: []int64{900}, helper: placement.Load{Speed: 14}},
		"an unknown speed is no reason":          {shards: []int64{900}},
		"a limit counts":                         {shards: []int64{900}, helper: placement.Load{Speed: 100, Rate: 10}},
		"a slow node takes what it can finish":   {shards: []int64{900, 900, 50}, helper: placement.Load{Speed: 1}, want: []int{2}},
		"a huge file keeps its node for itself":  {shards: []int64{900, 100, 100}, helper: placement.Load{Remaining: 300}, want: []int{1, 2}},
		"a busy node does not become the last":   {shards: []int64{300, 300}, helper: placement.Load{Remaining: 200}},
		"no repeated bytes on an equal node":     {shards: []int64{900, 900}, unsaved: 10, helper: placement.Load{Speed: 10, Server: 1}},
		"repeated bytes on a faster node":        {shards: []int64{900}, unsaved: 900, helper: placement.Load{Speed: 100, Server: 1}, want: []int{0}},
		"not if it was fast with another server": {shards: []int64{900}, unsaved: 1, helper: placement.Load{Speed: 100, Server: 2}},
		"not if it names no server":              {shards: []int64{900}, unsaved: 1, helper: placement.Load{Speed: 100}},
		"unless jobs are waiting":                {shards: []int64{900}, unsaved: 1, waiting: 1, helper: placement.Load{Speed: 100, Server: 2}, want: []int{0}},
		"any server counts without a loss":       {shards: []int64{900}, helper: placement.Load{Speed: 100, Server: 2}, want: []int{0}},
		"too many repeated bytes":                {shards: []int64{90}, unsaved: 900, helper: placement.Load{Speed: 100, Server: 1}},
	} {
		straggler := placement.Load{Slots: 8, Running: len(tc.shards), Waiting: tc.waiting, Speed: 10, Server: 1, SlowSource: tc.slowSource}
		var work []placement.Work
		for shard, bytes := range tc.shards {
			work = append(work, placement.Work{Shard: shard, Running: 1, Remaining: bytes, Unsaved: tc.unsaved, Left: time.Hour})
			straggler.Remaining += bytes
		}
		straggler.Spare = placement.SpareOf(work)
		tc.helper.Slots = 8
		loads := map[string]placement.Load{"a": straggler, "b": tc.helper}
		if moves := placement.Relieve("a", loads, work); len(moves) > 0 {
			t.Errorf("%s: moves %v to a node that has not offered help, want none", name, moves)
		}
		var got []int
		for _, m := range plan(loads, map[string][]placement.Work{"a": work})["a"] {
			got = append(got, m.Shard)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: the shards %v move, want %v", name, got, tc.want)
		}
	}
}
