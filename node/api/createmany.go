package api

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/internal/panics"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	"godwit/node/health/diagnosis"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

const (
	// parallelCreates is the number of transfers to store concurrently, which lets their writes share an fsync.
	// parallelLocalCreates, used for a local disk, is lower because there is less latency to hide and each goroutine
	// needs a large stack.
	parallelCreates      = 256
	parallelLocalCreates = 64
	// parallelNames is the number of concurrent file name lookups.
	parallelNames = 16
)

func (s *service) CreateTransfers(ctx context.Context, req *pb.CreateTransfersRequest) (*pb.CreateTransfersResponse, error) {
	all, results, err := s.allWanted(ctx, req)
	if err != nil {
		return nil, err
	}
	if req.GetNewDestinations() {
		if err := s.refuseKnown(ctx, all, results); err != nil {
			return nil, err
		}
	}
	start := req.Start == nil || req.GetStart()
	ctx = auth.WithSharedLookups(ctx)
	var group errgroup.Group
	var next atomic.Int64
	for range min(s.createWorkers(ctx, all, results), len(all)) {
		group.Go(panics.Func(ctx, func() (err error) {
			for i := next.Add(1) - 1; i < int64(len(all)) && err == nil; i = next.Add(1) - 1 {
				if results[i] == nil {
					results[i], err = s.createOne(ctx, all[i], start)
				}
			}
			return err
		}))
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return &pb.CreateTransfersResponse{Results: results}, nil
}

// createWorkers returns how many of the remaining transfers to create concurrently. Transfers that run sequentially
// start in creation order, so they are created one at a time to preserve the request's order.
func (s *service) createWorkers(ctx context.Context, all []*wanted, results []*pb.CreateTransferResult) int {
	seen := map[string]bool{}
	for i, w := range all {
		if results[i] != nil || w.Group == "" || seen[w.Group] {
			continue
		}
		seen[w.Group] = true
		if g, err := s.sets.Group(ctx, w.Group); err == nil && (g.State.Spec.Limit == 1 || g.State.Spec.StrictOrder) {
			return 1
		}
	}
	switch {
	case s.slots == 1:
		return 1
	case s.localState:
		return parallelLocalCreates
	}
	return parallelCreates
}

// createOne creates one transfer of a batch. A problem with the transfer itself is reported in the result. An error is
// returned only if the whole call must fail, for example because another node has to handle it.
func (s *service) createOne(ctx context.Context, w *wanted, start bool) (*pb.CreateTransferResult, error) {
	view, err := s.create(ctx, w, start, false)
	if err == nil {
		return &pb.CreateTransferResult{Transfer: w.show(view)}, nil
	}
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok || needsOtherNode(e) {
		return nil, err
	}
	return refused(ctx, translate.WithField(e, "transfer.")), nil
}

// needsOtherNode reports whether an error is caused by this node rather than by the transfer.
func needsOtherNode(e *errcode.Error) bool {
	_, impaired := errors.AsType[diagnosis.Error](e)
	return e.Code == errcode.ShuttingDown || e.Code == errcode.NotOwner || impaired
}

func refused(ctx context.Context, e *errcode.Error) *pb.CreateTransferResult {
	return &pb.CreateTransferResult{Error: translate.ErrorIn(caller.Namespace(ctx), e)}
}

// allWanted validates and names all transfers. Each invalid transfer gets a result with its error.
func (s *service) allWanted(ctx context.Context, req *pb.CreateTransfersRequest) ([]*wanted, []*pb.CreateTransferResult, error) {
	asked := req.GetTransfers()
	all := make([]*wanted, len(asked))
	errs := make([]*errcode.Error, len(asked))
	var unnamed []int
	for i, t := range asked {
		if all[i], errs[i] = s.wanted(ctx, t); errs[i] == nil && all[i].needsName() {
			unnamed = append(unnamed, i)
		}
	}
	panics.ForEach(ctx, parallelNames, unnamed, func(_, i int) {
		if e := s.chooseName(ctx, all[i]); e != nil {
			errs[i] = translate.WithField(e, "transfer.")
		}
	})
	results := make([]*pb.CreateTransferResult, len(asked))
	for i, e := range errs {
		if e != nil {
			if needsOtherNode(e) {
				return nil, nil, e
			}
			results[i] = refused(ctx, e)
			continue
		}
		all[i].brief = req.GetBrief()
	}
	return all, results, nil
}

// refuseKnown rejects downloads whose destination is or was used by another transfer.
func (s *service) refuseKnown(ctx context.Context, all []*wanted, results []*pb.CreateTransferResult) error {
	writers := map[string][]string{} // ids of transfers by destination
	query := actors.Query{Namespace: caller.Namespace(ctx), Direction: request.Download, Limit: maxPage, Brief: true}
	for i, w := range all {
		if results[i] != nil || w.Direction != request.Download {
			continue
		}
		key := w.Destination.Qualified()
		if _, twice := writers[key]; !twice {
			writers[key] = nil
			query.Destinations = append(query.Destinations, key)
		}
	}
	for more := len(writers) > 0; more; {
		page, err := s.engine.List(ctx, query)
		if err != nil {
			return err
		}
		for _, view := range page.Transfers {
			to := view.State.Spec.Destination.URL()
			writers[to] = append(writers[to], view.State.Spec.ID)
		}
		if more = page.Next != nil; more {
			query.After = *page.Next
		}
	}
	for i, w := range all {
		if results[i] != nil || w.Direction != request.Download {
			continue
		}
		others := writers[w.Destination.Qualified()]
		// Ignore the transfer's own ID, since a retried call will find the transfers it created earlier.
		if other := slices.IndexFunc(others, func(id string) bool { return id != w.ID }); other >= 0 {
			results[i] = refused(ctx, errcode.FieldErrorf(errcode.DestBusy, "transfer.destination.url",
				"transfer %s is writing or already wrote to this destination", others[other]))
		}
	}
	return nil
}
