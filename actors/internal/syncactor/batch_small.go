package syncactor

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/entity"
	"godwit/actors/internal/places"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/syncio"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

const (
	// maxBatchConnections bounds the connections of one batch, whatever admission allows.
	maxBatchConnections = 256
	// maxProblemWait is the longest wait after an error that affects the whole run, unless the
	// server requests a longer wait. maxHostBusy limits such a request.
	maxProblemWait = 30 * time.Second
	maxHostBusy    = 5 * time.Minute
	// maxFileWait is the longest wait before single files are retried, during the default number of
	// retries. A file that always fails holds up its batch, and so the run, for all of these waits,
	// and again when the run retries its failed files.
	maxFileWait = time.Second
	// minRateBurst is the smallest number of bytes that a rate limit lets pass at once.
	minRateBurst = 4 << 10
)

// smallFiles is one attempt to copy the entries that need no transfer. It uses one slot of the
// node, and as many connections as admission grants.
type smallFiles struct {
	// stop is nil until the slot is granted.
	stop  context.CancelFunc
	began time.Time
	// connections has a token for each connection that may be opened now. allowed is the connection
	// limit: those tokens plus the open connections.
	connections chan struct{}
	allowed     int
	// change is the latest connection limit that has not been applied yet. reducing means that a
	// goroutine is taking back connections to meet a lower limit.
	change   *admission.ConnectionsChanged
	reducing bool
	// surrendered passes a freed connection to the goroutine that is taking back connections.
	surrendered chan struct{}
	// moved counts the bytes that were read, settled counts the bytes of finished entries, and done
	// counts the finished entries.
	moved         atomic.Int64
	settled, done int64
	// retrying is why files wait for another attempt, or "".
	retrying string
}

type (
	entryDone struct {
		index int
		entry syncs.Entry
	}
	// largeFound reports an entry that needs a transfer.
	largeFound entryDone
	smallEnded struct {
		stopped bool
		err     *errcode.Error
	}
	// filesRetrying reports that files wait for another attempt.
	filesRetrying struct{ reason string }
	// connectionsTaken reports that an attempt has closed the connections above a limit.
	connectionsTaken struct {
		of     *smallFiles
		change *admission.ConnectionsChanged
	}
)

func (s *smallFiles) running() bool { return s != nil && s.stop != nil }

// inFlight returns the number of bytes read for pending entries.
func (s *smallFiles) inFlight() int64 {
	if s == nil {
		return 0
	}
	return s.moved.Load() - s.settled
}

// connect waits until another connection may be used.
func (s *smallFiles) connect(ctx context.Context) (release func(), err error) {
	select {
	case <-s.connections:
		return s.disconnect, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// disconnect frees a connection. A lowered limit takes precedence over waiting files.
func (s *smallFiles) disconnect() {
	select {
	case s.surrendered <- struct{}{}:
	default:
		s.connections <- struct{}{}
	}
}

// host returns the host whose connections and links the batch uses.
func (l *batchLogic) host() string { return places.Host(l.spec.Template.Server().URL()) }

// advanceSmall requests a slot if there are small files and nothing forbids copying them.
func (l *batchLogic) advanceSmall(ctx actor.Context) {
	t := &l.spec.Template
	if l.restriction = ""; l.remaining() > int64(len(l.large)) {
		l.restriction = l.cfg.Batches.Restriction(t)
	} else if !l.small.running() {
		return
	}
	switch {
	case l.restriction != "":
		l.stopSmall(ctx)
	case l.small == nil:
		l.small = &smallFiles{connections: make(chan struct{}, maxBatchConnections), surrendered: make(chan struct{})}
		ctx.Send(l.cfg.Batches.Admission, &admission.Request{
			ID: l.At.ID, ReplyTo: ctx.Self(), Host: l.host(), Group: t.ID, Priority: t.Priority,
			Rank: request.Rank(t.Priority, record.FromTimestamp(l.body.GetCreated())), Started: l.resumed, NotBefore: l.notBefore,
		})
	}
}

// stopSmall stops the attempt, and reports whether it has ended.
func (l *batchLogic) stopSmall(ctx actor.Context) bool {
	if l.small.running() {
		l.small.stop()
		return false
	}
	l.releaseSlot(ctx)
	return true
}

// releaseSlot frees the slot, or withdraws the request for one.
func (l *batchLogic) releaseSlot(ctx actor.Context) {
	if l.small != nil {
		l.small = nil
		ctx.Send(l.cfg.Batches.Admission, &admission.ReleaseAll{ReplyTo: ctx.Self(), IDs: []string{l.At.ID}})
	}
}

func (l *batchLogic) onAdmission(ctx actor.Context, msg any) {
	s := l.small
	if s == nil {
		return // the slot was released after the message was sent
	}
	switch msg := msg.(type) {
	case *admission.Granted:
		if !s.running() {
			l.startSmall(ctx)
		}
		s.change = &admission.ConnectionsChanged{ID: msg.ID, Connections: msg.Connections}
	case *admission.ConnectionsChanged:
		s.change = msg
	case *admission.Preempt:
		l.stopSmall(ctx)
		return
	case *connectionsTaken:
		if msg.of == s {
			s.reducing = false
			ctx.Send(l.cfg.Batches.Admission, &admission.ConnectionsClosed{Change: msg.change})
		}
	}
	if s.running() && s.change != nil && !s.reducing {
		l.changeConnections(ctx, s)
	}
}

// changeConnections applies a new limit. Files that are being copied keep their connections.
func (l *batchLogic) changeConnections(ctx actor.Context, s *smallFiles) {
	change, limit := s.change, min(s.change.Connections, maxBatchConnections)
	for ; s.allowed < limit; s.allowed++ {
		s.connections <- struct{}{}
	}
	excess := s.allowed - limit
	s.change, s.allowed, s.reducing = nil, limit, true
	l.Go(ctx, func(c context.Context) any {
		for range excess {
			select {
			case <-s.surrendered:
			case <-s.connections:
			case <-c.Done():
				return nil
			}
		}
		return &connectionsTaken{s, change}
	})
}

// reportProgress reports to admission that the host responds, and how much is left.
func (l *batchLogic) reportProgress(ctx actor.Context) {
	s := l.small
	if !s.running() || s.done == 0 && s.moved.Load() == 0 {
		return
	}
	left := l.counts.Pending.Bytes
	for i := range l.large {
		left -= l.entries[i].Size()
	}
	p := &admission.Progress{ID: l.At.ID, Priority: l.spec.Template.Priority, Size: left + s.settled, Remaining: max(0, left-s.inFlight())}
	p.Connections = int(min(l.remaining()-int64(len(l.large)), maxBatchConnections))
	if s.done > 0 {
		p.Resumable, p.Left = true, time.Since(s.began)/time.Duration(s.done)*time.Duration(l.remaining()-int64(len(l.large)))
	}
	ctx.Send(l.cfg.Batches.Admission, p)
}

// mirrorOpener returns a function that goroutines call to reach the source and the destination.
func (l *batchLogic) mirrorOpener() func() (*syncio.Mirror, error) {
	spec, cfg := l.spec, l.cfg
	rules := spec.Rules(l.body.GetRun(), record.FromTimestamp(l.body.GetStarted()))
	return func() (*syncio.Mirror, error) { return cfg.openMirror(spec, rules) }
}

// fileBackoff returns the wait before small files are retried while their servers are available.
func fileBackoff(failures int, random float64) time.Duration {
	limit := maxFileWait
	if failures > request.DefaultRetries { // the user has asked to wait longer
		limit = maxProblemWait
	}
	return min(transfer.Backoff(failures, random), limit)
}

// guard returns an error while other nodes may have taken over the batch.
func (l *batchLogic) guard(ctx context.Context) error { return l.cfg.guardSync(ctx) }

// pendingSmall returns copies of the pending entries without a transfer, and their indexes.
func (l *batchLogic) pendingSmall() (entries []syncs.Entry, indexes []int) {
	for i := range l.entries {
		e := &l.entries[i]
		if e.Action != syncs.NoAction && (e.Action == syncs.Delete) == l.body.GetDeletes() && l.large[i] == nil {
			entries, indexes = append(entries, e.Clone()), append(indexes, i)
		}
	}
	return entries, indexes
}

// discarder returns a function that removes the leftovers of interrupted attempts from the
// destination.
func (l *batchLogic) discarder() func(context.Context) {
	entries, _ := l.pendingSmall()
	if !l.resumed || len(entries) == 0 || l.body.GetDeletes() {
		return func(context.Context) {}
	}
	open := l.mirrorOpener()
	return func(c context.Context) {
		c, cancel := context.WithTimeout(c, entity.AskTimeout)
		defer cancel()
		if m, err := open(); err == nil && l.guard(c) == nil {
			_ = m.Discard(c, entries) // listings ignore a temporary file that stays
		}
	}
}

// startSmall starts the attempt that has received its slot.
func (l *batchLogic) startSmall(ctx actor.Context) {
	s, report, open, deletes := l.small, l.Reporter(ctx), l.mirrorOpener(), l.body.GetDeletes()
	entries, indexes := l.pendingSmall()
	hooks := syncio.Hooks{
		Resumed: l.resumed, Guard: l.guard, Connection: s.connect, Transferred: l.pacer(s),
		Memory: l.cfg.Batches.Memory.Share(l.spec.Name),
		Done:   func(i int, e syncs.Entry) { report(&entryDone{indexes[i], e}) },
		Large:  func(i int, e syncs.Entry) { report(&largeFound{indexes[i], e}) },
		Waiting: func(path string, err *errcode.Error) {
			report(&filesRetrying{fmt.Sprintf("retrying %q: %v", path, err)})
		},
	}
	c, stop := context.WithCancel(l.Scope)
	s.stop, s.began = stop, time.Now()
	l.Go(ctx, func(context.Context) any {
		defer stop()
		m, err := open()
		switch {
		case err != nil:
		case deletes:
			err = m.Delete(c, entries, hooks)
		default:
			err = m.Apply(c, entries, hooks)
		}
		panics.Raise(err)
		if err == nil || c.Err() != nil {
			return &smallEnded{stopped: c.Err() != nil}
		}
		return &smallEnded{err: record.AsError(err)}
	})
}

// pacer returns the function that counts the bytes of an attempt and applies all rate limits.
func (l *batchLogic) pacer(s *smallFiles) func(context.Context, int) error {
	t, ns, host := &l.spec.Template, namespace.Of(l.At.ID), l.host()
	path, count := l.cfg.Batches.Links.Path(host, t), l.cfg.Batches.Meter.Received
	if t.Direction == request.Upload {
		count = l.cfg.Batches.Meter.Sent
	}
	limit := newRunLimit(t, l.cfg.Batches.Links.Now)
	return func(c context.Context, n int) error {
		count(ns, host, int64(n))
		if err := limit.wait(c, n); err != nil {
			return err
		}
		defer s.moved.Add(int64(n))
		return path.Wait(c, n)
	}
}

func (l *batchLogic) onEntryDone(msg *entryDone) {
	if s := l.small; s != nil {
		s.done++
		s.retrying = ""
		s.settled = min(s.settled+msg.entry.Size(), s.moved.Load())
	}
	l.settle(msg.index, msg.entry)
	l.noteProgress()
}

func (l *batchLogic) onFilesRetrying(msg *filesRetrying) {
	if l.small != nil {
		l.small.retrying = msg.reason
	}
}

// noteProgress clears the problem of the run.
func (l *batchLogic) noteProgress() {
	if !l.givenUp {
		l.problem, l.failures = nil, 0
	}
}

func (l *batchLogic) onSmallEnded(ctx actor.Context, msg *smallEnded) {
	l.resumed = l.resumed || msg.stopped || msg.err != nil
	if msg.err == nil && !msg.stopped && l.remaining() > int64(len(l.large)) {
		msg.err = errcode.Errorf(errcode.Internal, "the batch %s has entries that it cannot carry out", l.At.ID)
	}
	if msg.err != nil {
		l.onProblem(msg.err)
		wait := min(msg.err.RetryAfter, maxHostBusy)
		l.cfg.Batches.Meter.HostFailed(l.host(), wait)
		if wait > 0 {
			ctx.Send(l.cfg.Batches.Admission, &admission.HostBusy{Host: l.host(), Until: time.Now().Add(wait)})
		}
	}
	l.releaseSlot(ctx)
}

// onProblem decides whether to wait and retry after an error that affects the whole run. As with a
// transfer, a full or unreachable store and a missing network do not count against the retries.
func (l *batchLogic) onProblem(err *errcode.Error) {
	if l.givenUp {
		return
	}
	l.problem = err
	l.failures++
	outage := err.Code == errcode.StoreFull || err.Code == errcode.StoreUnavailable || err.Code == errcode.Offline
	l.givenUp = !outage && !errcode.Retry(err.Code.Class(), l.failures, l.spec.Template.Retries)
	l.notBefore = time.Now().Add(max(min(transfer.Backoff(l.failures, l.cfg.Random()), maxProblemWait), min(err.RetryAfter, maxHostBusy)))
}
