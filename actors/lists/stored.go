package lists

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/actors/listing"
	"godwit/actors/record"
	"godwit/panics"
	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Transfers of nodes that are lost or cannot be reached are listed from their records. Nothing is
// claimed or written.

// storedReads is how many records are read in parallel.
const storedReads = 32

// listStored returns, in order, the first transfers of some shards that match a query: one more
// than its limit if there are more.
func (l *Lists) listStored(ctx context.Context, shards []int, q listing.Query) ([]*record.Snapshot, *errcode.Error) {
	ids, err := l.storedIDs(ctx, shards)
	if err != nil {
		return nil, err
	}
	var out []*record.Snapshot
	for some := range slices.Chunk(ids, record.ListPage) {
		found := make([]*record.Snapshot, len(some))
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(storedReads)
		for i, id := range some {
			group.Go(panics.Func(ctx, func() error {
				snap, err := l.readStored(ctx, id)
				if err != nil {
					if err.Code == errcode.NotFound { // it was deleted meanwhile
						return nil
					}
					return err
				}
				if e := listing.EntryOf(&snap.State); e.Follows(&q) && e.Matches(&q) && l.matchesSpec(ctx, &q, &snap.State.Spec) {
					found[i] = snap
				}
				return nil
			}))
		}
		if err := group.Wait(); err != nil {
			return nil, record.AsError(err)
		}
		for _, snap := range found {
			if snap != nil {
				out = append(out, snap)
			}
		}
		listing.Sort(out, &q)
		out = out[:min(len(out), q.Limit+1)]
	}
	return out, nil
}

// storedIDs returns the ids of the transfers of some shards.
func (l *Lists) storedIDs(ctx context.Context, shards []int) (ids []string, _ *errcode.Error) {
	ctx, cancel := context.WithTimeout(ctx, l.cfg.Timeout)
	defer cancel()
	listings := make(chan map[int][]storage.Listed)
	listed := panics.Start(ctx, func() error {
		defer close(listings)
		l.cfg.Records.EachShard(ctx, shards, func(found map[int][]storage.Listed) { listings <- found })
		return nil
	})
	for found := range listings {
		for _, listed := range found {
			for _, l := range listed {
				if at := record.AddressOf(l.Key); at.Kind == record.KindTransfer {
					ids = append(ids, at.ID)
				}
			}
		}
	}
	if err := <-listed; err != nil {
		return nil, record.AsError(err)
	}
	if ctx.Err() != nil {
		return nil, record.StoreError(context.Cause(ctx))
	}
	return ids, nil
}

// readStored returns a transfer as recorded. One with an invalid record is shown as failed.
func (l *Lists) readStored(ctx context.Context, id string) (snap *record.Snapshot, err *errcode.Error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = record.Quarantined(id, fmt.Errorf("%v", cause))
		}
		if err != nil && err.Code == errcode.Quarantined {
			snap, err = record.Unusable(id, err), nil
			snap.State.Spec.Direction = request.Download
		}
	}()
	rec, err := l.cfg.Records.Read(ctx, id)
	if err != nil {
		return nil, err
	}
	return rec.Snapshot(), nil
}
