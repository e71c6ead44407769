package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// remoteRefreshTimeout limits the wait for the state store if an older copy is cached.
const remoteRefreshTimeout = time.Second

// remoteRegistry stores and caches remotes. It is safe for concurrent use, and its fields must be set before the first
// call. Its methods take unqualified names and use the namespace of their context.
type remoteRegistry struct {
	Records *record.Store
	// Check applies the access rules of a namespace to a remote.
	Check func(ns string, r *remote.Remote) *errcode.Error
	// Users returns the jobs that use a remote; see [actors.System.UsersOfRemote].
	Users func(ctx context.Context, name string) ([]string, error)
	// CheckMove returns an error if the new location of a remote would conflict with existing syncs. It is called
	// before a remote is created, and before its root, server or user changes.
	CheckMove func(ctx context.Context, r *remote.Remote) error
	// Local is set if the state store is a data folder, where a command expects its change to apply at once.
	Local bool

	cache sync.Map // qualified name to *cachedRemote
}

// cachedRemote is a cache entry for a remote. The semaphore guards the other fields, and lets only one caller at a time
// read the record.
type cachedRemote struct {
	*semaphore.Weighted
	remote *remote.Remote
	read   time.Time
}

// In returns the remotes of a fixed namespace, ignoring the context's namespace.
func (g *remoteRegistry) In(ns string) backend.Remotes { return namespaceRemotes{g, ns} }

type namespaceRemotes struct {
	registry *remoteRegistry
	ns       string
}

// Cached implements [backend.Remotes].
func (in namespaceRemotes) Cached(ctx context.Context, name string) (*remote.Remote, error) {
	return in.registry.Cached(caller.WithNamespace(ctx, in.ns), name)
}

// Current implements [backend.Remotes].
func (in namespaceRemotes) Current(ctx context.Context, name string) (*remote.Remote, error) {
	return in.registry.Current(caller.WithNamespace(ctx, in.ns), name)
}

// Cached implements [backend.Remotes].
func (g *remoteRegistry) Cached(ctx context.Context, name string) (*remote.Remote, error) {
	if g.Local {
		return g.Current(ctx, name)
	}
	return g.find(ctx, name, time.Now().Add(-remote.MaxAge))
}

// Current implements [backend.Remotes]. While the state store is unavailable it returns the cached copy, so that
// running transfers continue.
func (g *remoteRegistry) Current(ctx context.Context, name string) (*remote.Remote, error) {
	return g.find(ctx, name, time.Now())
}

// find returns the named remote. It uses the cached copy if that was read later than after, and otherwise reads the
// remote from the state store.
func (g *remoteRegistry) find(ctx context.Context, name string, after time.Time) (*remote.Remote, error) {
	name = caller.Qualify(ctx, name)
	cached, ok := g.cache.Load(name)
	if !ok {
		cached, _ = g.cache.LoadOrStore(name, &cachedRemote{Weighted: semaphore.NewWeighted(1)})
	}
	e := cached.(*cachedRemote)
	if err := e.Acquire(ctx, 1); err != nil {
		return nil, backend.StoreError(err)
	}
	defer e.Release(1)
	if e.remote != nil && e.read.After(after) {
		return e.remote, nil
	}
	read := ctx
	if e.remote != nil {
		var cancel context.CancelFunc
		read, cancel = context.WithTimeout(ctx, remoteRefreshTimeout)
		defer cancel()
	}
	began := time.Now()
	r, err := g.Records.Remote(read, name)
	err = record.AsOutage(err)
	switch {
	case err == nil:
		e.remote = &r
		e.read = began
	case ctx.Err() != nil:
		return nil, err
	case e.remote != nil && errcode.Has(err, errcode.StoreUnavailable):
		e.read = time.Now()
	default:
		e.remote = nil
		g.cache.CompareAndDelete(name, e)
		return nil, err
	}
	return e.remote, nil
}

// Get reads a remote from the state store.
func (g *remoteRegistry) Get(ctx context.Context, name string) (remote.Remote, error) {
	return g.Records.Remote(ctx, caller.Qualify(ctx, name))
}

// List returns remotes sorted by name, starting after the given name. A damaged remote has only its name and the error.
func (g *remoteRegistry) List(ctx context.Context, after string, limit int) (page []remote.Remote, more bool, err error) {
	names, err := g.Records.Remotes(ctx, caller.Namespace(ctx), caller.Qualify(ctx, after), limit+1)
	if err != nil {
		return nil, false, err
	}
	for _, name := range names[:min(len(names), limit)] {
		switch r, err := g.Records.Remote(ctx, name); {
		case err == nil:
			page = append(page, r)
		case errcode.Has(err, errcode.StoreCorrupt), errcode.Has(err, errcode.Quarantined):
			page = append(page, remote.Remote{Name: namespace.Plain(name), SecretErr: backend.AsError(err)})
		case !errcode.Has(err, errcode.RemoteNotFound): // otherwise it was just removed
			return nil, false, err
		}
	}
	return page, len(names) > limit, nil
}

// errSameRemote aborts a change that would not modify the record.
var errSameRemote = errors.New("remote already exists with the same settings")

// Create creates a remote. It is idempotent by name.
func (g *remoteRegistry) Create(ctx context.Context, wanted remote.Remote) (remote.Remote, error) {
	wanted, e := g.normalize(ctx, wanted)
	if e != nil {
		return remote.Remote{}, e
	}
	r, err := g.change(ctx, wanted.Name, func(r *remote.Remote) error {
		same := wanted
		same.Created = r.Created
		same.Updated = r.Updated
		same.CreatedBy = r.CreatedBy
		same.CreatedByUser = r.CreatedByUser
		switch {
		case *r == same:
			return errSameRemote
		case r.Name != "":
			return &errcode.Error{
				Code:    errcode.RemoteExists,
				Op:      "create remote",
				Subject: r.Name,
				Message: "remote " + r.Name + " already exists with different settings",
			}
		}
		*r = wanted
		r.Created = time.Now().UTC()
		r.Updated = r.Created
		r.CreatedBy = caller.Name(ctx)
		r.CreatedByUser = caller.User(ctx)
		return g.CheckMove(ctx, r) // syncs may remain from a deleted remote with this name
	})
	if errors.Is(err, errSameRemote) {
		err = nil
	}
	return r, err
}

// Update changes a remote. The function set applies the changes, and newSecret reports whether they
// include the secret. A stored secret is never kept when a remote moves to a different server.
func (g *remoteRegistry) Update(ctx context.Context, name string, set func(*remote.Remote), newSecret bool) (remote.Remote, error) {
	return g.change(ctx, name, func(r *remote.Remote) error {
		if r.Name == "" {
			return remote.NotFound(name)
		}
		before := *r
		hadSecret := r.SecretErr != nil || r.Secret != remote.Secret{}
		if p, found := providerOf(place.SchemeOf(r.Root).Name); found {
			*r = p.ChangeRemote(*r, set)
		} else {
			set(r)
		}
		var e *errcode.Error
		switch *r, e = g.normalize(ctx, *r); {
		case e != nil:
			return e
		case newSecret:
			r.SecretErr = nil
		case hadSecret && r.Recipient() != before.Recipient():
			return errcode.Invalid(errcode.RemoteInvalid, "secret", "secret must be provided again when changing the server, host key or CA certificates")
		}
		r.Updated = time.Now().UTC()
		if r.Root != before.Root || r.User != before.User || r.Account() != before.Account() {
			return g.CheckMove(ctx, r)
		}
		return nil
	})
}

func (g *remoteRegistry) normalize(ctx context.Context, r remote.Remote) (remote.Remote, *errcode.Error) {
	r, e := r.Normalize()
	if p, found := providerOf(place.SchemeOf(r.Root).Name); found && e == nil {
		r, e = p.CompleteRemote(r)
	}
	if e == nil {
		e = g.Check(caller.Namespace(ctx), &r)
	}
	return r, e
}

func (g *remoteRegistry) change(ctx context.Context, name string, change func(*remote.Remote) error) (remote.Remote, error) {
	name = caller.Qualify(ctx, name)
	defer g.cache.Delete(name)
	return g.Records.ChangeRemote(ctx, name, change)
}

// Delete removes a remote. Without force it fails with remote.in_use while syncs, warm sets or
// unfinished transfers use the remote.
func (g *remoteRegistry) Delete(ctx context.Context, name string, force bool) error {
	if !force {
		if _, err := g.Get(ctx, name); errcode.Has(err, errcode.RemoteNotFound) {
			return err
		}
		if err := g.checkUnused(ctx, name); err != nil {
			return err
		}
	}
	name = caller.Qualify(ctx, name)
	defer g.cache.Delete(name)
	return g.Records.DeleteRemote(ctx, name)
}

// maxUsers is the maximum number of jobs listed in a remote.in_use error.
const maxUsers = 10

func (g *remoteRegistry) checkUnused(ctx context.Context, name string) error {
	users, err := g.Users(ctx, name)
	if err != nil || len(users) == 0 {
		return err
	}
	if len(users) > maxUsers {
		users = append(users[:maxUsers], "and others")
	}
	return &errcode.Error{
		Code:    errcode.RemoteInUse,
		Op:      "remove remote",
		Subject: name,
		Message: fmt.Sprintf("remote %s is used by %s", name, strings.Join(users, ", ")),
	}
}
