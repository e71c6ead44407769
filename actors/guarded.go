package actors

import (
	"context"
	"io"

	"godwit/actors/lease"
	"godwit/actors/places"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// guardCheck returns an error while other nodes may have taken over the work of this one.
type guardCheck func(ctx context.Context, op, name string) error

// guardStores returns stores that change nothing while the node may have lost its lease.
func guardStores(guard *lease.Guard, s places.Stores) places.Stores {
	objects := make(map[string]storage.ObjectStore, len(s.Objects))
	for scheme, store := range s.Objects {
		objects[scheme] = guard.Objects(store)
	}
	s.Objects, s.Uploads = objects, guardedUploads{s.Uploads, guard.Check}
	if s.Callers != nil {
		s.Callers = guardedCallers{s.Callers, guard}
	}
	return s
}

type guardedCallers struct {
	next  places.Callers
	guard *lease.Guard
}

func (c guardedCallers) OfRequest(ctx context.Context) places.Stores {
	return guardStores(c.guard, c.next.OfRequest(ctx))
}

func (c guardedCallers) OfTransfer(spec *request.Spec) (places.Stores, bool) {
	stores, found := c.next.OfTransfer(spec)
	return guardStores(c.guard, stores), found
}

// guardedUploads refuses to open and delete sessions and to send content while the check fails,
// because servers do not refuse a stale owner.
type guardedUploads struct {
	places.Uploads
	guard guardCheck
}

// check returns an error if the node must not act.
func (s guardedUploads) check(ctx context.Context, op string) *errcode.Error {
	if err := s.guard(ctx, op, ""); err != nil {
		return record.StoreError(err)
	}
	return nil
}

func (s guardedUploads) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	if e := s.check(ctx, "open session"); e != nil {
		return upload.Opened{}, &upload.Failure{Err: e}
	}
	return s.Uploads.OpenSession(ctx, u)
}

func (s guardedUploads) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	if e := s.check(ctx, "send"); e != nil {
		return nil, &upload.Failure{Err: e}
	}
	guarded := *u
	guarded.Open = func(request context.Context, offset, length int64) (io.ReadCloser, error) {
		if e := s.check(ctx, "send"); e != nil {
			return nil, e
		}
		return u.Open(request, offset, length)
	}
	return s.Uploads.Send(ctx, &guarded, from, p)
}

func (s guardedUploads) Discard(ctx context.Context, u *upload.Upload, url string) *errcode.Error {
	if e := s.check(ctx, "discard"); e != nil {
		return e
	}
	return s.Uploads.Discard(ctx, u, url)
}
