package backendtest

import "godwit/storage/backend"

// Unguarded returns a driver that uses one backend for all locations, and ignores the guard.
func Unguarded(b backend.Backend) backend.Driver {
	return func(backend.Location, backend.Guard) (backend.Backend, error) { return b, nil }
}
