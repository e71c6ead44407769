// Package s3 is the backend for objects in S3 and compatible stores.
package s3

import (
	"time"

	"godwit/storage/backend"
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

// Driver returns a driver that uses the given store, or the server that a location names.
func Driver(store *s3.Objects) backend.Driver {
	configured := New(store)
	return func(at backend.Location) (backend.Backend, error) {
		if at.Site == "" {
			return configured, nil
		}
		return New(store.At(at.Site).(*s3.Objects)), nil
	}
}
