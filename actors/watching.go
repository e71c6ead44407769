package actors

import (
	"context"
	"io"
	"time"

	"godwit/actors/internal/index"
	"godwit/actors/internal/message"
	"godwit/actors/internal/watch"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/caller"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/request"
)

// Watch follows the named transfers, or all transfers if ids is empty, indefinitely. The caller
// must close the Watch.
func (s *System) Watch(ids []string) *watch.Watch { return s.hub.Watch(ids) }

// Read streams the result of a transfer, see [watch.Hub.Read].
func (s *System) Read(ctx context.Context, id string, r watch.ReadOptions) (io.ReadCloser, error) {
	return s.hub.Read(ctx, id, r)
}

// Describe describes the content of a download; see [watch.Hub.Describe].
func (s *System) Describe(ctx context.Context, id string, pausedTimeout time.Duration) (watch.Content, error) {
	return s.hub.Describe(ctx, id, pausedTimeout)
}

// watching returns the configuration of the hub.
func (s *System) watching(cfg Config) watch.Config {
	out := watch.Config{
		Get: func(ctx context.Context, id string) (*record.Snapshot, error) {
			return s.get(ctx, &message.Get{ID: id, Attached: true})
		},
		GetUnlessQueued: func(ctx context.Context, id string) (*record.Snapshot, error) {
			return s.get(ctx, &message.Get{ID: id, Attached: true, SkipQueued: true})
		},
		List: s.pages, Sealer: cfg.Sealer, Piece: s.sharer.piece,
		Destination: func(ctx context.Context, spec *request.Spec) (backend.ObjectStore, string) {
			return cfg.stores().For(ctx).Of(spec, spec.Destination.URL()), spec.Destination.Name()
		},
	}
	if cfg.Peers != nil {
		out.Ask = func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
			res := &clusterpb.FollowResult{}
			return res, s.call(ctx, to, kindFollow, call, res)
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
