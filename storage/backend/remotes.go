package backend

import (
	"context"
	"errors"
	"iter"
	"net/http"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Remotes finds remotes by name. Errors are of type *errcode.Error.
type Remotes interface {
	// Cached returns a copy of a remote that is at most a few seconds old. Current returns its
	// current state.
	Cached(ctx context.Context, name string) (*remote.Remote, error)
	Current(ctx context.Context, name string) (*remote.Remote, error)
}

// atRemote is the backend for a location in a remote. Each call looks the remote up, so that changes
// reach running transfers, and checks that the remote allows the call.
type atRemote struct {
	resolver *Resolver
	driver   Driver
	at       Location
}

// throughRemote returns the backend for a location whose account names a remote.
func (r *Resolver) throughRemote(driver Driver, at Location) (Backend, error) {
	if r.Remotes == nil {
		return nil, remote.NotFound(at.Account.Remote)
	}
	plain, err := driver(at)
	b := atRemote{r, driver, at}
	switch w := plain.(type) {
	case PartWriter:
		store := storeAtRemote{b, w.Parts().Limits()}
		if _, copies := plain.(Copier); copies {
			return copierAtRemote{store}, err
		}
		return store, err
	case StreamWriter:
		return streamAtRemote{b}, err
	}
	return b, err
}

// Unwrap returns the backend that does the work for a location, without the lookups of its remote. The
// caller must call allow before each use, which fails unless the remote permits reading or writing
// at the location. Unwrap is for local folders, whose backend needs nothing else from a remote.
func Unwrap(b Backend) (plain Backend, allow func(ctx context.Context, write bool) error, err error) {
	store, ok := b.(storeAtRemote)
	if !ok {
		return b, func(context.Context, bool) error { return nil }, nil
	}
	plain, err = store.driver(store.at)
	return plain, func(ctx context.Context, write bool) error {
		if _, _, e := store.open(ctx, store.at.URL, write); e != nil {
			return e
		}
		return nil
	}, err
}

// open returns the backend for a URL, and the remote whose credentials the call must use.
func (b atRemote) open(ctx context.Context, url string, write bool) (Backend, *remote.Remote, *errcode.Error) {
	r, e := Allowed(ctx, b.resolver.Remotes, b.at.Account.Remote, func(r *remote.Remote) *errcode.Error {
		return r.Allow(b.at.Account, url, write)
	})
	if e != nil {
		return nil, nil, e
	}
	at := b.at
	at.Remote = r
	found, err := b.driver(at)
	if err != nil {
		return nil, nil, AsError(err)
	}
	return found, r, nil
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

// apply returns headers and network settings with the login of a remote.
func (b atRemote) apply(r *remote.Remote, headers []place.Header, n place.Network) ([]place.Header, place.Network) {
	if r.HasLogin() && !b.resolver.Personal {
		// Drop the caller's network settings. A caller could otherwise capture the secret by
		// setting a proxy or a CA.
		n = place.Network{FirstByteTimeout: n.FirstByteTimeout}
	}
	return r.Apply(headers, n)
}

func (b atRemote) location(r *remote.Remote, at Location) Location {
	at.Headers, at.Network = b.apply(r, at.Headers, at.Network)
	return at
}

// renewed reports whether the server refused a login that has since been replaced in the remote.
func (b atRemote) renewed(ctx context.Context, used *remote.Remote, err error) bool {
	var e *errcode.Error
	if !errors.As(err, &e) || e.Code != errcode.Login && e.Status != http.StatusUnauthorized && e.Status != http.StatusForbidden {
		return false
	}
	now, err := b.resolver.Remotes.Current(ctx, used.Name)
	return err == nil && (now.User != used.User || now.Secret != used.Secret)
}

// call runs an idempotent call, and retries it if the login was renewed in the meantime.
func (b atRemote) call(ctx context.Context, url string, write bool, do func(Backend, *remote.Remote) error) error {
	for repeated := false; ; repeated = true {
		found, r, e := b.open(ctx, url, write)
		if e != nil {
			return e
		}
		if err := do(found, r); repeated || !b.renewed(ctx, r, err) {
			return err
		}
	}
}

// Stat implements [Backend].
func (b atRemote) Stat(ctx context.Context, at Location) (info Info, err error) {
	err = b.call(ctx, at.URL, false, func(found Backend, r *remote.Remote) (err error) {
		info, err = found.Stat(ctx, b.location(r, at))
		return err
	})
	return info, err
}

// Open implements [Backend]. A method other than GET and HEAD counts as writing.
func (b atRemote) Open(ctx context.Context, req Request) (resp *Response, err error) {
	write := req.Method != "" && req.Method != http.MethodGet && req.Method != http.MethodHead
	err = b.call(ctx, req.URL, write, func(found Backend, r *remote.Remote) (err error) {
		own := req
		own.Headers, own.Network = b.apply(r, req.Headers, req.Network)
		own.Home = req.URL
		resp, err = found.Open(ctx, own)
		return err
	})
	return resp, err
}

// List implements [Lister].
func (b atRemote) List(ctx context.Context, dir Location, opts ListOptions) iter.Seq2[Info, error] {
	return func(yield func(Info, error) bool) {
		err := b.call(ctx, dir.URL, false, func(found Backend, r *remote.Remote) error {
			lister, ok := found.(Lister)
			if !ok {
				return unable("list folders", dir.URL)
			}
			for info, err := range lister.List(ctx, b.location(r, dir), opts) {
				if err != nil && info.Path == "" {
					return err
				}
				if !yield(info, err) {
					return nil
				}
				opts.After = info.Path
			}
			return nil
		})
		if err != nil {
			yield(Info{}, err)
		}
	}
}

// Remove implements [Remover].
func (b atRemote) Remove(ctx context.Context, at Location) error {
	return b.call(ctx, at.URL, true, func(found Backend, r *remote.Remote) error {
		if remover, ok := found.(Remover); ok {
			return remover.Remove(ctx, b.location(r, at))
		}
		return unable("remove files", at.URL)
	})
}

// RemoveFolder implements [FolderRemover].
func (b atRemote) RemoveFolder(ctx context.Context, at Location) error {
	return b.call(ctx, at.URL, true, func(found Backend, r *remote.Remote) error {
		if remover, ok := found.(FolderRemover); ok {
			return remover.RemoveFolder(ctx, b.location(r, at))
		}
		return unable("remove folders", at.URL)
	})
}

// SetModTime implements [TimeSetter].
func (b atRemote) SetModTime(ctx context.Context, at Location, change TimeChange) (etag string, err error) {
	err = b.call(ctx, at.URL, true, func(found Backend, r *remote.Remote) (err error) {
		setter, ok := found.(TimeSetter)
		if !ok {
			return unable("set times", at.URL)
		}
		etag, err = setter.SetModTime(ctx, b.location(r, at), change)
		return err
	})
	return etag, err
}

func unable(action, url string) error {
	return errcode.Errorf(errcode.URLScheme, "godwit cannot %s at %s:// URLs", action, place.SchemeOf(url).Name)
}

// streamAtRemote is atRemote for a [StreamWriter].
type streamAtRemote struct{ atRemote }

// step makes one call of an upload. The call is not retried here, because the session may have
// advanced. If a refused login was renewed in the meantime, step returns a temporary failure.
func (b streamAtRemote) step(ctx context.Context, u *upload.Upload, write bool, do func(StreamWriter, *upload.Upload) *upload.Failure) *upload.Failure {
	found, r, e := b.open(ctx, u.URL, write)
	if e != nil {
		return &upload.Failure{Err: e}
	}
	own := *u
	own.Headers, own.Network = b.apply(r, u.Headers, u.Network)
	f := do(found.(StreamWriter), &own)
	if f != nil && f.Err != nil && b.renewed(ctx, r, f.Err) {
		return &upload.Failure{Err: errcode.Errorf(errcode.RemoteRenewed, "remote %s has new credentials", r.Name), Unknown: f.Unknown, Sent: f.Sent}
	}
	return f
}

// Probe implements [StreamWriter].
func (b streamAtRemote) Probe(ctx context.Context, u *upload.Upload) (choice upload.Choice, f *upload.Failure) {
	f = b.step(ctx, u, true, func(w StreamWriter, u *upload.Upload) (f *upload.Failure) {
		choice, f = w.Probe(ctx, u)
		return f
	})
	return choice, f
}

// OpenSession implements [StreamWriter].
func (b streamAtRemote) OpenSession(ctx context.Context, u *upload.Upload) (opened upload.Opened, f *upload.Failure) {
	f = b.step(ctx, u, true, func(w StreamWriter, u *upload.Upload) (f *upload.Failure) {
		opened, f = w.OpenSession(ctx, u)
		return f
	})
	return opened, f
}

// FindSession implements [StreamWriter].
func (b streamAtRemote) FindSession(ctx context.Context, u *upload.Upload) (found upload.Found, f *upload.Failure) {
	f = b.step(ctx, u, true, func(w StreamWriter, u *upload.Upload) (f *upload.Failure) {
		found, f = w.FindSession(ctx, u)
		return f
	})
	return found, f
}

// Send implements [StreamWriter].
func (b streamAtRemote) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (answer *upload.Answer, f *upload.Failure) {
	f = b.step(ctx, u, true, func(w StreamWriter, u *upload.Upload) (f *upload.Failure) {
		answer, f = w.Send(ctx, u, from, p)
		return f
	})
	return answer, f
}

// Discard implements [StreamWriter]. A transfer may remove its own partial file from a remote that
// has become read-only.
func (b streamAtRemote) Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	f := b.step(ctx, u, false, func(w StreamWriter, u *upload.Upload) *upload.Failure {
		if e := w.Discard(ctx, u, session); e != nil {
			return &upload.Failure{Err: e}
		}
		return nil
	})
	if f != nil {
		return f.Err
	}
	return nil
}
