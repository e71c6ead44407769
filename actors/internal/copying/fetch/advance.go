package fetch

import "time"

// This file decides what a worker does after it has finished a part.

func (f *fetcher) onAdvance(m advance) {
	f.measure(m.worker)
	next, ok := f.dispatcher.Advance(m.worker.id, m.part)
	if !ok && m.more && f.awaitsResponse(m.part+1) {
		f.held = append(f.held, m)
		f.heldSince = time.Now()
		return
	}
	f.reply(m, next, ok)
}

// release resumes the workers in f.held, which are keeping their responses open in case the server rejects the
// connection for the following parts. If it did, the resumed worker takes over those parts and keeps reading. Unless
// all is set, a worker stays held until the server has answered that other connection.
func (f *fetcher) release(all bool) {
	held := f.held
	f.held = nil
	for _, m := range held {
		if !all && f.awaitsResponse(m.part+1) {
			f.held = append(f.held, m)
			continue
		}
		f.reply(m, m.part+1, f.dispatcher.Take(m.worker.id, m.part+1))
	}
}

// awaitsResponse reports whether a part is assigned to a worker that the server has not answered yet.
func (f *fetcher) awaitsResponse(part int) bool {
	w := f.workers[f.dispatcher.Holder(part)]
	return w != nil && !w.answered
}

// working returns the number of workers that have received a response. Workers that are still waiting are excluded
// because the server may yet reject them, and an established connection must not be closed to make room for them.
func (f *fetcher) working() int {
	n := 0
	for _, w := range f.workers {
		if w.answered {
			n++
		}
	}
	return n
}

// reply sends the next assignment to a worker that finished a part.
func (f *fetcher) reply(m advance, next int, ok bool) {
	tooMany := f.isSurplus(m.worker, next)
	mayWait := ok && f.isBeyondWindow(next)
	if ok && (tooMany || f.mustStopBefore(m.worker, next, mayWait)) {
		f.dispatcher.Release(m.worker.id)
		ok = false
	}
	if !ok {
		m.worker.next <- assignment{}
		return
	}
	f.shortenRun(m.worker.id)
	work := f.assign(next, f.dispatcher.Last(m.worker.id))
	work.mayWait = mayWait
	m.worker.next <- work
}

// mustStopBefore reports whether a worker must stop instead of going on to the next part. mayWait is set if that part is
// beyond the window.
func (f *fetcher) mustStopBefore(w *worker, next int, mayWait bool) bool {
	switch {
	case f.ended, f.run.finishing.Load(), w.retired.Load(), f.isOffered(next):
		return true
	}
	return mayWait && f.mustYield(next)
}

// isSurplus reports whether a worker that no reader waits for exceeds the target, or should make room for a part that a
// reader will need sooner than next.
func (f *fetcher) isSurplus(w *worker, next int) bool {
	if w.wanted.Load() >= 0 {
		return false
	}
	if f.working() > f.target() {
		return true
	}
	_, hasReadAhead := f.nextReadAhead()
	return hasReadAhead && f.working() > 1 && !f.isReadAhead(next)
}

// measure records how long a worker took to fetch its last part.
func (f *fetcher) measure(w *worker) {
	took := time.Since(w.partBegan)
	w.partBegan = time.Now()
	if w.begun {
		f.pace.Later(took)
	} else {
		f.pace.First(took)
	}
	w.begun = true
}
