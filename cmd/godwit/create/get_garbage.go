package create

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Each file of a list leaves about 90 KB of garbage, and the lines stay in memory. With a fixed GOGC, either a short
// list would spend a third of its time in the collector, or a long one would need three times its memory.
const (
	// The collector is tuned from longList lines on. From hugeList on, the lines take most of the heap.
	longList = 1000
	hugeList = 50_000
	// listHeap is the size in bytes to which the heap may grow, within the following bounds for GOGC.
	listHeap         = 128 << 20
	minGCPercent     = 80
	minGCPercentHuge = 30
	maxGCPercent     = 300
)

// tuneCollector adapts the garbage collector to a list for the rest of the process. GOGC takes precedence.
func tuneCollector(lines int) {
	switch {
	case os.Getenv("GOGC") != "":
	case lines >= hugeList:
		adjustCollector(minGCPercentHuge)
	case lines >= longList:
		adjustCollector(minGCPercent)
	}
}

// adjustCollector sets GOGC now, and again after each collection.
func adjustCollector(minPercent int) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	used := max(samples[0].Value.Uint64()+samples[1].Value.Uint64(), 1<<20)
	percent := int(100*listHeap/used) - 100
	debug.SetGCPercent(min(max(percent, minPercent), maxGCPercent))
	runtime.AddCleanup(new(*byte), adjustCollector, minPercent)
}
