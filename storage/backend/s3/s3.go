// Package s3 is the backend for objects in S3 and compatible stores.
package s3

import (
	"time"

	"godwit/storage/backend/objects"
	"godwit/storage/s3"
)

// Backend reads, writes and removes the objects of one S3 server, with one identity.
type Backend struct {
	objects.Backend
	server *s3.Objects
}

// New returns the backend for the server of a store.
func New(server *s3.Objects) *Backend {
	return &Backend{Backend: objects.Backend{Store: server, Precision: time.Second}, server: server}
}
