package fetch

import (
	"context"
	"errors"

	"godwit/storage/backend"
)

// Follower is a source that may copy the bytes of another transfer, in the order in which that
// transfer receives them. A Follower needs only one connection.
type Follower interface {
	backend.Opener
	// Leader returns the ID of the transfer being copied, or "" if there is none.
	Leader() string
	// Has reports whether the byte at an offset can be copied now.
	Has(offset int64) bool
	// Await waits briefly for the byte at offset to become available. The transfer holds no buffers while it waits.
	// Await returns false if nothing arrives, or if data for a different offset arrives first.
	Await(ctx context.Context, offset int64) bool
}

// ErrNotAvailable is returned when reading from a [Follower] that has caught up with the transfer it copies from. More
// data may become available later.
var ErrNotAvailable = errors.New("no more data available yet")

// follows returns the source as a Follower if it is copying from another transfer, and nil otherwise.
func (f *fetcher) follows() Follower {
	if follower, ok := f.Source.(Follower); ok && follower.Leader() != "" {
		return follower
	}
	return nil
}

// takeOffered assigns to a worker the first missing parts that can currently be copied from the leading transfer.
func (f *fetcher) takeOffered(worker int) (part int, ok bool) {
	follower := f.follows()
	if follower == nil || f.needsOrder() {
		return 0, false
	}
	for n := 1; n <= f.Gen.Plan.Count(); n++ {
		if f.offers(follower, n) && f.dispatcher.TakeFrom(worker, n) {
			return n, true
		}
	}
	return 0, false
}

// isOffered reports whether a worker that copies from another transfer should switch to a different part, because that
// transfer does not have the given part yet but does have another one.
func (f *fetcher) isOffered(instead int) bool {
	follower := f.follows()
	if follower == nil || f.needsOrder() || f.offers(follower, instead) {
		return false
	}
	for n := 1; n <= f.Gen.Plan.Count(); n++ {
		if n != instead && f.offers(follower, n) {
			return true
		}
	}
	return false
}

func (f *fetcher) offers(follower Follower, part int) bool {
	offset, _ := f.Gen.Plan.Part(part)
	return !f.Gen.Ledger.Has(part) && follower.Has(offset+f.Gen.Ledger.Beginning(part).Size)
}

// awaitLeader waits until the leading transfer has received the data that this worker needs next, if the worker is
// copying from another transfer.
func (w *worker) awaitLeader() bool {
	f := w.follows()
	hasOriginResponse := w.resp != nil && w.left != 0 && !w.resp.Stored
	if f == nil || hasOriginResponse {
		return true
	}
	offset, _ := w.Gen.Plan.Part(w.part)
	return f.Await(w.run.ctx, offset+w.beginning.Size)
}
