package api

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// A response holds at most maxBatchEntries entries and about maxBatchBytes of paths. A partial batch is sent after
// maxBatchDelay.
const (
	maxBatchEntries = 500
	maxBatchBytes   = 256 << 10
	maxBatchDelay   = 20 * time.Millisecond
)

// Places returns a backend resolver that applies the caller's access rules.
type Places func(ctx context.Context) *backend.Resolver

func (s *service) ListEntries(ctx context.Context, req *pb.ListEntriesRequest, stream godwitv1connect.PlaceServiceListEntriesServerStream) error {
	out := shareStream(stream)
	defer out.close()
	announce := func(wait *pb.RetryWait) error { return out.send(&pb.ListEntriesResponse{Wait: wait}) }
	list := func(ctx context.Context, send func(*pb.Entry) error) error {
		return s.listEntries(ctx, req, announce, send)
	}
	return inBatches(ctx, list, func(batch []*pb.Entry) error { return out.send(&pb.ListEntriesResponse{Entries: batch}) })
}

// inBatches calls list and sends the entries that it produces in batches.
func inBatches(ctx context.Context, list func(context.Context, func(*pb.Entry) error) error, send func([]*pb.Entry) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	entries := make(chan *pb.Entry, maxBatchEntries)
	ended := panics.Start(ctx, func() error {
		defer close(entries)
		return list(ctx, func(entry *pb.Entry) error {
			select {
			case entries <- entry:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	})
	for first := range entries {
		if err := send(batchOf(first, entries)); err != nil {
			return err
		}
	}
	return <-ended
}

// batchOf returns first together with the entries that arrive soon after it.
func batchOf(first *pb.Entry, more <-chan *pb.Entry) []*pb.Entry {
	batch := []*pb.Entry{first}
	delay := time.After(maxBatchDelay)
	for size := 0; len(batch) < maxBatchEntries && size < maxBatchBytes; {
		select {
		case entry, open := <-more:
			if !open {
				return batch
			}
			batch = append(batch, entry)
			size = size + len(entry.GetPath()) + len(entry.GetTarget())
		case <-delay:
			return batch
		}
	}
	return batch
}

// listEntries calls send for each entry in a listing. If announce is non-nil, it is called before each retry delay.
func (s *service) listEntries(ctx context.Context, req *pb.ListEntriesRequest, announce func(*pb.RetryWait) error, send func(*pb.Entry) error) error {
	place := req.GetPlace()
	if place == nil {
		place = &pb.Endpoint{Url: req.GetUrl()}
	} else if req.GetUrl() != "" {
		return errcode.Invalid(errcode.Field, "url", "url and place are mutually exclusive")
	}
	place, e := s.resolveRemote(ctx, place, false, "place.url")
	if e != nil {
		return e
	}
	at, e := translate.ToLocation(place, "place")
	if e != nil {
		return e
	}
	busy, e := retryPolicy(req, announce)
	if e != nil {
		return e
	}
	if req.GetIdentify() {
		return retry.Do(ctx, busy, func() error { return identify(ctx, s.Places(ctx), at, send) })
	}
	opts := backend.ListOptions{
		Recursive:     req.GetRecursive(),
		After:         req.GetAfter(),
		SortFirst:     req.GetSortFirst(),
		AnyIndex:      req.GetAnyIndex(),
		FollowLinks:   req.GetFollowLinks(),
		FollowOutside: req.GetFollowOutside(),
		OmitBroken:    true,
	}
	backends := s.Places(ctx)
	opts.Skip = backends.Hidden(at.URL())
	if opts.FollowLinks { // a symlink may point to the node's own files
		opts.Unfollowed = filetree.RefusedIn(backends, filetree.AsFolder(at).URL())
	}
	list := func(opts backend.ListOptions) iter.Seq2[backend.Info, error] {
		return walk.Place(ctx, backends, at, opts)
	}
	for info, err := range filetree.Resume(ctx, busy, opts, list) {
		if err != nil && info.Path == "" {
			return err
		}
		if errcode.Has(err, errcode.ListName) && info.Size > 0 && plan.IsMarker(at.Scheme(), info.Path, info.Size) {
			continue // a recursive listing has no folders
		}
		if err := send(translate.EntryMessage(info, err)); err != nil {
			return err
		}
	}
	return nil
}

// identify lets a client tell whether two paths refer to the same folder. It sends a single entry whose ETag is a hash
// of the folder's real path. The path is hashed because it may lie outside the caller's roots.
func identify(ctx context.Context, backends *backend.Resolver, at backend.Location, send func(*pb.Entry) error) error {
	b, err := resolveAllowed(backends, at)
	if err != nil {
		return err
	}
	path, err := filemove.RealPath(ctx, filemove.File{Backend: b, At: at})
	if err != nil {
		return err
	}
	entry := &pb.Entry{Path: "./", Dir: true}
	if path != "" {
		entry.Etag = new(fmt.Sprintf("%x", sha256.Sum256([]byte(path))))
	}
	return send(entry)
}

// resolveAllowed returns the backend for a location, or an error if the access rules deny it.
func resolveAllowed(backends *backend.Resolver, at backend.Location) (backend.Backend, error) {
	if backends.Rules != nil {
		if e := backends.Rules(at.URL()); e != nil {
			return nil, e
		}
	}
	return backends.Resolve(at)
}

// locate resolves a request's endpoint field to the location of a file or folder.
func (s *service) locate(ctx context.Context, m *pb.Endpoint, write bool, field string) (backend.Location, *errcode.Error) {
	m, e := s.resolveRemote(ctx, m, write, field+".url")
	if e != nil {
		return backend.Location{}, e
	}
	at, e := translate.ToLocation(m, field)
	if e == nil && at.IsAllBuckets() {
		e = errcode.Invalid(errcode.URLInvalid, field+".url", "missing bucket name; add one to the URL")
	}
	return at, e
}
