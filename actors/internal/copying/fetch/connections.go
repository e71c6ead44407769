package fetch

import (
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// This file decides how many connections to open and which part each one starts with.

// startFirst starts the first worker. It reuses the response that is already open if that response starts at the first
// missing byte of a part.
func (f *fetcher) startFirst() {
	if resp := f.run.Take(); resp != nil {
		f.page = content.IsPage(resp.ContentType)
		if n, ok := f.partAt(resp.Offset); ok && f.dispatcher.Take(1, n) {
			f.start(1, n, f.dispatcher.Last(1), resp)
			return
		}
		_ = resp.Body.Close()
	}
	f.startNext()
}

// partAt returns the part whose missing bytes start at offset.
func (f *fetcher) partAt(offset int64) (n int, ok bool) {
	for n = 1; ; n++ {
		at, size := f.Gen.Plan.Part(n)
		if at > offset || size == 0 {
			return 0, false
		}
		if at+f.Gen.Ledger.Beginning(n).Size == offset {
			return n, true
		}
	}
}

// start starts a worker on a range of consecutive parts. Connections opened later may take over the end of the range,
// so the first request covers only the beginning; otherwise the response would have to be aborted. If the source has
// high latency, extra requests cost more than that, and the whole range is requested at once, unless the file is small.
func (f *fetcher) start(id, first, last int, resp *backend.Response) {
	f.shortenRun(id)
	last = min(last, f.dispatcher.Last(id))
	switch {
	case f.small:
		last = first
	case f.share > 0 && last-first+1 >= 2*f.share && f.run.latency.Load() < int64(longLatency):
		last = first + f.share - 1
	}
	f.startWorker(id, f.assign(first, last), resp)
}

func (f *fetcher) startWorker(id int, work assignment, resp *backend.Response) {
	w := newWorker(f, id, work, resp)
	f.workers[id] = w
	f.lastWorker = max(f.lastWorker, id)
	panics.Go(f.run.ctx, w.work)
}

// assign returns the assignment for a range of consecutive parts. The range is truncated before the next partially
// stored part.
func (f *fetcher) assign(first, last int) assignment {
	for _, begun := range f.Gen.Ledger.Beginnings() {
		if first < begun.Number && begun.Number <= last {
			last = begun.Number - 1
		}
	}
	return assignment{part: first, last: last, beginning: backend.Part(f.Gen.Ledger.Beginning(first)), ok: true, mayWait: len(f.workers) == 0}
}

func (f *fetcher) startNext() bool {
	id := f.lastWorker + 1
	if f.hashesInParallel() {
		return f.hashAllowsWorker() && f.startInOrder(id)
	}
	if f.Window != nil && f.Gen.Resumable {
		return f.startInOrder(id)
	}
	if part, ok := f.nextReadAhead(); ok && f.dispatcher.TakeFrom(id, part) {
		f.start(id, part, f.dispatcher.Last(id), nil)
		return true
	}
	if part, ok := f.takeOffered(id); ok {
		f.start(id, part, f.dispatcher.Last(id), nil)
		return true
	}
	if f.keepsNearHash() && f.startInOrder(id) {
		return true
	}
	first, last, ok := f.dispatcher.Next(id, func(other int) int {
		return f.pace.LeastShare(time.Since(f.workers[other].partBegan))
	})
	if ok {
		f.start(id, first, last, nil)
	}
	return ok
}

// maxWorkers returns how many connections the transfer may have.
func (f *fetcher) maxWorkers() int { return f.withinShare(min(f.connectionLimit, f.tuner.Max())) }

// spareWorkers returns how many connections may be opened briefly above the usual number, so that a waiting reader is
// served while other connections are still closing. It returns 0 if that could exceed a limit on connections.
func (f *fetcher) spareWorkers() int {
	share := int(f.run.share.Load())
	smallShare := share > 0 && share < f.connectionLimit+spareConnections
	capped := f.Connections > 0 || f.tuner.Max() < f.connectionLimit
	if capped || smallShare {
		return 0
	}
	return spareConnections
}

// stopNewest tells the newest worker to store its data and stop, skipping workers that a reader is waiting on. It does
// nothing if a worker is already stopping. It returns the stopping worker, or nil if there is none.
func (f *fetcher) stopNewest() *worker {
	var newest *worker
	for _, w := range f.workers {
		isNewer := newest == nil || w.id > newest.id
		switch {
		case w.retired.Load():
			return w
		case w.wanted.Load() < 0 && isNewer:
			newest = w
		}
	}
	if newest != nil {
		newest.retired.Store(true)
		newest.expedite()
	}
	return newest
}

// target returns the desired number of connections.
func (f *fetcher) target() int { return f.withinShare(f.tuner.Target()) }

// withinShare caps n at the number of connections that the scheduler has granted to the transfer. Clients that read the
// download directly from the origin server use up some of those connections.
func (f *fetcher) withinShare(n int) int {
	f.run.Connected(len(f.workers) + 1)
	if f.follows() != nil {
		return min(n, 1)
	}
	if share := f.run.Connections(); share > 0 {
		n = min(n, max(share-f.direct.count(), 1))
	}
	return n
}

// adjust adds connections. Excess connections stop after their current part, or immediately if
// other transfers wait for them.
func (f *fetcher) adjust() {
	if share := f.withinShare(len(f.workers)); share < len(f.workers) {
		f.damper.fell(share, time.Now())
		f.stopNewest()
	}
	if len(f.tokens) == cap(f.tokens) && len(f.workers) > 0 {
		// All in-flight parts are waiting for the store, so another connection would only fill its socket buffers.
		return
	}
	if f.total >= 0 || !f.mayConnect() {
		return
	}
	for len(f.workers) < f.damper.limit(f.target(), time.Now()) && f.startNext() {
	}
	f.startHandoff()
}

// mayConnect reports whether the run continues and is not pausing after a failed connection.
func (f *fetcher) mayConnect() bool {
	if f.ended || f.run.ctx.Err() != nil || f.run.finishing.Load() {
		return false
	}
	return len(f.workers) == 0 || !time.Now().Before(f.coolUntil)
}
