package fetch

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

const (
	// inFlight limits the bytes in parts that are not stored yet, and that a crash may therefore
	// lose.
	inFlight = 64 << 20
	// minPartsInFlight is the number of parts that may be in flight regardless of their size.
	minPartsInFlight = 2
	// maxConnections is the connection limit in automatic mode.
	maxConnections = 16
	// sampleInterval is how often the number of connections is adjusted.
	sampleInterval = 50 * time.Millisecond
	// firstSample is the delay before the connection count is first adjusted, if the first response took longer than
	// sampleInterval. It is short because new connections to such a source are also slow to start.
	firstSample = 10 * time.Millisecond
	// longLatency is the response time above which a worker requests all its parts at once. With such a slow server, it
	// is cheaper to abort a response that turns out too long than to send another request.
	longLatency = 200 * time.Millisecond
	// maxHold is how long a worker waits for the server to respond to another worker.
	maxHold = 2 * time.Second
	// retryDelay is how long to wait before adding a connection after one fails.
	retryDelay = time.Second
)

// Config is the configuration of a fetcher.
type Config struct {
	// Gen is a copy of the content generation to fetch. Its ledger lists the parts that are already stored.
	Gen transfer.Generation
	// Request builds the request for length bytes starting at offset. The fetcher adds the validator.
	Request func(offset, length int64) backend.Request
	Source  backend.Opener
	Store   backend.PartWriter
	// Connections is the maximum number of connections, or 0 to choose automatically.
	Connections int
	// MayOpenOnce is set if the server might serve the file only once. In that case, each response is kept open until
	// the server accepts the next request.
	MayOpenOnce bool
	// MayExpire is set if the server might reject later requests while it keeps sending on open connections. Each
	// connection then requests as much as it can, even if that delays hashing.
	MayExpire bool
	// PartRetries and PartRetryFor set how many times and for how long storing a buffered part is retried from memory.
	// They are set if the source cannot deliver the part again on a later attempt.
	PartRetries  int
	PartRetryFor time.Duration
	// Hash enables computing digests as the bytes arrive. That takes a single connection, unless ManyRequests allows a
	// request for each part.
	Hash, ManyRequests bool
	// Digests lists the hash algorithms to compute. Unless Hash or Window is set, the stored bytes are read back and hashed
	// in the background.
	Digests []string
	// Report is called with each event. Events for the same part are reported in order. It must not block for long.
	Report func(transfer.Event)
	// StoreFailed converts a store error to an event.
	StoreFailed func(error) transfer.Event
	// Received is called with the number of bytes received. Refetched is called with the number of bytes that have to
	// be downloaded again, and with the reason, either "retry" or "seek".
	Received  func(n int64)
	Refetched func(reason string, n int64)
	// Readers, if not nil, lets clients read the download while it is in progress; the fetcher registers there under
	// ID. Data that a reader is waiting for is fetched first. Serving is called once the fetcher is registered.
	Readers *Readers
	ID      string
	Serving func()
	// Window, if not nil, restricts the download to a sliding byte range. Parts beyond it are not started until it
	// advances.
	Window *Window
}

// fetcher fetches all missing parts of one generation. Its loop owns the dispatcher, the tuner and
// the set of workers; workers communicate with it by messages.
type fetcher struct {
	Config
	run        *Run
	dispatcher *parts.Dispatcher
	tuner      *parts.Tuner
	damper     damper
	pace       parts.Pace
	tokens     chan struct{} // one for each part in flight
	messages   chan message
	workers    map[int]*worker
	lastWorker int
	// connectionLimit is the maximum number of connections. If it is 1, there is no need to measure
	// whether more connections help.
	connectionLimit int
	// share is how many parts each connection would fetch if the work were split evenly among the maximum number of
	// connections.
	share int
	// small is set if each connection starts by requesting a single part; see handoff.go.
	small bool
	// commits is the number of parts being stored in the background.
	commits int
	// uploads decides which of them are sent again.
	uploads uploadPace
	// ended is set when no more parts should be started, because of an error or because all parts are fetched.
	ended bool
	// held lists the workers that have finished their assigned parts but whose open response also covers the parts that
	// follow. Each one waits until the worker assigned to those parts has received a response.
	held      []advance
	heldSince time.Time
	// inOrder is true as long as the parts are known to arrive in file order: only the first connection has received a
	// response, and the last part was not already stored when the fetcher started.
	inOrder bool
	// page is true if the file being downloaded is itself a web page. Otherwise, a later response that contains a web
	// page is treated as an error.
	page bool
	// firstBytes holds the first bytes of the content, or nil if they are not known.
	firstBytes atomic.Pointer[[]byte]
	// total is the final size of a stream of unknown length, and reported is the size that the server reported. warning
	// is set if the stream may be incomplete.
	total, reported int64
	warning         *errcode.Error
	coolUntil       time.Time
	// hash hashes parts from memory, and background reads them back from the store. At most one of them is set.
	hash       *hashQueue
	background *backgroundHasher
	// bestLatency is the shortest response time that hashSpan has seen.
	bestLatency time.Duration
	// buffered is true if the store accepts only complete parts.
	buffered bool
	// appends orders the commits if the store accepts parts only in order, and is nil otherwise.
	appends *appendQueue
	// readers holds the current readers, keyed by name. tails holds the starting offset of each worker that began in
	// the middle of a part. flushed lists the ranges that are already readable even though their parts are not stored
	// yet. See readers.go.
	readers map[string]*reader
	tails   map[int]int64
	flushed []span
	// direct tracks the readers that read directly from the origin server.
	direct directReaders
	// began is when the fetcher started, and totalBefore is the number of bytes received before
	// then.
	began       time.Time
	totalBefore int64
	done        chan struct{}
}

// These messages are sent by workers to the fetcher's main loop.
type (
	message any
	// advance is a worker's request for its next part. more is true if the worker's open response extends beyond the
	// current part.
	advance struct {
		worker *worker
		part   int
		more   bool
	}
	// answered reports that the server has responded to a worker.
	answered struct{ worker *worker }
	// partOpened wakes the loop, which may start another worker once a part has its buffer; see hashQueue.
	partOpened struct{}
	// committing reports the start of a commit in the background.
	committing struct{}
	// committed is the result of a commit.
	committed struct {
		part backend.Part
		// beginning is true if only a prefix of the part was committed.
		beginning  bool
		hashed     []byte
		hashedSize int64
		err        error
		background bool
		cause      *panics.Error
	}
	// finished reports that a worker exited, with any source or store error.
	finished struct {
		worker   *worker
		err      *errcode.Error
		storeErr error
		cause    *panics.Error
	}
	// streamEnded reports the final size of a stream of unknown length.
	streamEnded struct {
		size, reported int64
		warning        *errcode.Error
	}
	// changed reports that the content at the origin has changed.
	changed struct{ err *errcode.Error }
	// panicked forwards a panic from another goroutine.
	panicked struct{ cause *panics.Error }
)

// assignment describes the parts that a worker must fetch. It is the reply to an advance message.
type assignment struct {
	// part and last are the first and last part numbers. The whole range may be fetched with a single request.
	part, last int
	// tail, if not 0, is the content offset at which to start fetching, in the middle of the first part.
	tail int64
	// beginning is the prefix of the first part that is already stored.
	beginning backend.Part
	ok        bool
	// mayWait is true if the part may be beyond the sliding window, in which case the worker waits for the window to
	// reach it. Otherwise the part is fetched even if the window has shrunk since it was assigned.
	mayWait bool
}

// Fetch downloads the missing parts, starting with the response saved by [Run.Keep]. It returns when all parts are
// stored, when it has reported a failure and all workers have exited, or when the run is stopped.
func Fetch(run *Run, cfg Config) {
	if run.opensOnce() {
		cfg.Connections = 1
	}
	f := &fetcher{
		Config:      cfg,
		run:         run,
		messages:    make(chan message),
		workers:     map[int]*worker{},
		total:       content.UnknownSize,
		buffered:    cfg.Store.Limits().Buffered,
		readers:     map[string]*reader{},
		tails:       map[int]int64{},
		began:       time.Now(),
		totalBefore: run.total(),
		done:        make(chan struct{}),
	}
	f.Gen.Ledger = cfg.Gen.Ledger.Clone()
	held := f.partsInFlight(cfg.Gen.Plan.PartSize)
	f.tokens = make(chan struct{}, held)
	most := maxConnections
	if cfg.Connections > 0 {
		most = cfg.Connections
	}
	if cfg.Store.Limits().InOrder {
		f.appends = newAppendQueue()
	}
	switch {
	case cfg.Hash:
		f.hash = newHashQueue(NewHasher(cfg.Digests, &cfg.Gen))
	case len(cfg.Digests) > 0 && cfg.Window == nil && cfg.Gen.Plan.Count() != 1:
		defer f.startHashing()()
	}
	if f.appends != nil || !cfg.Gen.Resumable || (cfg.Hash && !f.mayHashInParallel()) {
		most = 1
	}
	f.inOrder = !f.Gen.Ledger.Has(f.Gen.Plan.Count())
	f.connectionLimit = min(most, held)
	f.tuner = parts.NewTuner(f.connectionLimit)
	f.dispatcher = parts.NewDispatcher(cfg.Gen.Plan, &f.Gen.Ledger)
	f.share = f.dispatcher.Outstanding() / f.connectionLimit
	f.small = f.isSmallAndDistant()
	f.readStart(run.ctx)
	defer f.direct.end()
	if f.Readers != nil {
		defer f.Readers.serve(f.ID, f)()
		f.Serving()
	}
	f.loop()
}

// partsInFlight returns how many parts of the given size may be in flight at once.
func (f *fetcher) partsInFlight(size int64) int {
	return max(int(inFlight/max(size, 1)), minPartsInFlight, f.Connections)
}

func (f *fetcher) loop() {
	defer func() {
		if cause := recover(); cause != nil {
			f.drain()
			panic(cause)
		}
	}()
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	oneConnection := f.connectionLimit == 1 || f.dispatcher.Outstanding() <= 1
	switch {
	case oneConnection && f.Readers == nil:
		ticker.Stop()
	case f.run.latency.Load() > int64(sampleInterval):
		ticker.Reset(firstSample)
	}
	f.startFirst()
	f.run.Connected(len(f.workers))
	f.run.Sample()
	last := time.Now()
	seen := f.run.total()
	for len(f.workers) > 0 || f.commits > 0 {
		select {
		case m := <-f.messages:
			f.handle(m)
		case now := <-ticker.C:
			ticker.Reset(sampleInterval)
			total := f.run.total()
			damped := f.damper.limit(f.connectionLimit, now) < f.connectionLimit
			if recent := f.run.Sample(); !recent.isLimited() && !damped { // a throttled rate does not measure the source
				f.tuner.Sample(now.Sub(last), total-seen)
			}
			last = now
			seen = total
			if len(f.held) > 0 && !f.MayOpenOnce && now.Sub(f.heldSince) > maxHold {
				f.release(true)
			}
			f.serveReaders()
		}
		f.adjust()
		f.run.Connected(len(f.workers))
	}
	if f.total >= 0 && !f.ended {
		f.Report(transfer.Ended{Size: f.total, ReportedSize: f.reported, Warning: f.warning})
	}
}

func (f *fetcher) handle(m message) {
	switch m := m.(type) {
	case advance:
		f.onAdvance(m)
	case answered:
		m.worker.answered = true
		f.inOrder = f.inOrder && m.worker.id == 1
		f.release(false)
	case committing:
		f.commits++
	case committed:
		f.onCommitted(m)
	case finished:
		f.onFinished(m)
	case streamEnded:
		f.total = m.size
		f.reported = m.reported
		f.warning = m.warning
	case readRequested:
		f.onReadRequest(m)
	case readerLeft:
		delete(f.readers, m.reader)
		f.updateWanted()
	case bytesFlushed:
		f.onFlushed(m)
	case changed:
		f.fail(transfer.FetchFailed{Err: m.err})
	case panicked:
		panic(m.cause)
	case tailFetched:
		delete(f.tails, m.worker.id)
	}
}

func (f *fetcher) onCommitted(m committed) {
	if m.background {
		f.commits--
	}
	if m.cause != nil {
		panic(m.cause)
	}
	switch {
	case f.run.ctx.Err() != nil:
	case m.err != nil:
		f.fail(f.StoreFailed(m.err))
	case m.beginning:
		f.Gen.Ledger.AddBeginning(parts.Part(m.part))
		f.Report(transfer.PartGrown{Part: parts.Part(m.part)})
	default:
		f.Gen.Ledger.Add(parts.Part(m.part))
		if f.background != nil {
			progress := f.background.progress.Load()
			m.hashed = progress.state
			m.hashedSize = progress.size
			f.background.follow(&f.Gen)
		}
		f.Report(transfer.PartStored{
			Part:        parts.Part(m.part),
			Hashed:      m.hashed,
			HashedBytes: m.hashedSize,
			InOrder:     f.inOrder,
		})
	}
}

// fail ends the fetch and reports ev. Only the first call has any effect.
func (f *fetcher) fail(ev transfer.Event) {
	if !f.ended {
		f.ended = true
		f.Report(ev)
	}
}

func (f *fetcher) onFinished(m finished) {
	delete(f.workers, m.worker.id)
	delete(f.tails, m.worker.id)
	f.dispatcher.Release(m.worker.id)
	if m.cause != nil {
		panic(m.cause)
	}
	defer f.serveReaders()
	defer f.release(false)
	switch {
	case f.run.ctx.Err() != nil || f.ended:
	case m.storeErr != nil:
		f.fail(f.StoreFailed(m.storeErr))
	case m.worker.declined:
		f.coolUntil = time.Now().Add(retryDelay)
	case m.err != nil && !concernsContent(m.err) && len(f.workers) > 0:
		// An origin that rejects an additional connection still serves the existing ones, and stopping them would waste
		// their parts.
		f.tuner.Complain(len(f.workers))
		if m.err.Code.Class() != errcode.Transient {
			f.tuner.Limit(len(f.workers))
		}
		f.coolUntil = time.Now().Add(max(retryDelay, m.err.RetryAfter))
		f.Report(transfer.FetchFailed{Err: m.err, Active: len(f.workers)})
	case m.err != nil:
		f.fail(transfer.FetchFailed{Err: m.err})
	}
}

// asError converts a source error to an *errcode.Error.
func asError(err error) *errcode.Error {
	panics.Raise(err) // a panic is not a lost connection
	if te, ok := errors.AsType[*errcode.Error](err); ok {
		return te
	}
	return &errcode.Error{Code: errcode.Reset, Message: "connection lost", Err: err}
}

// concernsContent reports whether an error on one connection invalidates the data from all connections.
func concernsContent(err *errcode.Error) bool {
	return slices.Contains([]errcode.Code{errcode.SourceChanged, errcode.WrongSize, errcode.Mismatch}, err.Code)
}

// drain stops a fetcher after a panic and drains its messages, so that no worker blocks on the loop.
func (f *fetcher) drain() {
	f.run.Stop()
	for _, m := range f.held {
		m.worker.next <- assignment{}
	}
	for len(f.workers) > 0 || f.commits > 0 {
		switch m := (<-f.messages).(type) {
		case advance:
			m.worker.next <- assignment{}
		case committing:
			f.commits++
		case committed:
			if m.background {
				f.commits--
			}
		case finished:
			delete(f.workers, m.worker.id)
		}
	}
}
