package fetch

import (
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// The number of connections, and the first part of each.

// startFirst starts the first worker. The worker uses the run's open response if that response
// starts where a part's missing bytes start.
func (s *fetcher) startFirst() {
	if resp := s.run.Take(); resp != nil {
		s.page = content.IsPage(resp.ContentType)
		if n, ok := s.partAt(resp.Offset); ok && s.dispatcher.Take(1, n) {
			s.start(1, n, s.dispatcher.Last(1), resp)
			return
		}
		_ = resp.Body.Close()
	}
	s.startNext()
}

// partAt returns the part whose missing bytes start at offset.
func (s *fetcher) partAt(offset int64) (n int, ok bool) {
	for n = 1; ; n++ {
		at, size := s.Gen.Plan.Part(n)
		if at > offset || size == 0 {
			return 0, false
		}
		if at+s.Gen.Ledger.Beginning(n).Size == offset {
			return n, true
		}
	}
}

// start starts a worker on a run of parts. If connections added later may take over some of the
// parts, the first request omits those parts, so that no response is cut short. A source that is
// slow to respond gets one request for the whole run.
func (s *fetcher) start(id, first, last int, resp *backend.Response) {
	if s.share > 0 && last-first+1 >= 2*s.share && s.run.latency.Load() < int64(longLatency) {
		last = first + s.share - 1
	}
	s.startWorker(id, s.assign(first, last), resp)
}

func (s *fetcher) startWorker(id int, work assignment, resp *backend.Response) {
	w := newWorker(s, id, work, resp)
	s.workers[id] = w
	s.lastWorker = max(s.lastWorker, id)
	panics.Go(s.run.ctx, w.work)
}

// assign returns the assignment for a run of parts. It ends before the next part with stored
// bytes.
func (s *fetcher) assign(first, last int) assignment {
	for _, begun := range s.Gen.Ledger.Beginnings() {
		if first < begun.Number && begun.Number <= last {
			last = begun.Number - 1
		}
	}
	return assignment{part: first, last: last, beginning: backend.Part(s.Gen.Ledger.Beginning(first)), ok: true}
}

func (s *fetcher) startNext() bool {
	id := s.lastWorker + 1
	if part, ok := s.nextReadAhead(); ok && s.dispatcher.TakeFrom(id, part) {
		s.start(id, part, s.dispatcher.Last(id), nil)
		return true
	}
	if part, ok := s.takeOffered(id); ok {
		s.start(id, part, s.dispatcher.Last(id), nil)
		return true
	}
	first, last, ok := s.dispatcher.Next(id, func(other int) int {
		return s.pace.LeastShare(time.Since(s.workers[other].partBegan))
	})
	if ok {
		s.start(id, first, last, nil)
	}
	return ok
}

// maxWorkers returns how many connections the transfer may have.
func (s *fetcher) maxWorkers() int { return s.withinShare(min(s.connectionLimit, s.tuner.Max())) }

// spareWorkers returns how many extra workers may exist temporarily.
func (s *fetcher) spareWorkers() int {
	if share := int(s.run.share.Load()); s.Connections > 0 || s.tuner.Max() < s.connectionLimit || (share > 0 && share < s.connectionLimit+spareConnections) {
		return 0
	}
	return spareConnections
}

// stopNewest stops the newest connection that no reader waits for, once it has stored its bytes. It
// does nothing if a connection is already stopping.
func (s *fetcher) stopNewest() {
	var newest *worker
	for _, w := range s.workers {
		switch {
		case w.retired.Load():
			return
		case w.wanted.Load() < 0 && (newest == nil || w.id > newest.id):
			newest = w
		}
	}
	if newest != nil {
		newest.retired.Store(true)
		newest.expedite()
	}
}

// target returns how many connections there should be.
func (s *fetcher) target() int { return s.withinShare(s.tuner.Target()) }

// withinShare limits n to the transfer's share of connections, minus the connections that direct
// readers use.
func (s *fetcher) withinShare(n int) int {
	s.run.Connected(len(s.workers) + 1)
	if s.follows() != nil {
		return min(n, 1)
	}
	if share := s.run.Connections(); share > 0 {
		n = min(n, max(share-s.direct.count(), 1))
	}
	return n
}

// adjust adds connections. Excess connections stop after their current part, or immediately if
// other transfers wait for them.
func (s *fetcher) adjust() {
	if len(s.workers) > s.withinShare(len(s.workers)) {
		s.stopNewest()
	}
	if len(s.tokens) == cap(s.tokens) && len(s.workers) > 0 {
		// All parts in flight wait for the store: another connection would only fill its socket
		// buffers.
		return
	}
	if s.ended || s.total >= 0 || s.run.ctx.Err() != nil || s.run.finishing.Load() || (time.Now().Before(s.coolUntil) && len(s.workers) > 0) {
		return
	}
	for len(s.workers) < s.target() && s.startNext() {
	}
}
