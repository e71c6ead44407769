package ends

import (
	"context"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Identity tells which jobs the credentials of a command or program are meant for. Its data folder also holds the jobs
// of processes with other settings. Implementations must be safe for concurrent use and must not block.
type Identity interface {
	// Matches reports whether a transfer was created with these credentials.
	Matches(spec *request.Spec) bool
	// Backends returns the backends for a job. They have no credentials if those are meant for another server.
	Backends(spec *request.Spec) *backend.Resolver
}

type behalfKey struct{}

// OnBehalfOf returns a context that makes [Stores.For] return the given transfer's stores.
func OnBehalfOf(ctx context.Context, spec *request.Spec) context.Context {
	return context.WithValue(ctx, behalfKey{}, spec)
}

// For returns the stores to use when handling a request outside a transfer actor.
func (s Stores) For(ctx context.Context) Stores {
	if spec, ok := ctx.Value(behalfKey{}).(*request.Spec); ok {
		return s.forTransfer(spec)
	}
	return s
}

// forTransfer returns the stores configured for a transfer's server and namespace.
func (s Stores) forTransfer(spec *request.Spec) Stores {
	if s.Identity != nil {
		s.Backends = s.Identity.Backends(spec)
		s.Identity = nil
	}
	if s.Scoped != nil {
		s.unscoped = s.Backends
		s.Backends = s.Scoped(namespace.Of(spec.ID))
		s.Scoped = nil
	}
	return s
}

// resolve returns the backend for a location.
func (s Stores) resolve(at backend.Location) (backend.Backend, error) {
	if s.unscoped != nil && s.Spool != "" && strings.HasPrefix(at.URL(), s.Spool) && at.Account.IsZero() {
		return s.unscoped.WithLease(s.Lease).Resolve(at)
	}
	return s.Backends.WithLease(s.Lease).Resolve(at)
}

// BackendsOf returns the backends for a transfer, or for a sync that uses spec as its template.
func (s Stores) BackendsOf(spec *request.Spec) *backend.Resolver {
	return s.forTransfer(spec).Backends.WithLease(s.Lease)
}

// LacksCredentials reports whether a transfer's destination needs credentials that this process does not have.
func (s Stores) LacksCredentials(spec *request.Spec) bool {
	return s.Identity != nil && spec.Destination.Scheme().UsesOwnIdentity() && !s.Identity.Matches(spec)
}

// Uses reports whether a transfer reads from or writes to a location whose scheme satisfies has. Mirrors are ignored.
func Uses(spec *request.Spec, has func(place.Scheme) bool) bool {
	return slices.ContainsFunc(spec.Places(), func(p place.Place) bool { return has(p.Scheme()) })
}
