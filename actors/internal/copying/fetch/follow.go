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
	// Await waits a short time for the byte at an offset to become available; the transfer holds no
	// memory during the wait. It returns false if other bytes arrived first, or if no bytes
	// arrived.
	Await(ctx context.Context, offset int64) bool
}

// ErrNotAvailable is returned by the body of a [Follower] that has no more bytes for now.
var ErrNotAvailable = errors.New("no more data available yet")

// follows returns the source if it copies from another transfer, or nil.
func (f *fetcher) follows() Follower {
	if follower, ok := f.Source.(Follower); ok && follower.Leader() != "" {
		return follower
	}
	return nil
}

// takeOffered assigns a worker the first missing parts that can currently be copied from the leader.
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

// isOffered reports whether the part numbered instead cannot be copied from the leader yet, but
// some other part can.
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

// awaitLeader waits for the leader to receive the next bytes, if the worker is copying from a leader and they are not
// available yet.
func (w *worker) awaitLeader() bool {
	f := w.follows()
	if f == nil || (w.resp != nil && w.left != 0 && !w.resp.Stored) {
		return true
	}
	offset, _ := w.Gen.Plan.Part(w.part)
	return f.Await(w.run.ctx, offset+w.beginning.Size)
}
