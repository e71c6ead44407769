package web

import (
	"time"

	"godwit/storage/backend/upload"
)

const (
	// heldTolerance is the factor by which timeouts are extended for a URL whose response was recently aborted for
	// being too slow.
	heldTolerance = 5
	// heldMemory is how long heldTolerance applies to a URL.
	heldMemory = 15 * time.Minute
)

// heldURLs tracks the URLs whose responses were aborted as too slow, so that retries get longer timeouts. The initial
// timeouts are short, because a new connection usually fixes a slow response. But a virus scanner delays every response
// until it has scanned the file, so with unchanged timeouts the download would never finish
// (TestScannerOnlyDelaysADownload). The zero value is ready to use.
type heldURLs struct{ urls upload.Recent[struct{}] }

func (h *heldURLs) add(url string) { h.urls.Put(url, struct{}{}, heldMemory) }

// tolerance returns the timeout multiplier for url.
func (h *heldURLs) tolerance(url string) time.Duration {
	if _, held := h.urls.Get(url); held {
		return heldTolerance
	}
	return 1
}
