package transferactor

import (
	"errors"
	"sync"

	"godwit/storage/filecopy"
)

// heldFile holds small content between the effects Fetch and Complete. Those run in
// goroutines of their own. A nil heldFile is empty.
type heldFile struct {
	mu      sync.Mutex // guards what follows
	file    *filecopy.File
	dropped bool
	// revocable means that the content takes long to send, and that no request can have published it yet.
	revocable bool
}

// errWithdrawn ends the request that sends withdrawn content.
var errWithdrawn = errors.New("transfer was paused or canceled")

// keep holds a file until it is taken or dropped.
func (h *heldFile) keep(file *filecopy.File) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.dropped {
		file.Release()
		return
	}
	h.file = file
}

// take returns the file, once, or nil. The caller must release it.
func (h *heldFile) take() *filecopy.File {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	taken := h.file
	h.file = nil
	return taken
}

// drop releases the file, even if it arrives later.
func (h *heldFile) drop() {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.file.Release()
	h.file = nil
	h.dropped = true
}

// commit allows a request to publish the content, unless it has been withdrawn.
func (h *heldFile) commit() error {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.dropped {
		return errWithdrawn
	}
	h.revocable = false
	return nil
}

// withdraw drops revocable content, and reports whether it did. That content is never published.
func (h *heldFile) withdraw() bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	revocable := h.revocable
	h.revocable = false
	h.dropped = h.dropped || revocable
	h.mu.Unlock()
	if revocable {
		h.drop()
	}
	return revocable
}
