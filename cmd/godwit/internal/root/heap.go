package root

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"godwit/node/config"
)

// limitHeap makes the garbage collector respect the memory of the cgroup or machine, unless GOMEMLIMIT is set.
// Without that, the heap grows to twice its live size, and the kernel kills a process whose data would fit.
func limitHeap() {
	if os.Getenv("GOMEMLIMIT") == "" {
		runtime.AddCleanup(new(*byte), adjustHeapLimit, config.OwnMemory)
	}
}

// adjustHeapLimit sets Go's memory limit now, and again after each collection.
func adjustHeapLimit(memory func() config.Memory) {
	if limit := memory().Available(); limit > 0 {
		debug.SetMemoryLimit(heapLimit(int64(limit), liveMemory()))
		runtime.AddCleanup(new(*byte), adjustHeapLimit, memory)
	}
}

// heapLimit returns the Go memory limit for the available memory. It reserves 10% for the program's code and the kernel. The
// result stays above the live memory, because the collector would otherwise run continuously.
func heapLimit(available, live int64) int64 {
	const minGarbage = 8 << 20
	return max(available-available/10, live+max(live/16, minGarbage))
}

// liveMemory returns the part of Go's memory that the last collection could not free, in bytes.
func liveMemory() (live int64) {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
	}
	metrics.Read(samples)
	for _, sample := range samples {
		live += int64(sample.Value.Uint64())
	}
	return live
}
