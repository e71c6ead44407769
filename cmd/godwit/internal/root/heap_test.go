package root

import (
	"math"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"

	"godwit/node/config"
)

func TestHeapLimitStaysAboveTheLiveMemory(t *testing.T) {
	const mib = 1 << 20
	for _, tc := range []struct{ cgroup, live, want int64 }{
		{500 * mib, 100 * mib, 450 * mib},
		{500 * mib, 448 * mib, 476 * mib},
		{500 * mib, 640 * mib, 680 * mib},
		{20 * mib, 15 * mib, 23 * mib},
	} {
		if got := heapLimit(tc.cgroup, tc.live); got != tc.want {
			t.Errorf("heapLimit(%d, %d) = %d, want %d", tc.cgroup, tc.live, got, tc.want)
		}
	}
}

func TestHeapLimitFollowsTheHeap(t *testing.T) {
	const held = 64 << 20
	var ended atomic.Bool
	var calls atomic.Int32
	awaitCalls := func(n int32) {
		for want, tries := calls.Load()+n, 0; calls.Load() < want; tries++ {
			if tries == 10_000 {
				t.Fatal("the limit is not adjusted after a collection")
			}
			runtime.GC()
		}
	}
	runtime.GC()
	adjustHeapLimit(func() config.Memory {
		defer calls.Add(1)
		if ended.Load() {
			debug.SetMemoryLimit(math.MaxInt64)
			return config.Memory{}
		}
		return config.Memory{Limit: held / 8}
	})
	defer runtime.GC()
	defer ended.Store(true)
	before := debug.SetMemoryLimit(-1)
	data := make([]byte, held)
	awaitCalls(3)
	if after := debug.SetMemoryLimit(-1); after < held || after <= before {
		t.Errorf("the limit went from %d to %d while the heap grew by %d bytes", before, after, held)
	}
	runtime.KeepAlive(data)
}
