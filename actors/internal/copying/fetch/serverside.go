package fetch

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/parts"
)

// serverSideRequests is the default number of parts that a server copies at a time.
const serverSideRequests = 8

// CopyParts copies a generation's missing parts on the server side and reports each one. At most connections parts are
// copied at a time (0 for the default). It returns the first error from copyPart.
func CopyParts(
	run *Run, gen transfer.Generation, connections int,
	copyPart func(context.Context, backend.Part) (etag string, err error), report func(transfer.Event),
) error {
	ctx, cancel := context.WithCancelCause(run.ctx)
	defer cancel(nil)
	var taken atomic.Int64
	work := func() error {
		for n := int(taken.Add(1)); n <= gen.Plan.Count() && !run.Finishing() && ctx.Err() == nil; n = int(taken.Add(1)) {
			if _, stored := gen.Ledger.Get(n); stored {
				continue
			}
			part := backend.Part{Number: n}
			part.Offset, part.Size = gen.Plan.Part(n)
			etag, err := copyPart(ctx, part)
			if err != nil {
				return err
			}
			part.ETag = etag
			report(transfer.PartStored{Part: parts.Part(part)})
		}
		return nil
	}
	var copying sync.WaitGroup
	for range cmp.Or(connections, serverSideRequests) {
		copying.Go(panics.Guard(run.ctx, func() {
			if err := work(); err != nil {
				cancel(err)
			}
		}))
	}
	copying.Wait()
	return context.Cause(ctx)
}
