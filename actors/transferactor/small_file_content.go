package transferactor

import (
	"errors"
	"sync"

	"godwit/storage/filecopy"
)

// heldFile holds a small file's content between the Fetch and Complete effects, which run in separate goroutines. A nil
// heldFile is empty.
type heldFile struct {
	mu      sync.Mutex // guards the fields below
	file    *filecopy.File
	dropped bool
	// revocable is set if sending the content is slow and can still be aborted without the file being published.
	revocable bool
}

// errWithdrawn aborts a request whose content was withdrawn.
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

// take removes and returns the file, or nil. The caller must release it.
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

// drop releases the file, including one that is passed to keep later.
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

// commit marks the point after which the request that sends the content can no longer be aborted. It returns
// errWithdrawn if the content was already withdrawn.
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

// withdraw drops the content if it is revocable, and reports whether it did. Withdrawn content is never published.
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
