package fetch

import (
	"context"
	"slices"
	"sync"
	"time"

	"godwit/transfer"
)

// Readers connects readers of running downloads with the fetchers that fetch them. The zero value
// is ready; it is safe for concurrent use.
type Readers struct {
	mu       sync.Mutex
	fetchers map[string]*fetcher
}

// ReadRequest is what a reader needs next.
type ReadRequest struct {
	// Reader is the name of the reader; a new request replaces its earlier one.
	Reader string
	// Offset is the first byte. Ahead is how many bytes from there on will be needed soon.
	Offset, Ahead int64
}

// Await waits until the byte at the requested offset can be read from the store, and returns the
// end of the readable bytes, or 0 if the context ended first. gen is the generation of the bytes,
// without its ledger, or nil if the transfer is not fetched here.
func (r *Readers) Await(ctx context.Context, id string, w ReadRequest) (end int64, gen *transfer.Generation) {
	s := r.fetcher(id)
	if s == nil {
		return 0, nil
	}
	found := make(chan int64, 1)
	select {
	case s.messages <- readRequested{ReadRequest: w, found: found}:
	case <-s.done:
		return 0, nil
	case <-ctx.Done():
		return 0, &s.Gen
	}
	select {
	case end = <-found:
		return end, &s.Gen
	case <-s.done:
		return 0, nil
	case <-ctx.Done():
		return 0, &s.Gen
	}
}

// Leave removes the request of a reader.
func (r *Readers) Leave(id, reader string) {
	if s := r.fetcher(id); s != nil {
		s.direct.left(reader)
		select {
		case s.messages <- readerLeft{reader}:
		case <-s.done:
		}
	}
}

func (r *Readers) fetcher(id string) *fetcher {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fetchers[id]
}

// serve makes a fetcher available to readers until the returned function is called.
func (r *Readers) serve(id string, s *fetcher) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fetchers == nil {
		r.fetchers = map[string]*fetcher{}
	}
	r.fetchers[id] = s
	return func() {
		close(s.done)
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.fetchers[id] == s {
			delete(r.fetchers, id)
		}
	}
}

const (
	// maxReaders is how many readers of a transfer get priority; further readers read only the
	// available bytes.
	maxReaders = 8
	// readerTimeout is how long a request stays valid unless it is repeated.
	readerTimeout = 10 * time.Second
	// spareConnections is how many extra connections may be opened for readers while other
	// connections are still stopping.
	spareConnections = 2
	// maxReadable is about how many bytes are returned as readable at a time.
	maxReadable = 4 << 20
)

// Messages from readers, and from the workers that readers wait for.
type (
	readRequested struct {
		ReadRequest
		found chan<- int64
	}
	readerLeft struct{ reader string }
	// bytesFlushed reports how much of a worker's part can already be read back.
	bytesFlushed struct {
		worker *worker
		span
	}
	// tailFetched reports that a worker that began in the middle of a part has reached the part's
	// end.
	tailFetched struct{ worker *worker }
)

// span is a range of bytes.
type span struct{ from, to int64 }

// reader is a reader of the running download.
type reader struct {
	ReadRequest
	// found receives the end of the readable bytes; nil if the reader does not wait.
	found chan<- int64
	asked time.Time
}

func (s *fetcher) onReadRequest(m readRequested) {
	if s.readers[m.Reader] == nil && len(s.readers) >= maxReaders {
		m.Ahead = 0
	}
	s.readers[m.Reader] = &reader{ReadRequest: m.ReadRequest, found: m.found, asked: time.Now()}
	s.serveReaders()
}

// serveReaders responds to readers whose bytes are available, and fetches the bytes for the other
// readers.
func (s *fetcher) serveReaders() {
	s.updateWanted() // workers of earlier requests are free
	for name, r := range s.readers {
		if r.found == nil {
			if time.Since(r.asked) > readerTimeout {
				delete(s.readers, name)
			}
			continue
		}
		if end := s.readable(r.Offset); end > r.Offset {
			r.found <- end
			r.found = nil
			r.asked = time.Now()
		} else if !s.isComing(r.Offset) {
			s.fetchFrom(r.Offset)
		}
	}
	s.updateWanted()
}

// readable returns the end of the bytes that can be read from offset on.
func (s *fetcher) readable(offset int64) int64 {
	end := offset
	for next := s.readableInPart(end); next > end && end-offset < maxReadable; next = s.readableInPart(end) {
		end = next
	}
	return end
}

// readableInPart is like readable, but stays within one part.
func (s *fetcher) readableInPart(at int64) int64 {
	n := s.partOf(at)
	from, size := s.Gen.Plan.Part(n)
	if s.Gen.Ledger.Has(n) {
		return from + size
	}
	end := from + s.Gen.Ledger.Beginning(n).Size
	for _, seen := range s.flushed {
		if seen.from <= at {
			end = max(end, seen.to)
		}
	}
	return end
}

// partOf returns the part that contains offset. The size of the content is known, so all parts but
// the last have the same size.
func (s *fetcher) partOf(offset int64) int { return int(offset/s.Gen.Plan.PartSize) + 1 }

// workerSpan returns the range that a worker fetches.
func (s *fetcher) workerSpan(w *worker) span {
	first, last := s.dispatcher.Run(w.id)
	from, _ := s.Gen.Plan.Part(first)
	if tail, ok := s.tails[w.id]; ok {
		return span{tail, max(s.Gen.Plan.End(last), s.Gen.Plan.End(s.partOf(tail)))}
	}
	return span{from, s.Gen.Plan.End(last)}
}

// deliversSoon reports whether a worker will deliver a byte before a new connection could.
func (s *fetcher) deliversSoon(w *worker, offset int64) bool {
	passed := time.Since(s.began).Seconds()
	if passed == 0 {
		passed = 1
	}
	rate := float64(s.run.total()-s.totalBefore) / passed / float64(max(len(s.workers), 1))
	near := int64(rate * time.Duration(s.run.latency.Load()).Seconds())
	if !w.answered {
		near /= 4 // it waits for its answer itself
	}
	r := s.workerSpan(w)
	return r.from <= offset && offset < r.to && offset-w.at.Load() <= near && !w.retired.Load()
}

func (s *fetcher) isComing(offset int64) bool {
	for _, w := range s.workers {
		if s.deliversSoon(w, offset) {
			return true
		}
	}
	return false
}

// fetchFrom starts a connection at a byte. If there are too many connections, another one is
// stopped.
func (s *fetcher) fetchFrom(offset int64) {
	if len(s.workers) >= s.maxWorkers() {
		s.stopNewest()
	}
	switch {
	case s.ended || !s.Gen.Resumable || offset >= s.Gen.Plan.Size || s.run.ctx.Err() != nil || s.run.finishing.Load() || (time.Now().Before(s.coolUntil) && len(s.workers) > 0):
		return
	case len(s.workers) >= s.maxWorkers()+s.spareWorkers():
		return
	}
	id := s.lastWorker + 1
	n := s.partOf(offset)
	from, _ := s.Gen.Plan.Part(n)
	if from+s.Gen.Ledger.Beginning(n).Size == offset && s.dispatcher.TakeFrom(id, n) {
		s.start(id, n, s.dispatcher.Last(id), nil)
		return
	}
	work := assignment{part: n, last: n, ok: true}
	if s.Gen.Ledger.Beginning(n+1).Size == 0 && s.dispatcher.TakeFrom(id, n+1) {
		work = s.assign(n+1, s.dispatcher.Last(id))
		work.part = n
	}
	work.tail = offset
	s.tails[id] = offset
	s.startWorker(id, work, nil)
}

// updateWanted tells workers which of their bytes readers are waiting for, so that those bytes are
// flushed immediately.
func (s *fetcher) updateWanted() {
	for _, w := range s.workers {
		wanted := int64(-1)
		for _, r := range s.readers {
			if s.deliversSoon(w, r.Offset) && (wanted < 0 || r.Offset < wanted) {
				wanted = r.Offset
			}
		}
		if w.wanted.Swap(wanted) < 0 && wanted >= 0 {
			w.expedite()
		}
	}
}

func (s *fetcher) onFlushed(m bytesFlushed) {
	for i, seen := range s.flushed {
		if seen.from == m.from {
			s.flushed[i].to = max(seen.to, m.to)
			s.serveReaders()
			return
		}
	}
	// Stored parts are in the ledger.
	s.flushed = append(slices.DeleteFunc(s.flushed, func(seen span) bool { return s.Gen.Ledger.Has(s.partOf(seen.from)) }), m.span)
	s.serveReaders()
}

// nextReadAhead returns a part that a reader will need soon and that another connection could
// fetch. The reader with the fewest connections comes first.
func (s *fetcher) nextReadAhead() (part int, ok bool) {
	fewest := 0
	for _, r := range s.readers {
		if r.Ahead == 0 {
			continue
		}
		first := s.partOf(r.Offset)
		last := min(s.partOf(r.Offset+r.Ahead), s.Gen.Plan.Count())
		busy := s.dispatcher.Busy(first, last)
		if 2*busy > last-first || (ok && busy >= fewest) {
			continue // it is served well, or better than another one
		}
		if n, missing := s.dispatcher.Missing(first, last); missing {
			part = n
			fewest = busy
			ok = true
		}
	}
	return part, ok
}

// isReadAhead reports whether a reader will need a part soon.
func (s *fetcher) isReadAhead(part int) bool {
	for _, r := range s.readers {
		if s.partOf(r.Offset) <= part && part <= s.partOf(r.Offset+r.Ahead) {
			return true
		}
	}
	return false
}
