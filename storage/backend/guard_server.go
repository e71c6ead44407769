package backend

import (
	"context"
	"errors"
	"io"
	"iter"
	"net/http"

	"godwit/internal/hostgate"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// This file adds access checks and credentials to calls for backends that read their credentials from each call's
// headers and network settings.

// login adds r's credentials to the given headers and network settings. r may be nil.
func (g Guard) login(r *remote.Remote, headers []place.Header, n place.Network) ([]place.Header, place.Network) {
	if r == nil {
		return headers, n
	}
	if g.dropsRouting(r) {
		// Drop the caller's network settings. A caller could otherwise capture the secret by
		// setting a proxy or a CA.
		n = n.WithoutRouting()
	}
	return r.Apply(headers, n)
}

// dropsRouting reports whether the caller's network settings, such as a proxy, must be ignored in favor of those of
// remote r. They are ignored if the remote has credentials and does not belong to the caller, who could otherwise
// capture them.
func (g Guard) dropsRouting(r *remote.Remote) bool { return r != nil && r.HasLogin() && !g.personal }

// adviseOfHostKey rewrites an unknown host key error to suggest updating the remote's configuration, when the
// --host-key flag that the original error suggests would be ignored. It returns nil in all other cases.
func (g Guard) adviseOfHostKey(r *remote.Remote, err error) *errcode.Error {
	unknown, ok := errors.AsType[*UnknownHostError](err)
	if !ok || !g.dropsRouting(r) {
		return nil
	}
	command := "godwit remote set " + r.Name + " --host-key " + unknown.Fingerprint
	if r.Secret != (remote.Secret{}) { // changing the host key requires re-entering the secret
		command += " --secret-file FILE"
	}
	e := *AsError(err)
	e.Message = "unknown host key; if the server's operator confirms the fingerprint " + unknown.Fingerprint + ", run '" + command + "'"
	return &e
}

// renewed reports whether err is an authentication failure and the remote's credentials have changed since the failed
// call, so that a retry may succeed.
func (g Guard) renewed(ctx context.Context, used *remote.Remote, err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	if used == nil || !ok {
		return false
	}
	if e.Code != errcode.Login && e.Status != http.StatusUnauthorized && e.Status != http.StatusForbidden {
		return false
	}
	now, err := g.remotes.Current(ctx, used.Name)
	if err != nil {
		return false
	}
	return now.User != used.User || now.Secret != used.Secret
}

// call runs an idempotent operation. It retries once if the credentials were rejected and have since been updated.
func call[T any](ctx context.Context, g Guard, use Access, at Location, do func(context.Context, Location) (T, error)) (T, error) {
	for repeated := false; ; repeated = true {
		permitted, r, err := g.PermitWithRemote(ctx, use, at.URL())
		if err != nil {
			var none T
			return none, err
		}
		own := at
		own.Headers, own.Network = g.login(r, at.Headers, at.Network)
		result, err := do(permitted, own)
		if e := g.adviseOfHostKey(r, err); e != nil {
			return result, e
		}
		if repeated || !g.renewed(ctx, r, err) {
			return result, err
		}
	}
}

// Stat guards [Backend.Stat].
func (g Guard) Stat(ctx context.Context, at Location, stat func(context.Context, Location) (Info, error)) (Info, error) {
	return call(hostgate.ForLookup(ctx), g, Read, at, stat)
}

// Pin guards [Pinner.Pin].
func (g Guard) Pin(ctx context.Context, at Location, pin func(context.Context, Location) (string, error)) (string, error) {
	return call(ctx, g, Read, at, pin)
}

// RealPath guards [LinkResolver.RealPath].
func (g Guard) RealPath(ctx context.Context, at Location, resolve func(context.Context, Location) (string, error)) (string, error) {
	return call(ctx, g, Read, at, resolve)
}

// Open wraps [Opener.Open] with an access check. Any method other than GET or HEAD counts as a write.
func (g Guard) Open(ctx context.Context, req Request, open OpenFunc) (*Response, error) {
	use := Stage
	if req.OnlyReads() {
		use = Read
	}
	if g.account != nil {
		req.Home = req.URL
	}
	at := req.Location()
	return call(ctx, g, use, at, func(ctx context.Context, at Location) (*Response, error) {
		req.Headers = at.Headers
		req.Network = at.Network
		return open(ctx, req)
	})
}

// List wraps [Lister.List] with an access check. If it retries with updated credentials, the listing resumes after the
// last entry.
func (g Guard) List(ctx context.Context, dir Location, opts ListOptions, list func(context.Context, Location, ListOptions) iter.Seq2[Info, error]) iter.Seq2[Info, error] {
	return func(yield func(Info, error) bool) {
		opts := opts
		_, err := call(hostgate.ForLookup(ctx), g, Read, dir, func(ctx context.Context, dir Location) (none struct{}, _ error) {
			for info, err := range list(ctx, dir, opts) {
				if err != nil && info.Path == "" {
					return none, err
				}
				if !yield(info, err) {
					break
				}
				opts.After = info.Path
			}
			return none, nil
		})
		if err != nil {
			yield(Info{}, err)
		}
	}
}

// Change guards an idempotent operation that creates, modifies or removes a file or folder.
func (g Guard) Change(ctx context.Context, at Location, change func(context.Context, Location) error) error {
	_, err := call(ctx, g, Change, at, func(ctx context.Context, at Location) (struct{}, error) {
		return struct{}{}, change(ctx, at)
	})
	return err
}

// Rename wraps [Renamer.Rename] with an access check. The source's credentials are used for both locations.
func (g Guard) Rename(ctx context.Context, from, to Location, rename func(ctx context.Context, from, to Location) error) error {
	if _, err := g.Permit(ctx, Stage, to.URL()); err != nil {
		return err
	}
	if place.OriginOf(from.URL()) != place.OriginOf(to.URL()) {
		return errcode.Errorf(errcode.PathInvalid, "cannot rename a file across servers")
	}
	return g.Change(ctx, from, func(ctx context.Context, from Location) error {
		target := from
		target.Place = to.Place
		return rename(ctx, from, target)
	})
}

// step calls do for one operation of an upload, after checking access and adding the remote's credentials to a copy of
// u. It does not retry, because a failed operation may still have changed the upload session. If the credentials were
// rejected and have since been updated, it returns a temporary failure so that the caller retries.
func step[T any](ctx context.Context, g Guard, use Access, u *upload.Upload, do func(context.Context, *upload.Upload) (T, *upload.Failure)) (T, *upload.Failure) {
	permitted, r, err := g.PermitWithRemote(ctx, use, u.URL)
	if err != nil {
		var none T
		return none, &upload.Failure{Err: AsError(err)}
	}
	own := *u
	own.Headers, own.Network = g.login(r, u.Headers, u.Network)
	result, f := do(permitted, &own)
	if f == nil || f.Err == nil {
		return result, f
	}
	if e := g.adviseOfHostKey(r, f.Err); e != nil {
		f.Err = e
	}
	if g.renewed(ctx, r, f.Err) {
		e := errcode.Errorf(errcode.RemoteRenewed, "credentials of remote %s changed", r.Name)
		f = &upload.Failure{Err: e, Unknown: f.Unknown, Sent: f.Sent}
	}
	return result, f
}

// Probe guards [StreamWriter.Probe].
func (g Guard) Probe(ctx context.Context, u *upload.Upload, probe func(context.Context, *upload.Upload) (upload.Choice, *upload.Failure)) (upload.Choice, *upload.Failure) {
	return step(ctx, g, Stage, u, probe)
}

// OpenSession guards [StreamWriter.OpenSession].
func (g Guard) OpenSession(ctx context.Context, u *upload.Upload, open func(context.Context, *upload.Upload) (upload.Opened, *upload.Failure)) (upload.Opened, *upload.Failure) {
	return step(ctx, g, Change, u, open)
}

// FindSession guards [StreamWriter.FindSession].
func (g Guard) FindSession(ctx context.Context, u *upload.Upload, find func(context.Context, *upload.Upload) (upload.Found, *upload.Failure)) (upload.Found, *upload.Failure) {
	return step(ctx, g, Stage, u, find)
}

// Send wraps [StreamWriter.Send] with an access check. The server cannot reject writes from a node that has lost its
// lease, so the lease is rechecked each time the content is opened for a request.
func (g Guard) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress, send func(context.Context, *upload.Upload, int64, upload.Progress) (*upload.Answer, *upload.Failure)) (*upload.Answer, *upload.Failure) {
	return step(ctx, g, Change, u, func(permitted context.Context, own *upload.Upload) (*upload.Answer, *upload.Failure) {
		if g.lease != nil {
			own.Open = func(request context.Context, offset, length int64) (io.ReadCloser, error) {
				if err := g.lease(ctx, "write", redactedName(u.URL)); err != nil {
					return nil, StoreError(err)
				}
				return u.Open(request, offset, length)
			}
		}
		return send(permitted, own, from, p)
	})
}

// Discard guards [StreamWriter.Discard].
func (g Guard) Discard(ctx context.Context, u *upload.Upload, session string, discard func(context.Context, *upload.Upload, string) *errcode.Error) *errcode.Error {
	_, f := step(ctx, g, CleanUp, u, func(ctx context.Context, u *upload.Upload) (none struct{}, _ *upload.Failure) {
		if e := discard(ctx, u, session); e != nil {
			return none, &upload.Failure{Err: e}
		}
		return none, nil
	})
	if f != nil {
		return f.Err
	}
	return nil
}
