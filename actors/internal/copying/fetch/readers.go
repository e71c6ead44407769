package fetch

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/transfer"
)

// Readers connects the readers of running downloads to their fetchers. The zero value is ready to use. Readers is safe
// for concurrent use.
type Readers struct {
	mu       sync.Mutex
	fetchers map[string]*fetcher
	// positions maps the ID of each download that uses a sliding window to its reader's offset, an *atomic.Int64.
	positions sync.Map
	// Windows counts the running downloads that use a sliding window, since they share the free disk space.
	Windows atomic.Int64
}

// ReadRequest describes the bytes that a reader needs next.
type ReadRequest struct {
	// Reader identifies the reader. A new request replaces the reader's previous one.
	Reader string
	// Offset is the first byte needed. Ahead is the read-ahead length, in bytes from Offset.
	Offset, Ahead int64
}

// Await waits until the byte at the requested offset can be read from the store. It returns the end offset of the
// readable range, or 0 if ctx is done first. gen is the content generation that the range belongs to, without its
// ledger, or nil if this node is not fetching the transfer.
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

// Leave withdraws a reader's request.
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
func (r *Readers) serve(id string, f *fetcher) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fetchers == nil {
		r.fetchers = map[string]*fetcher{}
	}
	r.fetchers[id] = f
	return func() {
		close(f.done)
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.fetchers[id] == f {
			delete(r.fetchers, id)
		}
	}
}

const (
	// maxReaders is the maximum number of readers per transfer whose requests are prioritized. Additional readers can
	// only read data that is already available.
	maxReaders = 8
	// readerTimeout is how long a reader's request remains valid unless it is repeated.
	readerTimeout = 10 * time.Second
	// spareConnections is how many extra connections may be opened for readers while other
	// connections are still stopping.
	spareConnections = 2
	// maxReadable is the approximate maximum number of bytes that are reported as readable at once.
	maxReadable = 4 << 20
)

// These messages are sent by readers and by the workers that fetch data for them.
type (
	readRequested struct {
		ReadRequest
		found chan<- int64
	}
	readerLeft struct{ reader string }
	// bytesFlushed reports how much of a part can already be read back.
	bytesFlushed struct{ span }
	// tailFetched reports that a worker that started in the middle of a part has reached the end of that part.
	tailFetched struct{ worker *worker }
)

// span is a range of bytes.
type span struct{ from, to int64 }

// reader tracks a client that is reading the download while it is in progress.
type reader struct {
	ReadRequest
	// found receives the end offset of the readable bytes. It is nil if the reader is not waiting.
	found chan<- int64
	asked time.Time
}

func (f *fetcher) onReadRequest(m readRequested) {
	if f.readers[m.Reader] == nil && len(f.readers) >= maxReaders {
		m.Ahead = 0
	}
	f.readers[m.Reader] = &reader{ReadRequest: m.ReadRequest, found: m.found, asked: time.Now()}
	f.serveReaders()
}

// serveReaders responds to readers whose data is available, and starts fetching the data that the remaining readers
// need.
func (f *fetcher) serveReaders() {
	f.updateWanted() // free the workers that served earlier requests
	for name, r := range f.readers {
		if r.found == nil {
			if time.Since(r.asked) > readerTimeout {
				delete(f.readers, name)
			}
			continue
		}
		if end := f.readable(r.Offset); end > r.Offset {
			r.found <- end
			r.found = nil
			r.asked = time.Now()
		} else if !f.isComing(r.Offset) {
			f.fetchFrom(r.Offset)
		}
	}
	f.updateWanted()
}

// readable returns the end of the contiguous readable range that starts at offset.
func (f *fetcher) readable(offset int64) int64 {
	end := offset
	for next := f.readableInPart(end); next > end && end-offset < maxReadable; next = f.readableInPart(end) {
		end = next
	}
	return end
}

// readableInPart is like readable, but stays within one part.
func (f *fetcher) readableInPart(at int64) int64 {
	n := f.partOf(at)
	from, size := f.Gen.Plan.Part(n)
	if f.Gen.Ledger.Has(n) {
		return from + size
	}
	end := from + f.Gen.Ledger.Beginning(n).Size
	for _, seen := range f.flushed {
		if seen.from <= at {
			end = max(end, seen.to)
		}
	}
	return end
}

// partOf returns the part that contains offset. The size of the content is known, so all parts but
// the last have the same size.
func (f *fetcher) partOf(offset int64) int { return int(offset/f.Gen.Plan.PartSize) + 1 }

// workerSpan returns the range that a worker fetches.
func (f *fetcher) workerSpan(w *worker) span {
	first, last := f.dispatcher.Run(w.id)
	from, _ := f.Gen.Plan.Part(first)
	if tail, ok := f.tails[w.id]; ok {
		return span{tail, max(f.Gen.Plan.End(last), f.Gen.Plan.End(f.partOf(tail)))}
	}
	return span{from, f.Gen.Plan.End(last)}
}

// deliversSoon reports whether w is close enough to offset that waiting for it is faster than opening a new connection
// there.
func (f *fetcher) deliversSoon(w *worker, offset int64) bool {
	passed := cmp.Or(time.Since(f.began).Seconds(), 1)
	rate := float64(f.run.total()-f.totalBefore) / passed / float64(max(len(f.workers), 1))
	near := int64(rate * time.Duration(f.run.latency.Load()).Seconds())
	if !w.answered {
		near /= 4 // the worker is still waiting for its own response
	}
	r := f.workerSpan(w)
	inSpan := r.from <= offset && offset < r.to
	return inSpan && offset-w.at.Load() <= near && !w.retired.Load()
}

func (f *fetcher) isComing(offset int64) bool {
	for _, w := range f.workers {
		if f.deliversSoon(w, offset) {
			return true
		}
	}
	return false
}

// fetchFrom opens a connection at offset. If there are too many connections, it stops another one.
func (f *fetcher) fetchFrom(offset int64) {
	if len(f.workers) >= f.maxWorkers() {
		if w := f.stopNewest(); w != nil {
			w.displaced.Store(true)
		}
	}
	switch {
	case !f.mayConnect(), !f.Gen.Resumable, offset >= f.Gen.Plan.Size:
		return
	case len(f.workers) >= f.maxWorkers()+f.spareWorkers():
		return
	}
	id := f.lastWorker + 1
	n := f.partOf(offset)
	from, _ := f.Gen.Plan.Part(n)
	if from+f.Gen.Ledger.Beginning(n).Size == offset && f.dispatcher.TakeFrom(id, n) {
		f.start(id, n, f.dispatcher.Last(id), nil)
		return
	}
	work := assignment{part: n, last: n, ok: true}
	if f.Gen.Ledger.Beginning(n+1).Size == 0 && f.dispatcher.TakeFrom(id, n+1) {
		work = f.assign(n+1, f.dispatcher.Last(id))
		work.part = n
	}
	work.tail = offset
	f.tails[id] = offset
	f.startWorker(id, work, nil)
}

// updateWanted tells workers which of their bytes readers are waiting for, so that those bytes are
// flushed immediately.
func (f *fetcher) updateWanted() {
	for _, w := range f.workers {
		wanted := int64(-1)
		for _, r := range f.readers {
			earlier := wanted < 0 || r.Offset < wanted
			if f.deliversSoon(w, r.Offset) && earlier {
				wanted = r.Offset
			}
		}
		if w.wanted.Swap(wanted) < 0 && wanted >= 0 {
			w.expedite()
		}
	}
}

func (f *fetcher) onFlushed(m bytesFlushed) {
	for i, seen := range f.flushed {
		if seen.from == m.from {
			f.flushed[i].to = max(seen.to, m.to)
			f.serveReaders()
			return
		}
	}
	// Record the newly readable range. Drop ranges whose parts have since been stored completely, because the ledger
	// already lists those.
	f.flushed = append(slices.DeleteFunc(f.flushed, func(seen span) bool { return f.Gen.Ledger.Has(f.partOf(seen.from)) }), m.span)
	f.serveReaders()
}

// nextReadAhead returns a part that a reader will need soon and that an additional connection could fetch. It prefers
// the reader that is served by the fewest connections.
func (f *fetcher) nextReadAhead() (part int, ok bool) {
	fewest := 0
	for _, r := range f.readers {
		if r.Ahead == 0 {
			continue
		}
		first := f.partOf(r.Offset)
		last := min(f.partOf(r.Offset+r.Ahead), f.Gen.Plan.Count())
		busy := f.dispatcher.Busy(first, last)
		if 2*busy > last-first || (ok && busy >= fewest) {
			continue // this reader has enough connections, or another has fewer
		}
		if n, missing := f.dispatcher.Missing(first, last); missing {
			part = n
			fewest = busy
			ok = true
		}
	}
	return part, ok
}

// isReadAhead reports whether a reader will need a part soon.
func (f *fetcher) isReadAhead(part int) bool {
	for _, r := range f.readers {
		if f.partOf(r.Offset) <= part && part <= f.partOf(r.Offset+r.Ahead) {
			return true
		}
	}
	return false
}
