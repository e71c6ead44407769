package create

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// Each file of a list leaves about 90 KB of garbage, and the lines stay in memory. With a fixed GOGC, either a short
// list would spend a third of its time in the collector, or a long one would need three times its memory.
const (
	// The collector is tuned from longList lines on. From hugeList on, the lines take most of the heap.
	longList = 1000
	hugeList = 250_000
	// listHeap and listHeapHuge are the sizes in bytes to which the heap may grow, within the following bounds for GOGC.
	listHeap         = 128 << 20
	listHeapHuge     = 200 << 20
	minGCPercent     = 80
	minGCPercentHuge = 25
	maxGCPercent     = 300
)

// listLines is the length of the list as far as it is known, or 0 if the collector is not tuned.
var listLines atomic.Int64

// tuneCollector adapts the garbage collector to a list for the rest of the process. GOGC takes precedence.
func tuneCollector(lines int) {
	lines = max(lines, int(listLines.Load()))
	if lines >= longList && os.Getenv("GOGC") == "" && listLines.Swap(int64(lines)) == 0 {
		adjustCollector(&listLines)
	}
}

// setGCPercent is like [debug.SetGCPercent], but GOGC takes precedence.
func setGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// adjustCollector sets GOGC now, and again after each collection.
func adjustCollector(lines *atomic.Int64) {
	heap := uint64(listHeap)
	minPercent := minGCPercent
	if lines.Load() >= hugeList {
		heap = listHeapHuge
		minPercent = minGCPercentHuge
	}
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	used := max(samples[0].Value.Uint64()+samples[1].Value.Uint64(), 1<<20)
	percent := int(100*heap/used) - 100
	debug.SetGCPercent(min(max(percent, minPercent), maxGCPercent))
	runtime.AddCleanup(new(*byte), adjustCollector, lines)
}
