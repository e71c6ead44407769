package fetch

import "time"

// This file decides what a worker does after it has finished a part.

func (s *fetcher) onAdvance(m advance) {
	s.measure(m.worker)
	next, ok := s.dispatcher.Advance(m.worker.id, m.part)
	if other := s.workers[s.dispatcher.Holder(m.part+1)]; !ok && m.more && other != nil && !other.answered {
		s.held = append(s.held, m)
		s.heldSince = time.Now()
		return
	}
	s.reply(m, next, ok)
}

// release resumes the workers in s.held. Unless all is set, a worker stays held while the worker
// that has the following part still waits for a response. If the server refused that other worker,
// the resumed worker reads the parts from its own open response.
func (s *fetcher) release(all bool) {
	held := s.held
	s.held = nil
	for _, m := range held {
		if other := s.workers[s.dispatcher.Holder(m.part+1)]; other != nil && !other.answered && !all {
			s.held = append(s.held, m)
			continue
		}
		s.reply(m, m.part+1, s.dispatcher.Take(m.worker.id, m.part+1))
	}
}

// working counts the workers that have a response from the server. The other workers are not
// counted because the server may still refuse them, and a working connection must not be closed to
// make room for them.
func (s *fetcher) working() int {
	n := 0
	for _, w := range s.workers {
		if w.answered {
			n++
		}
	}
	return n
}

// reply answers a worker that has finished a part.
func (s *fetcher) reply(m advance, next int, ok bool) {
	_, hasReadAhead := s.nextReadAhead()
	isRest := m.worker.wanted.Load() < 0
	tooMany := isRest && (s.working() > s.target() || (hasReadAhead && s.working() > 1 && !s.isReadAhead(next)))
	if ok && (s.ended || s.run.finishing.Load() || m.worker.retired.Load() || tooMany || s.isOffered(next)) {
		s.dispatcher.Release(m.worker.id)
		ok = false
	}
	if !ok {
		m.worker.next <- assignment{}
		return
	}
	m.worker.next <- s.assign(next, s.dispatcher.Last(m.worker.id))
}

// measure notes how long a worker took for the part that it has finished.
func (s *fetcher) measure(w *worker) {
	took := time.Since(w.partBegan)
	w.partBegan = time.Now()
	if w.begun {
		s.pace.Later(took)
	} else {
		s.pace.First(took)
	}
	w.begun = true
}
