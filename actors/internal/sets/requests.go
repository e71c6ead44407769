package sets

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// Requests has the requests for all groups and tasks of a cluster. It is safe for concurrent use; its
// errors are *errcode.Error.
type Requests struct {
	cluster Router
	sealer  record.Sealer
	// checkTask refuses a new or changed task that the access rules forbid.
	checkTask func(ns string, spec *task.Spec) *errcode.Error
	// timeout is how long a request waits for an entity that is moving.
	timeout time.Duration
}

// NewRequests returns the requests for a cluster. CheckTask is applied to every new or changed task; timeout
// is how long a request waits for an entity that is moving.
func NewRequests(cluster Router, sealer record.Sealer, checkTask func(ns string, spec *task.Spec) *errcode.Error, timeout time.Duration) *Requests {
	return &Requests{cluster: cluster, sealer: sealer, checkTask: checkTask, timeout: timeout}
}

// Router sends requests to transfers, groups and tasks on all nodes.
type Router interface {
	Requester
	Get(ctx context.Context, id string) (*record.Snapshot, error)
	Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.Snapshot, error)
	// Entities returns, in order, the first groups or tasks of a kind in the namespace of ctx that
	// follow the id after. more reports whether further ids follow.
	Entities(ctx context.Context, kind record.Kind, after string, limit int) (ids []string, more bool, err error)
}

// parallelReads is how many groups or tasks one list reads in parallel.
const parallelReads = 16

// pageOf reads a page of entities, omitting those that were deleted meanwhile.
func pageOf[T any](ctx context.Context, s *Requests, kind record.Kind, after string, limit int, missing errcode.Code,
	get func(context.Context, string) (T, error),
) ([]T, bool, error) {
	ids, more, err := s.cluster.Entities(ctx, kind, after, limit)
	if err != nil {
		return nil, false, err
	}
	found := make([]*T, len(ids))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelReads)
	for i, id := range ids {
		group.Go(panics.Func(ctx, func() error {
			one, err := get(ctx, id)
			switch {
			case err == nil:
				found[i] = &one
			case record.AsError(err).Code != missing:
				return err
			}
			return nil
		}))
	}
	if err := group.Wait(); err != nil {
		return nil, false, err
	}
	var out []T
	for _, one := range found {
		if one != nil {
			out = append(out, *one)
		}
	}
	return out, more, nil
}
