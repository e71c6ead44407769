package web

import (
	"sync"
	"time"
)

const (
	// heldTolerance is the factor by which timeouts are extended for a URL whose response was recently aborted for
	// being too slow.
	heldTolerance = 5
	// heldMemory is how long heldTolerance applies to a URL. maxHeld limits the number of URLs tracked.
	heldMemory = 15 * time.Minute
	maxHeld    = 1024
)

// heldURLs tracks the URLs whose responses were aborted as too slow, so that retries get longer timeouts. The initial
// timeouts are short, because a new connection usually fixes a slow response. But a virus scanner delays every response
// until it has scanned the file, so with unchanged timeouts the download would never finish
// (TestScannerOnlyDelaysADownload). The zero value is ready to use.
type heldURLs struct {
	mu    sync.Mutex
	since map[string]time.Time
}

func (h *heldURLs) add(url string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.since == nil || len(h.since) >= maxHeld {
		h.since = map[string]time.Time{}
	}
	h.since[url] = time.Now()
}

// tolerance returns the timeout multiplier for url.
func (h *heldURLs) tolerance(url string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.since[url]) < heldMemory {
		return heldTolerance
	}
	return 1
}
