package backend

import (
	"context"

	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Guard decides whether a backend may make a call, and with which login. It checks the lease of the
// node, and it looks up the location's remote for each call, so that a change of the remote reaches
// running transfers. The requests of a permitted call pass the gates of their hosts. The zero value permits
// everything.
//
// Each method of a [PartWriter] begins with [Guard.Permit]. The backend of a server passes each call
// to the Guard's method of the same name. Package backendtest checks that no method forgets this.
type Guard struct {
	// lease may be nil.
	lease   Lease
	remotes Remotes
	account place.Account
	// personal is Resolver.Personal.
	personal bool
	gateAccess
}

// A Lease returns a temporary *storage.Error while other nodes may have taken over the work of this
// node. It may wait for a renewal. The arguments op and name appear in the error.
type Lease func(ctx context.Context, op, name string) error

// Use says what a call does, and so what it needs.
type Use int

const (
	// Read changes nothing.
	Read Use = 0
	// Stage writes what nobody else sees yet. The remote must be writable.
	Stage Use = 1
	// CleanUp removes what Stage has left. It needs the lease, but is allowed in a remote that has
	// become read-only.
	CleanUp Use = 2
	// Change publishes, replaces or removes a file. It needs the lease and a writable remote.
	Change = Stage | CleanUp
)

// Permit returns an error unless a use of a URL is allowed now. If the use needs the lease, the lease
// is part of the precondition of the returned context, which the backend checks before each attempt
// to write; see [storage.CheckPrecondition].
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
		name := shownName(url)
		if err := g.lease(ctx, "write", name); err != nil {
			return ctx, nil, StoreError(err)
		}
		outer := ctx
		lease := g.lease // the function would move all of g to the heap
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
	cause := &storage.Error{Op: "use remote", Name: shownName(url), Kind: storage.ErrDenied, Err: e}
	if e.Code.Class() == errcode.Transient {
		cause.Kind = storage.ErrUnavailable
	}
	refusal := *e
	refusal.Err = cause
	return ctx, nil, &refusal
}

// shownName returns the name of a URL for errors. It has no secret.
func shownName(url string) string {
	if place.SchemeOf(url).IsStore() {
		return place.NameInStore(url)
	}
	return place.ShownLocation(url)
}

// Remotes finds remotes by name. Errors are of type *errcode.Error.
type Remotes interface {
	// Cached returns a copy of a remote that is at most a few seconds old. Current returns its
	// current state.
	Cached(ctx context.Context, name string) (*remote.Remote, error)
	Current(ctx context.Context, name string) (*remote.Remote, error)
}

// Allowed returns the named remote if it passes check. A cached remote that fails the check is read
// again before it is refused.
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
