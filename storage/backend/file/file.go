package file

import (
	"time"

	"godwit/storage/backend/objects"
)

// Backend reads, writes and removes the files of a [dir.Objects], which enforces the file roots.
type Backend struct {
	objects.Backend
	files *Objects
}

// Files returns the store of the backend.
func (b *Backend) Files() *Objects { return b.files }

// New returns the backend for a store of files.
func New(files *Objects) *Backend {
	return &Backend{Backend: objects.Backend{Store: files, Precision: time.Nanosecond}, files: files}
}
