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
	all, refusals, err := s.allWanted(ctx, req.GetTransfers(), req.GetBrief())
	if err != nil {
		return nil, err
	}
	if req.GetNewDestinations() {
		if err := s.refuseKnown(ctx, all, refusals); err != nil {
			return nil, err
		}
	}
	start := req.Start == nil || req.GetStart()
	results := make([]*pb.CreateTransferResult, len(all))
	err = s.forEachWanted(auth.WithSharedLookups(ctx), all, refusals, func(ctx context.Context, i int) error {
		view, err := s.create(ctx, all[i], start, false)
		if err != nil {
			return inRequest(err, transferField)
		}
		results[i] = &pb.CreateTransferResult{Transfer: all[i].show(view)}
		return nil
	})
	for i, e := range refusals {
		if e != nil {
			results[i] = &pb.CreateTransferResult{Error: e}
		}
	}
	return &pb.CreateTransfersResponse{Results: results}, err
}

// forEachWanted calls submit with the index of each transfer of a batch that has no refusal yet. A problem with the
// transfer itself becomes its refusal. An error is returned only if the whole call must fail, for example because another
// node has to handle it.
func (s *service) forEachWanted(ctx context.Context, all []*wanted, refusals []*pb.Error, submit func(ctx context.Context, i int) error) error {
	var group errgroup.Group
	var next atomic.Int64
	for range min(s.createWorkers(ctx, all, refusals), len(all)) {
		group.Go(panics.Func(ctx, func() error {
			for i := int(next.Add(1)) - 1; i < len(all); i = int(next.Add(1)) - 1 {
				if refusals[i] != nil {
					continue
				}
				err := submit(ctx, i)
				if e, ok := errors.AsType[*errcode.Error](err); ok && !needsOtherNode(e) && ctx.Err() == nil {
					refusals[i] = refused(ctx, e)
				} else if err != nil {
					return err
				}
			}
			return nil
		}))
	}
	return group.Wait()
}

// createWorkers returns how many of the remaining transfers to create concurrently. Transfers that run sequentially
// start in creation order, so they are created one at a time to preserve the request's order.
func (s *service) createWorkers(ctx context.Context, all []*wanted, refusals []*pb.Error) int {
	seen := map[string]bool{}
	for i, w := range all {
		if refusals[i] != nil || w.Group == "" || seen[w.Group] {
			continue
		}
		seen[w.Group] = true
		if g, err := s.Sets.Group(ctx, w.Group); err == nil && (g.State.Spec.Limit == 1 || g.State.Spec.StrictOrder) {
			return 1
		}
	}
	switch {
	case s.Slots == 1:
		return 1
	case s.LocalState:
		return parallelLocalCreates
	}
	return parallelCreates
}

// needsOtherNode reports whether an error is caused by this node rather than by the transfer.
func needsOtherNode(e *errcode.Error) bool {
	_, impaired := errors.AsType[diagnosis.Error](e)
	return e.Code == errcode.ShuttingDown || e.Code == errcode.NotOwner || impaired
}

func refused(ctx context.Context, e *errcode.Error) *pb.Error {
	return translate.ErrorIn(caller.Namespace(ctx), e)
}

// allWanted validates and names all transfers. Each invalid transfer gets a refusal.
func (s *service) allWanted(ctx context.Context, asked []*pb.Transfer, brief bool) ([]*wanted, []*pb.Error, error) {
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
			errs[i] = transferField(e)
		}
	})
	refusals := make([]*pb.Error, len(asked))
	for i, e := range errs {
		if e != nil {
			if needsOtherNode(e) {
				return nil, nil, e
			}
			refusals[i] = refused(ctx, e)
			continue
		}
		all[i].brief = brief
	}
	return all, refusals, nil
}

// refuseKnown rejects downloads whose destination is or was used by another transfer.
func (s *service) refuseKnown(ctx context.Context, all []*wanted, refusals []*pb.Error) error {
	writers := map[string][]string{} // ids of transfers by destination
	query := actors.Query{Namespace: caller.Namespace(ctx), Direction: request.Download, Limit: maxPage, Brief: true}
	for i, w := range all {
		if refusals[i] != nil || w.Direction != request.Download {
			continue
		}
		key := w.Destination.Qualified()
		if _, twice := writers[key]; !twice {
			writers[key] = nil
			query.Destinations = append(query.Destinations, key)
		}
	}
	for more := len(writers) > 0; more; {
		page, err := s.Engine.List(ctx, query)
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
		if refusals[i] != nil || w.Direction != request.Download {
			continue
		}
		others := writers[w.Destination.Qualified()]
		// Ignore the transfer's own ID, since a retried call will find the transfers it created earlier.
		if other := slices.IndexFunc(others, func(id string) bool { return id != w.ID }); other >= 0 {
			refusals[i] = refused(ctx, errcode.FieldErrorf(errcode.DestBusy, "transfer.destination.url",
				"transfer %s is writing or already wrote to this destination", others[other]))
		}
	}
	return nil
}
