package fetch

import "time"

// This file decides what a worker does after it has finished a part.

func (f *fetcher) onAdvance(m advance) {
	f.measure(m.worker)
	next, ok := f.dispatcher.Advance(m.worker.id, m.part)
	if other := f.workers[f.dispatcher.Holder(m.part+1)]; !ok && m.more && other != nil && !other.answered {
		f.held = append(f.held, m)
		f.heldSince = time.Now()
		return
	}
	f.reply(m, next, ok)
}

// release resumes the workers in f.held. Unless all is set, a worker stays held while the worker assigned to the
// following part is still waiting for a response. If the server rejected that other worker, the resumed worker reads
// the parts from its own open response.
func (f *fetcher) release(all bool) {
	held := f.held
	f.held = nil
	for _, m := range held {
		if other := f.workers[f.dispatcher.Holder(m.part+1)]; other != nil && !other.answered && !all {
			f.held = append(f.held, m)
			continue
		}
		f.reply(m, m.part+1, f.dispatcher.Take(m.worker.id, m.part+1))
	}
}

// working counts the workers that have received a response. The others are not counted because the server may still
// reject them, and a working connection must not be closed in their favor.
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
	_, hasReadAhead := f.nextReadAhead()
	isRest := m.worker.wanted.Load() < 0
	tooMany := isRest && (f.working() > f.target() || (hasReadAhead && f.working() > 1 && !f.isReadAhead(next)))
	mayWait := ok && f.isBeyondWindow(next)
	if ok && (f.ended || f.run.finishing.Load() || m.worker.retired.Load() || tooMany || f.isOffered(next) || (mayWait && f.mustYield(next))) {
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
