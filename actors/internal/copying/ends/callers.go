package ends

import (
	"context"
	"slices"
	"strings"

	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// Callers provides the backends of the CLI commands that share a node, each configured with that command's settings.
// Implementations must be safe for concurrent use and must not block.
type Callers interface {
	// OfRequest returns the backends of the CLI command that made a request.
	OfRequest(ctx context.Context) *backend.Resolver
	// OfTransfer returns the backends of the CLI command that is running a transfer. If there is no such command, found
	// is false and the backends have no credentials.
	OfTransfer(spec *request.Spec) (backends *backend.Resolver, found bool)
	// Release drops the association between a transfer and the commands that ran it.
	Release(id string)
}

type behalfKey struct{}

// OnBehalfOf returns a context that makes [Stores.For] return the given transfer's stores.
func OnBehalfOf(ctx context.Context, spec *request.Spec) context.Context {
	return context.WithValue(ctx, behalfKey{}, spec)
}

// workOf returns the spec to use when looking up the CLI command that runs a transfer. A transfer created by a sync is
// attributed to the command that runs the sync.
func workOf(spec *request.Spec) *request.Spec {
	name, ok := syncid.SyncOf(spec.ID)
	if !ok {
		return spec
	}
	work := *spec
	work.ID = record.SyncWorkID(name)
	return &work
}

// For returns the stores to use when handling a request outside a transfer actor.
func (s Stores) For(ctx context.Context) Stores {
	if spec, ok := ctx.Value(behalfKey{}).(*request.Spec); ok {
		return s.forTransfer(spec)
	}
	if s.Callers != nil {
		s.Backends = s.Callers.OfRequest(ctx)
		s.Callers = nil
	}
	return s
}

// forTransfer returns the stores configured for a transfer's command and namespace.
func (s Stores) forTransfer(spec *request.Spec) Stores {
	if s.Callers != nil {
		s.Backends, _ = s.Callers.OfTransfer(workOf(spec))
		s.Callers = nil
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

// LacksCredentials reports whether a transfer's destination needs credentials from a CLI command that is not running.
func (s Stores) LacksCredentials(spec *request.Spec) bool {
	if s.Callers == nil || !spec.Destination.Scheme().UsesOwnIdentity() {
		return false
	}
	_, found := s.Callers.OfTransfer(workOf(spec))
	return !found
}

// Release notifies Callers that a completed transfer no longer needs its backends. Otherwise Callers would accumulate
// an entry for every transfer in a long input list.
func (s Stores) Release(id string) {
	if s.Callers != nil {
		s.Callers.Release(id)
	}
}

// Uses reports whether a transfer reads from or writes to a location whose scheme satisfies has. Mirrors are ignored.
func Uses(spec *request.Spec, has func(place.Scheme) bool) bool {
	return slices.ContainsFunc(spec.Places(), func(p place.Place) bool { return has(p.Scheme()) })
}
