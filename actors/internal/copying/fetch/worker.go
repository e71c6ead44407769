package fetch

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/webpage"
)

const (
	// minBeforeReopen is the number of bytes that a connection must deliver before breaking in order to be reopened
	// without reporting a failure.
	minBeforeReopen = 64 << 10
	// storeInterval is how often an incomplete part is saved, which limits how much is lost in a crash. To keep the
	// store's journal short, each save writes at least minStored bytes, and a part is saved at most maxSteps times.
	storeInterval = 500 * time.Millisecond
	minStored     = 32 << 10
	maxSteps      = 50
	// shortRest is the remaining size in bytes up to which a worker that was told to stop still finishes its part,
	// provided that less than slowStep has passed since it started or last saved the part.
	shortRest = 16 << 10
	slowStep  = 5 * time.Second
)

// errStoreDue interrupts reading a part so that the data received so far can be stored.
var errStoreDue = errors.New("read interrupted to flush buffered data")

// worker fetches a range of consecutive parts over a single connection. If the store can resume partial parts, a slow
// part is saved incrementally.
type worker struct {
	*fetcher
	id int
	assignment
	next chan assignment
	resp *backend.Response
	// left is the number of unread bytes in the open response. gained is the number of bytes read from it so far.
	left, gained int64
	// unstored is the number of bytes received since stepBegan and not yet stored.
	unstored  int64
	stepBegan time.Time
	// keptTokens is the number of tokens that this worker has taken from the semaphore for in-flight parts without
	// using them. Holding them lowers the number of parts in flight as the parts get larger.
	keptTokens int
	// extra is true if the worker was added while others were already running and has not sent its first request yet.
	// declined is true if the worker exited because that request found no free connection to the host.
	extra, declined bool
	// These fields are owned by the fetcher's loop. answered is set once the server responds to this worker, and begun
	// once the worker finishes a part. partBegan is when the worker started its current part.
	answered, begun bool
	partBegan       time.Time
	// at is the offset of the next byte. wanted is the offset of the first byte that a reader needs from this worker,
	// or negative if there is none. unflushed is the number of received bytes that are not yet readable. retired tells
	// the worker to store its bytes and exit.
	at, wanted atomic.Int64
	unflushed  int64
	retired    atomic.Bool
	// displaced is set if the worker was told to stop and a reader is waiting for it to exit. In that case, the worker
	// does not finish its current part.
	displaced atomic.Bool
	// urgent is signaled to give the worker's current bytes precedence at the rate limiter.
	urgent chan struct{}
	// handoff is nil unless the worker began with a response that may be exchanged for a shorter one.
	handoff *handoff
}

func newWorker(f *fetcher, id int, work assignment, resp *backend.Response) *worker {
	w := &worker{
		fetcher:    f,
		id:         id,
		assignment: work,
		next:       make(chan assignment, 1),
		urgent:     make(chan struct{}, 1),
		answered:   resp != nil,
		extra:      len(f.workers) > 0 && len(f.readers) == 0 && work.tail == 0,
		partBegan:  time.Now(),
	}
	w.use(resp)
	from, _ := f.Gen.Plan.Part(work.part)
	w.at.Store(max(from+work.beginning.Size, work.tail))
	w.wanted.Store(-1)
	w.handoff = f.newHandoff(work.part, resp)
	return w
}

func (w *worker) use(resp *backend.Response) {
	w.resp = resp
	w.left = 0
	w.gained = 0
	if resp != nil {
		w.left = resp.Length
	}
}

// work fetches the assigned parts until they are done or an error occurs.
func (w *worker) work() {
	end := finished{worker: w}
	defer func() { w.messages <- end }()
	defer w.handoff.abandon()
	defer w.closeAnswer()
	defer func() { end.cause = panics.Recovered(recover()) }()
	end.err = w.checkStart(w.resp)
	if end.err != nil {
		return
	}
	if w.tail > 0 {
		var more bool
		if more, end.err, end.storeErr = w.fetchTail(); !more {
			return
		}
	}
	for {
		more, err, storeErr := w.fetchPart()
		failed := err != nil || storeErr != nil
		if failed || !more {
			end.err = err
			end.storeErr = storeErr
			return
		}
	}
}

// expedite gives the worker's current bytes priority at the rate limiter.
func (w *worker) expedite() {
	select {
	case w.urgent <- struct{}{}:
	default: // already signaled
	}
}

func (w *worker) closeAnswer() {
	if w.resp != nil {
		_ = w.resp.Body.Close()
		w.use(nil)
	}
}

// fetchPart fetches one part, or the next increment of it, and reports whether there is more to do.
func (w *worker) fetchPart() (more bool, err *errcode.Error, storeErr error) {
	ctx := w.run.ctx
	if !w.awaitLeader() || (w.mayWait && !w.awaitWindow()) {
		return false, nil, nil
	}
	offset, size := w.Gen.Plan.Part(w.part)
	// The parts of a stream of unknown length get larger over time. To keep the bytes in flight bounded, the stream's
	// only worker takes tokens from the semaphore and holds them, so that fewer parts are in flight.
	for ; w.Gen.Plan.Growing && cap(w.tokens)-w.keptTokens > w.partsInFlight(size); w.keptTokens++ {
		w.tokens <- struct{}{}
	}
	select {
	case w.tokens <- struct{}{}:
	case <-ctx.Done():
		return false, nil, nil
	}
	pw, storeErr := w.openPart(ctx, offset, size)
	if storeErr != nil {
		<-w.tokens
		return false, nil, storeErr
	}
	if w.hashesInParallel() {
		w.hash.enter(offset)
		defer w.hash.leave(offset)
		w.messages <- partOpened{}
	}
	if sparse, ok := pw.(backend.SparseSink); ok && w.Gen.Metadata.Sparse {
		sparse.UseHoles()
	}
	w.unstored = 0
	w.stepBegan = time.Now()
	w.at.Store(offset + pw.Len())
	ended, err, storeErr := w.fillSafely(pw, offset, size)
	if ended {
		w.messages <- streamEnded{size: offset + pw.Len(), reported: w.resp.ReportedSize, warning: w.resp.Warning}
	}
	whole := pw.Len() == size || (ended && pw.Len() > 0)
	nothingToStore := w.buffered || w.unstored == 0
	switch {
	case storeErr != nil, !whole && nothingToStore:
		w.drop(pw)
		return false, err, storeErr
	case !whole:
		return w.commitBeginning(pw) && err == nil, err, nil
	case w.hashesInParallel() && !w.awaitHash(offset):
		w.drop(pw)
		return false, nil, nil
	}
	w.commit(pw, offset)
	if ended {
		return false, nil, nil
	}
	if w.background != nil {
		w.background.throttle(ctx, size)
	}
	w.messages <- advance{worker: w, part: w.part, more: w.resp != nil && w.left != 0}
	w.run.AwaitSource(1) // may block on another connection's response
	w.assignment = <-w.next
	w.run.AwaitSource(-1)
	if w.beginning.Size > 0 {
		w.closeAnswer() // the response would repeat stored bytes
	}
	return w.ok, nil, nil
}

func (w *worker) openPart(ctx context.Context, offset, size int64) (backend.PartSink, error) {
	up := backend.Upload(w.Gen.Upload)
	if w.beginning.Size > 0 {
		return w.Store.ContinuePart(ctx, up, w.beginning, size)
	}
	return w.Store.OpenPart(ctx, up, w.part, offset, size)
}

// drop discards bytes that must be fetched again.
func (w *worker) drop(pw backend.PartSink) {
	w.run.flight.Add(-w.unstored)
	if w.unstored > 0 {
		w.Refetched("retry", w.unstored)
	}
	pw.Discard()
	<-w.tokens
}

// fillSafely is like fill, but releases the part's memory if the source panics.
func (w *worker) fillSafely(pw backend.PartSink, offset, size int64) (ended bool, err *errcode.Error, storeErr error) {
	defer func() {
		if cause := recover(); cause != nil {
			pw.Discard()
			panic(cause)
		}
	}()
	return w.fill(pw, offset, size)
}

// fill reads until the part is complete or its bytes must be stored. ended reports that a stream of
// unknown length has ended.
func (w *worker) fill(pw backend.PartSink, offset, size int64) (ended bool, err *errcode.Error, storeErr error) {
	for pw.Len() < size {
		if w.resp == nil || w.left == 0 {
			if err := w.open(offset + pw.Len()); err != nil {
				return false, err, nil
			}
		}
		if sink, ok := pw.(backend.CloningSink); ok && w.resp.Local != nil && !w.resp.Stored {
			sink.Clone(w.resp.Local)
		}
		n, readErr := pw.ReadFrom(&meteredReader{worker: w})
		w.gained += n
		if w.left != content.UnknownSize {
			w.left -= n
		}
		switch {
		case readErr == nil && w.resp.Length == content.UnknownSize && pw.Len() < size:
			if w.Gen.Plan.Size != content.UnknownSize {
				return false, errcode.Errorf(errcode.Reset, "response ended before the end of the file"), nil
			}
			return true, nil, nil
		case readErr == nil && n == 0 && pw.Len() < size:
			return false, errcode.Errorf(errcode.Reset, "response was truncated"), nil
		case readErr == nil:
			continue
		case errors.Is(readErr, errStoreDue), errors.Is(readErr, ErrNotAvailable):
			return false, nil, nil
		case errors.Is(readErr, errHandoffDue):
			w.finishHandoff()
			continue
		case errors.Is(readErr, errFlushDue):
			if err := w.flush(pw, offset); err != nil {
				return false, nil, err
			}
			continue
		case storage.KindOf(readErr) != "":
			return false, nil, readErr
		}
		err := asError(readErr)
		again := w.Gen.Resumable && err.Code.Class() == errcode.Transient && w.gained >= minBeforeReopen
		w.closeAnswer()
		if !again || w.run.ctx.Err() != nil {
			return false, err, nil
		}
	}
	return false, nil, nil
}

// open requests the remaining assigned parts, starting at offset.
func (w *worker) open(offset int64) *errcode.Error {
	w.closeAnswer()
	if !w.Gen.Resumable {
		return errcode.Errorf(errcode.Reset, "connection lost and the source does not support resuming")
	}
	resp, err := w.openRun(offset)
	if err != nil {
		return err
	}
	w.use(resp)
	if err := w.checkStart(resp); err != nil {
		return err
	}
	w.messages <- answered{worker: w}
	return nil
}

// openRun sends the range request for [worker.open]. The first request of a newly added worker fails instead of waiting
// if no connection to the host is free. Waiting could stall the download, because the worker with the preceding parts
// keeps its connection open until this request is answered; see fetcher.held.
func (w *worker) openRun(offset int64) (resp *backend.Response, err *errcode.Error) {
	length := w.Gen.Plan.End(w.last) - offset
	if !w.extra {
		return w.openAt(w.run.ctx, offset, length)
	}
	w.extra = false
	ctx := hostgate.WithClass(w.run.ctx, hostgate.Extra)
	resp, err = w.openAt(ctx, offset, length)
	declined := hostgate.EndClass(ctx)
	w.declined = declined && err != nil
	return resp, err
}

// openAt requests length bytes of the generation's content, starting at offset.
func (f *fetcher) openAt(ctx context.Context, offset, length int64) (*backend.Response, *errcode.Error) {
	req := f.Request(offset, length)
	req.Size = f.Gen.Plan.Size
	req.Validator = f.Gen.Validator
	resp, err := f.run.Open(ctx, f.Source, req)
	if err != nil {
		return nil, asError(err)
	}
	if resp.Offset != offset {
		_ = resp.Body.Close()
		return nil, f.fullAnswerError(resp)
	}
	if resp.Length == 0 {
		_ = resp.Body.Close()
		return nil, errcode.Errorf(errcode.Range, "empty response to a request for %d bytes", length)
	}
	return resp, nil
}

// fullAnswerError returns the error for a range request that was answered with the whole file.
func (f *fetcher) fullAnswerError(resp *backend.Response) *errcode.Error {
	change := f.Gen.Validator.Change(resp.Validator)
	switch {
	case content.IsPage(resp.ContentType) && !f.page:
		return content.PageError(resp.Redacted.StatusCode)
	case resp.Validator.Empty() && resp.Size < webpage.HeadSize:
		// A short response without a validator may be an error page, so do not conclude that the file changed. Keep the
		// downloaded data until the transfer has checked the next response.
	case change == errcode.SourceChanged, resp.Size >= 0 && resp.Size != f.Gen.Plan.Size:
		return errcode.Errorf(errcode.SourceChanged, "file changed since the transfer started")
	case change != "":
		return errcode.Errorf(change, "ETag or encoding changed since the first response")
	}
	return errcode.Errorf(errcode.RangeIgnored, "server ignored the range request and sent the whole file")
}

// commit stores a complete part. It does so in the background if the store has buffered the part in
// memory and must send it.
func (w *worker) commit(pw backend.PartSink, offset int64) {
	var done committed
	if w.hash != nil {
		done.hashed, done.hashedSize = w.hash.add(offset, pw.Bytes())
	}
	size := w.unstored
	if !w.buffered {
		w.messages <- w.store(pw, done, size)
		return
	}
	pw = resendingSink{PartSink: pw, fetcher: w.fetcher}
	pw = retryingSink{PartSink: pw, cfg: &w.Config}
	done.background = true
	w.messages <- committing{}
	if w.appends != nil {
		w.commitInOrder(pw, done, size)
		return
	}
	panics.Go(w.run.ctx, func() { w.messages <- w.store(pw, done, size) })
}

// commitBeginning stores the data received so far for an incomplete part, and reports whether the worker may continue
// fetching that part.
func (w *worker) commitBeginning(pw backend.PartSink) bool {
	done := w.store(pw, committed{beginning: true}, w.unstored)
	w.beginning = done.part
	w.messages <- done
	stopping := w.run.finishing.Load() || w.retired.Load()
	return done.err == nil && !stopping
}

// store commits a part with size new bytes. A panic in the store is forwarded to the fetcher's loop.
func (w *worker) store(pw backend.PartSink, done committed, size int64) (out committed) {
	ctx := w.run.ctx
	if !w.buffered {
		ctx = context.WithoutCancel(ctx) // keep received bytes even if the run is stopped
	}
	defer func() {
		out.cause = panics.Recovered(recover())
		w.run.flight.Add(-size)
		<-w.tokens
	}()
	out = done
	if out.part, out.err = pw.Commit(ctx); out.err != nil {
		pw.Discard()
	}
	return out
}

// isDue reports whether the part's received data must be stored before reading more.
func (w *worker) isDue() bool {
	if w.buffered {
		return false
	}
	_, size := w.Gen.Plan.Part(w.part)
	enough := max(minStored, size/maxSteps)
	leaves := w.retired.Load() && (w.displaced.Load() || !w.completesSoon())
	if w.run.finishing.Load() || leaves {
		return true
	}
	return w.tail == 0 && w.unstored >= enough && time.Since(w.stepBegan) >= storeInterval
}

// completesSoon reports whether the part is almost complete. If so, stopping early may save nothing, because closing
// the response might drain the remaining bytes anyway to reuse the connection.
func (w *worker) completesSoon() bool {
	return w.tail == 0 && w.Gen.Plan.End(w.part)-w.at.Load() <= shortRest && time.Since(w.stepBegan) < slowStep
}

// meteredReader counts and rate-limits the bytes read from a response.
type meteredReader struct{ *worker }

func (r *meteredReader) Read(p []byte) (int, error) {
	switch {
	case r.isDue():
		return 0, errStoreDue
	case r.isWaitedFor():
		return 0, errFlushDue
	case r.handoff.isPending() && r.at.Load() == r.handoff.offset:
		return 0, errHandoffDue
	case r.handoff.isPending():
		p = p[:min(int64(len(p)), r.handoff.offset-r.at.Load())]
	}
	wanted := r.wanted.Load() >= 0
	r.run.AwaitSource(1)
	n, err := r.resp.Body.Read(p[:r.run.step(len(p), wanted)])
	r.run.AwaitSource(-1)
	if n > 0 {
		r.unstored += int64(n)
		r.unflushed += int64(n)
		r.at.Add(int64(n))
		r.run.ever.Add(int64(n))
		r.run.flight.Add(int64(n))
		if r.resp.Stored {
			return n, err
		}
		r.run.wire.Add(int64(n))
		r.Received(int64(n))
		err = cmp.Or(err, r.run.wait(n, wanted, r.urgent))
	}
	return n, err
}
