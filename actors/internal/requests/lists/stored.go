package lists

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Transfers on dead or unreachable nodes are listed by reading their stored records. This does not take ownership of
// the records or write anything.

// storedReads is the number of records read concurrently.
const storedReads = 32

// listStored returns the first transfers in the given shards that match q, in order. It returns at most q.Limit+1
// transfers.
func (l *Lister) listStored(ctx context.Context, shards []int, q index.Query) ([]*record.View, *errcode.Error) {
	ids, ended, err := l.storedIDs(ctx, shards, &q)
	if err != nil {
		return nil, err
	}
	var out []*record.View
	for some := range slices.Chunk(ended, q.Limit+1) {
		if out, err = l.addStored(ctx, out, some, &q); err != nil {
			return nil, err
		}
		if len(out) > q.Limit {
			break // the remaining transfers sort after this page
		}
	}
	for some := range slices.Chunk(ids, record.ListPage) {
		if out, err = l.addStored(ctx, out, some, &q); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// addStored reads the records with the given ids and adds those that match q to page. It returns
// the page sorted and truncated to q.Limit+1 transfers.
func (l *Lister) addStored(ctx context.Context, page []*record.View, ids []string, q *index.Query) ([]*record.View, *errcode.Error) {
	found := make([]*record.View, len(ids))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(storedReads)
	for i, id := range ids {
		group.Go(panics.Func(ctx, func() error {
			view, err := l.readStored(ctx, id)
			if err != nil {
				if err.Code == errcode.NotFound { // deleted in the meantime
					return nil
				}
				return err
			}
			if e := index.EntryOf(&view.State); e.Follows(q) && e.Matches(q) && l.matchesSpec(ctx, q, &view.State.Spec) {
				found[i] = view
			}
			return nil
		}))
	}
	if err := group.Wait(); err != nil {
		return nil, backend.AsError(err)
	}
	page = append(page, slices.DeleteFunc(found, func(view *record.View) bool { return view == nil })...)
	index.Sort(page, q)
	return page[:min(len(page), q.Limit+1)], nil
}

// storedIDs lists the IDs of the transfers in the given shards. ended holds the finished transfers that have a verified
// summary and match q, in q's sort order. ids holds all transfers without a verified summary.
func (l *Lister) storedIDs(ctx context.Context, shards []int, q *index.Query) (ids, ended []string, _ *errcode.Error) {
	ctx, cancel := context.WithTimeout(ctx, l.cfg.Timeout)
	defer cancel()
	contentsOf := index.NewSummaries(l.cfg.Records, nil, l.cfg.StoreOverNetwork).Read(ctx, shards)
	listings := make(chan map[int][]storage.Listed)
	listed := panics.Start(ctx, func() error {
		defer close(listings)
		l.cfg.Records.EachShard(ctx, shards, func(found map[int][]storage.Listed) { listings <- found })
		return nil
	})
	var cursors []index.Cursor
	for found := range listings {
		for n, keys := range found {
			contents := contentsOf(n, keys)
			transfers, _ := record.SplitKeys(contents.Keys)
			ids = append(ids, transfers...)
			for _, s := range contents.Ended {
				if s.Unverified {
					ids = append(ids, s.At.ID)
				} else if e := s.Entry; e != nil && e.Follows(q) && e.Matches(q) {
					cursors = append(cursors, index.PositionOf(e, q.Order))
				}
			}
		}
	}
	if err := <-listed; err != nil {
		return nil, nil, backend.AsError(err)
	}
	if ctx.Err() != nil {
		return nil, nil, backend.StoreError(context.Cause(ctx))
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return !q.Includes(namespace.Of(id)) })
	slices.SortFunc(cursors, q.Compare)
	for _, c := range cursors {
		ended = append(ended, c.ID)
	}
	return ids, ended, nil
}

// readStored returns a transfer's stored state. A transfer with an invalid record is reported as failed.
func (l *Lister) readStored(ctx context.Context, id string) (view *record.View, err *errcode.Error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = record.Quarantined(record.TransferAt(id), fmt.Errorf("%v", cause))
		}
		if err != nil && err.Code == errcode.Quarantined {
			view = record.Unusable(id, err)
			err = nil
			view.State.Spec.Direction = request.Download
		}
	}()
	rec, err := l.cfg.Records.Read(ctx, id)
	if err != nil {
		return nil, err
	}
	return rec.View(), nil
}
