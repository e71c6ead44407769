package actorstest

import (
	"godwit/storage/backend"
	"godwit/storage/backend/objects"
)

// Backends returns a resolver with a backend for HTTP, which may be nil, and stores by URL scheme.
func Backends(web backend.Backend, stores map[string]backend.ObjectStore) *backend.Resolver {
	r := &backend.Resolver{}
	if web != nil {
		UseSource(r, web)
	}
	for scheme, store := range stores {
		UseStore(r, scheme, store)
	}
	return r
}

// serverSchemes are the schemes for which tests use fake servers.
var serverSchemes = []string{"http", "https", "sftp", "ftp", "ftps"}

// UseSource registers a backend for all URLs of servers.
func UseSource(r *backend.Resolver, source backend.Backend) {
	r.Register(backend.Fixed(source), serverSchemes...)
}

// UseUploads adds a writer to the backend for all URLs of servers.
func UseUploads(r *backend.Resolver, w backend.StreamWriter) {
	source, _ := r.Resolve(backend.Location{URL: "https://origin.example/"}) // nil if the test only uploads
	UseSource(r, struct {
		backend.Backend
		backend.StreamWriter
	}{source, w})
}

// UseStore registers a store for a URL scheme.
func UseStore(r *backend.Resolver, scheme string, store backend.ObjectStore) {
	r.Register(func(at backend.Location) (backend.Backend, error) {
		if sited, ok := store.(backend.Sited); ok && at.Site != "" {
			return objects.Backend{Store: sited.At(at.Site)}, nil
		}
		return objects.Backend{Store: store}, nil
	}, scheme)
}
