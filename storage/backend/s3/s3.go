package s3

import (
	"time"

	"godwit/storage/backend/objects"
)

// Backend reads, writes and removes the objects of one S3 server, with one identity.
type Backend struct {
	objects.Backend
	server *Objects
}

// New returns the backend for the server of a store.
func New(server *Objects) *Backend {
	return &Backend{Backend: objects.Backend{Store: server, Precision: time.Second}, server: server}
}
