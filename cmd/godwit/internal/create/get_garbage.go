package create

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// Each file in an input list produces about 90 KB of garbage, while the list itself stays in memory. No fixed GOGC
// value suits all lists: a low one makes a short list spend a third of its time in the garbage collector, and a high
// one triples the memory needed for a long list.
const (
	// The collector is tuned for lists with at least longList lines. At hugeList lines or more, the list takes up most
	// of the heap.
	longList = 1000
	hugeList = 250_000
	// listHeap and listHeapHuge are the target heap sizes in bytes, subject to the GOGC bounds below.
	listHeap         = 128 << 20
	listHeapHuge     = 200 << 20
	minGCPercent     = 80
	minGCPercentHuge = 25
	maxGCPercent     = 300
)

// listLines is the list length seen so far, or 0 if the collector is not tuned.
var listLines atomic.Int64

// tuneCollector tunes the garbage collector for a list of the given length, for the rest of the process. The GOGC
// environment variable takes precedence.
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
