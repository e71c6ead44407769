// Package costtest checks allocation limits for code that runs in multiple goroutines. Allocations are
// counted process-wide, so tests that use this package must not run in parallel.
package costtest

import (
	"runtime"
	"testing"

	"godwit/internal/speedtest"
)

// Allocations holds a count of heap allocations and their total size.
type Allocations struct{ Count, Bytes int64 }

// Allocated returns the allocations since the start of the process.
func Allocated() Allocations {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return Allocations{Count: int64(stats.Mallocs), Bytes: int64(stats.TotalAlloc)}
}

// Since returns the allocations made between an earlier snapshot and a.
func (a Allocations) Since(earlier Allocations) Allocations {
	return Allocations{Count: a.Count - earlier.Count, Bytes: a.Bytes - earlier.Bytes}
}

// Check fails the test if the average allocations per file exceed most. It does nothing under the race detector, which
// causes extra allocations.
func (a Allocations) Check(t *testing.T, files int64, most Allocations) {
	t.Helper()
	if speedtest.Race {
		return
	}
	each := Allocations{Count: a.Count / files, Bytes: a.Bytes / files}
	t.Logf("allocations for each file: %+v", each)
	if each.Count > most.Count || each.Bytes > most.Bytes {
		t.Errorf("allocations for each file: %+v, want at most %+v", each, most)
	}
}
