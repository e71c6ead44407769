package backend

import (
	"context"

	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Guard authorizes backend calls, supplies their credentials and applies per-host request limits. Backends must consult it on
// every call, so that configuration changes affect running transfers. The zero value allows all calls.
type Guard struct {
	// lease may be nil.
	lease   Lease
	remotes Remotes
	// account is set only if the location's account refers to a named remote.
	account *place.Account
	// personal is true if the remotes were configured by the requesting user.
	personal bool
	gateAccess
}

// A Lease checks that this node still holds its lease, and may block while the lease is being renewed. It returns a temporary
// *storage.Error for op and name if the lease may have been lost.
type Lease func(ctx context.Context, op, name string) error

// Access is the type of access that a backend operation requires.
type Access int

const (
	// Read access has no side effects.
	Read Access = 0
	// Stage access allows writing temporary data, such as the parts of an upload. It is not allowed on read-only
	// remotes.
	Stage Access = 1
	// CleanUp access allows removing temporary data. It requires a valid lease, but is allowed on read-only remotes.
	CleanUp Access = 2
	// Change access allows creating, replacing or removing a file. It requires a valid lease and is not allowed on
	// read-only remotes.
	Change = Stage | CleanUp
)

// Permit returns an error if the requested access to url is not allowed. The caller must use the returned context for its
// requests, so that writes stop if this node loses its lease.
func (g Guard) Permit(ctx context.Context, use Access, url string) (context.Context, error) {
	ctx, _, err := g.PermitWithRemote(ctx, use, url)
	return ctx, err
}

// PermitWithRemote is like Permit, but also returns the remote's configuration, or nil if no remote is used.
func (g Guard) PermitWithRemote(ctx context.Context, use Access, url string) (context.Context, *remote.Remote, error) {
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
	if g.account == nil {
		return g.gated(ctx, use, url, nil), nil, nil
	}
	r, e := Allowed(ctx, g.remotes, g.account.Remote, func(r *remote.Remote) *errcode.Error {
		return r.Allow(*g.account, url, use&Stage != 0)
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

func redactedName(url string) string {
	if place.SchemeOf(url).IsStore() {
		return place.NameInStore(url)
	}
	return place.RedactLocation(url)
}

// Remotes looks up remotes by name. Errors are of type *errcode.Error.
type Remotes interface {
	// Cached returns a remote from a cache that may be a few seconds out of date. Current bypasses the cache.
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
