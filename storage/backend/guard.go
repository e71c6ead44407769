package backend

import (
	"context"

	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Guard authorizes backend calls and supplies their credentials. It checks the node's lease and looks up
// the location's remote on every call, so that changes to a remote apply to running transfers.
// Requests made by an authorized call go through the host limiter. The zero value permits everything.
//
// Every [PartWriter] method starts by calling [Guard.Permit]. Server backends route each call through
// the Guard method of the same name. Package backendtest verifies that no method skips the guard.
type Guard struct {
	// lease may be nil.
	lease   Lease
	remotes Remotes
	account place.Account
	// personal is copied from Resolver.Personal.
	personal bool
	gateAccess
}

// A Lease returns a temporary *storage.Error while other nodes may have taken over this node's jobs.
// It may block until the lease is renewed. op and name are included in the error.
type Lease func(ctx context.Context, op, name string) error

// Use classifies a backend call by its effects, which determine the checks it must pass.
type Use int

const (
	// Read is a call without side effects.
	Read Use = 0
	// Stage writes data that is not yet visible to others. It requires a writable remote.
	Stage Use = 1
	// CleanUp removes staged data. It requires the lease, but is allowed even if the remote has become
	// read-only.
	CleanUp Use = 2
	// Change publishes, replaces or removes a file. It requires the lease and a writable remote.
	Change = Stage | CleanUp
)

// Permit returns an error if the given use of url is not currently allowed. If the use requires the lease,
// the returned context carries it as a precondition, which the backend checks before each write attempt;
// see [storage.CheckPrecondition].
func (g Guard) Permit(ctx context.Context, use Use, url string) (context.Context, error) {
	ctx, _, e := g.permit(ctx, use, url)
	if e != nil {
		return ctx, e
	}
	return ctx, nil
}

// PermitWithRemote is like Permit, and also returns the current state of the remote, or nil if the
// location has none.
func (g Guard) PermitWithRemote(ctx context.Context, use Use, url string) (context.Context, *remote.Remote, error) {
	ctx, r, e := g.permit(ctx, use, url)
	if e != nil {
		return ctx, nil, e
	}
	return ctx, r, nil
}

func (g Guard) permit(ctx context.Context, use Use, url string) (context.Context, *remote.Remote, *errcode.Error) {
	if use&CleanUp != 0 && g.lease != nil {
		name := redactedName(url)
		if err := g.lease(ctx, "write", name); err != nil {
			return ctx, nil, StoreError(err)
		}
		outer := ctx
		lease := g.lease // capturing g in the closure would move it to the heap
		ctx = storage.WithPrecondition(ctx, func() error {
			if err := lease(outer, "write", name); err != nil {
				return err
			}
			return storage.CheckPrecondition(outer)
		})
	}
	if g.account.Remote == "" {
		return g.gated(ctx, use, url, nil), nil, nil
	}
	r, e := Allowed(ctx, g.remotes, g.account.Remote, func(r *remote.Remote) *errcode.Error {
		return r.Allow(g.account, url, use&Stage != 0)
	})
	if e == nil {
		return g.gated(ctx, use, url, r), r, nil
	}
	cause := &storage.Error{Op: "use remote", Name: redactedName(url), Kind: storage.ErrDenied, Err: e}
	if e.Code.Class() == errcode.Transient {
		cause.Kind = storage.ErrUnavailable
	}
	refusal := *e
	refusal.Err = cause
	return ctx, nil, &refusal
}

// redactedName returns url in a form suitable for error messages, with secrets removed.
func redactedName(url string) string {
	if place.SchemeOf(url).IsStore() {
		return place.NameInStore(url)
	}
	return place.RedactLocation(url)
}

// Remotes looks up remotes by name. Errors are of type *errcode.Error.
type Remotes interface {
	// Cached returns a copy of a remote that is at most a few seconds old. Current returns its
	// current state.
	Cached(ctx context.Context, name string) (*remote.Remote, error)
	Current(ctx context.Context, name string) (*remote.Remote, error)
}

// Allowed returns the named remote if it passes check. If the cached copy fails the check, Allowed
// reloads the remote and checks it again.
func Allowed(ctx context.Context, remotes Remotes, name string, check func(*remote.Remote) *errcode.Error) (*remote.Remote, *errcode.Error) {
	r, err := remotes.Cached(ctx, name)
	if err == nil && check(r) == nil {
		return r, nil
	}
	if err == nil {
		r, err = remotes.Current(ctx, name)
	}
	if err != nil {
		return nil, AsError(err)
	}
	return r, check(r)
}
