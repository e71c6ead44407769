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
	// Leader returns the id of the transfer that is copied from, or "" if there is none.
	Leader() string
	// Has reports whether the byte at an offset can be copied now.
	Has(offset int64) bool
	// Await waits a short time for the byte at an offset to become available; the transfer holds no
	// memory during the wait. It returns false if other bytes arrived first, or if no bytes
	// arrived.
	Await(ctx context.Context, offset int64) bool
}

// ErrNotAvailable is returned by the body of a [Follower] that has no more bytes for now.
var ErrNotAvailable = errors.New("there are no more bytes yet")

// follows returns the source if it copies from another transfer, or nil.
func (s *fetcher) follows() Follower {
	if f, ok := s.Source.(Follower); ok && f.Leader() != "" {
		return f
	}
	return nil
}

// takeOffered assigns the first missing parts that can be copied now to a worker.
func (s *fetcher) takeOffered(worker int) (part int, ok bool) {
	f := s.follows()
	if f == nil || s.needsOrder() {
		return 0, false
	}
	for n := 1; n <= s.Gen.Plan.Count(); n++ {
		if s.offers(f, n) && s.dispatcher.TakeFrom(worker, n) {
			return n, true
		}
	}
	return 0, false
}

// isOffered reports whether the part numbered instead cannot be copied from the leader yet, but
// some other part can.
func (s *fetcher) isOffered(instead int) bool {
	f := s.follows()
	if f == nil || s.needsOrder() || s.offers(f, instead) {
		return false
	}
	for n := 1; n <= s.Gen.Plan.Count(); n++ {
		if n != instead && s.offers(f, n) {
			return true
		}
	}
	return false
}

func (s *fetcher) offers(f Follower, part int) bool {
	offset, _ := s.Gen.Plan.Part(part)
	return !s.Gen.Ledger.Has(part) && f.Has(offset+s.Gen.Ledger.Beginning(part).Size)
}

// awaitLeader waits for the next bytes if they are to be copied and are not available yet.
func (w *worker) awaitLeader() bool {
	f := w.follows()
	if f == nil || (w.resp != nil && w.left != 0 && !w.resp.Stored) {
		return true
	}
	offset, _ := w.Gen.Plan.Part(w.part)
	return f.Await(w.run.ctx, offset+w.beginning.Size)
}
