package web

import (
	"sync"
	"time"
)

const (
	// heldTolerance multiplies the timeouts for a URL whose response was just given up as too slow.
	heldTolerance = 5
	// heldMemory is how long that applies. maxHeld bounds the number of such URLs.
	heldMemory = 15 * time.Minute
	maxHeld    = 1024
)

// heldURLs has the URLs whose responses were given up as too slow. A new connection usually cures that, so the first
// timeouts are short. But a virus scanner holds back every response until it has scanned the file, so with the same
// timeouts the download would never end (TestScannerOnlyDelaysADownload). The zero value is ready.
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

// tolerance returns the factor for the timeouts of a URL.
func (h *heldURLs) tolerance(url string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.since[url]) < heldMemory {
		return heldTolerance
	}
	return 1
}
