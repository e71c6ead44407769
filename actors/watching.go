package actors

import (
	"context"

	"godwit/actors/internal/index"
	"godwit/actors/internal/message"
	"godwit/actors/internal/router"
	"godwit/actors/internal/watch"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/caller"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/request"
)

// watching returns the configuration of the hub.
func (s *System) watching(cfg Config) watch.Config {
	out := watch.Config{
		Get: func(ctx context.Context, id string) (*record.Snapshot, error) {
			return s.router.Snapshot(ctx, &message.Get{ID: id, Attached: true})
		},
		GetUnlessQueued: func(ctx context.Context, id string) (*record.Snapshot, error) {
			return s.router.Snapshot(ctx, &message.Get{ID: id, Attached: true, SkipQueued: true})
		},
		List: s.pages, Sealer: cfg.Sealer, Piece: s.sharer.piece,
		Destination: func(ctx context.Context, spec *request.Spec) backend.PartWriter {
			return cfg.stores().For(ctx).DestinationStore(spec)
		},
	}
	if cfg.Peers != nil {
		out.Ask = func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
			res := &clusterpb.FollowResult{}
			return res, s.router.Call(ctx, to, router.KindFollow, call, res)
		}
	}
	return out
}

// watchedPage is how many transfers are read at a time for watchers of all transfers.
const watchedPage = 100

// pages returns a function that reads all transfers in the namespace of its context, page by page.
func (s *System) pages() func(context.Context) ([]*record.Snapshot, error) {
	next := &index.Cursor{}
	return func(ctx context.Context) ([]*record.Snapshot, error) {
		for next != nil {
			page, err := s.List(ctx, index.Query{Namespace: caller.Namespace(ctx), After: *next, Limit: watchedPage})
			if err != nil {
				return nil, err
			}
			if next = page.Next; len(page.Transfers) > 0 {
				return page.Transfers, nil
			}
		}
		return nil, nil
	}
}
