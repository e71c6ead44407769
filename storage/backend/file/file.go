// Package file is the backend for files in the folders of a node.
package file

import (
	"time"

	"godwit/storage/backend/objects"
	"godwit/storage/dir"
)

// Backend reads, writes and removes the files of a [dir.Objects], which enforces the file roots.
type Backend struct {
	objects.Backend
	files *dir.Objects
}

// Files returns the store of the backend.
func (b *Backend) Files() *dir.Objects { return b.files }

// New returns the backend for a store of files.
func New(files *dir.Objects) *Backend {
	return &Backend{Backend: objects.Backend{Store: files, Precision: time.Nanosecond}, files: files}
}
