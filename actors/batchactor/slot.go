package batchactor

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/scheduling/admission"
	"godwit/internal/outflow"
	"godwit/syncs/batch"
	"godwit/transfer/hostlimit"
	"godwit/transfer/request"
)

// maxConnections caps a batch's connections, even if the admission actor allows more.
const maxConnections = hostlimit.BucketConnections

// slot tracks the concurrency slot and the connections that the admission actor granted for copying small files.
type slot struct {
	// stop and path are nil until copying starts.
	stop context.CancelFunc
	path *admission.Path
	// read counts the bytes read. blocked counts the files waiting for a connection.
	read, blocked atomic.Int64
	// outflow holds a sent-bytes meter for each unfinished entry, keyed by entry index. It is nil unless local files
	// are being uploaded.
	outflow map[int]*outflow.Meter
	// unshared is set if files cannot share an SFTP session because the server software is not recognized. It is used
	// to explain to the user why the sync is slow.
	unshared atomic.Bool
	// hold points to batchActor.hold, which blocks new copies before a migration. open is the number of connections in
	// use. used is set whenever a copy releases its connection, so that recent activity can be detected.
	hold *atomic.Pointer[chan struct{}]
	open atomic.Int64
	used atomic.Bool

	// connections is a semaphore with one token per available connection. allowed is the connection limit: the
	// available tokens plus the open connections.
	connections chan struct{}
	allowed     int
	// granted is set once the admission actor grants the slot.
	granted bool
	// change is the latest connection limit that has not been applied yet. reducing is set while a goroutine is waiting
	// for enough connections to close to satisfy a lower limit.
	change   *admission.ConnectionsChanged
	reducing bool
	// excess is the number of open connections above the limit. The reduced channel is signaled when the last of them
	// is closed.
	excess  atomic.Int64
	reduced chan struct{}
	// unfinished is the number of files left in this attempt. usable is how many connections the batch last told the
	// admission actor it could use for them.
	unfinished, usable int
}

// connectionsTaken reports that all connections above a lowered limit are closed.
type connectionsTaken struct {
	of     *slot
	change *admission.ConnectionsChanged
}

// bytesRead returns the number of bytes read, or 0 if s is nil.
func (s *slot) bytesRead() int64 {
	if s == nil {
		return 0
	}
	return s.read.Load()
}

func (s *slot) noteUnshared() { s.unshared.Store(true) }

// connect blocks until a connection is available.
func (s *slot) connect(ctx context.Context) (release func(), err error) {
	s.blocked.Add(1)
	defer s.blocked.Add(-1)
	for {
		select {
		case <-s.connections:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		s.open.Add(1) // before the check, so that s.copies cannot miss this file
		hold := s.hold.Load()
		if hold == nil {
			return s.endFile, nil
		}
		s.open.Add(-1)
		s.disconnect()
		select {
		case <-*hold:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (s *slot) endFile() {
	s.used.Store(true)
	s.open.Add(-1)
	s.disconnect()
}

// copies reports whether small files are being copied, or were since the last call. Such copies cannot be resumed, so a
// migration waits for them. A copy that recently closed its connection still counts, because it may be waiting for the
// disk. s may be nil.
func (s *slot) copies() bool { return s != nil && (s.open.Load() > 0 || s.used.Swap(false)) }

// disconnect releases a connection. If the limit was lowered, the connection is retired instead of being passed to a
// waiting file.
func (s *slot) disconnect() {
	left := s.excess.Add(-1) // reset on each limit change, so it may go negative
	switch {
	case left == 0:
		s.reduced <- struct{}{}
	case left < 0:
		s.connections <- struct{}{}
	}
}

// host returns the host that determines the batch's network links and labels its traffic metrics.
func (a *batchActor) host() string { return a.state.Spec.Template.Server().Host() }

func (a *batchActor) requestSlot(ctx actor.Context, e batch.RequestSlot) {
	a.slot = &slot{connections: make(chan struct{}, maxConnections), reduced: make(chan struct{}, 1), hold: &a.hold}
	a.slot.usable = min(a.state.MaxConnections(), maxConnections)
	t := &a.state.Spec.Template
	ctx.Send(a.cfg.Admission, &admission.Request{
		ID:        a.At.ID,
		ReplyTo:   ctx.Self(),
		Host:      string(t.HostKey()),
		Login:     t.Login(),
		Group:     t.ID,
		Priority:  t.Priority,
		Rank:      request.Rank(t.Priority, a.state.Created),
		Started:   e.Started,
		NotBefore: e.NotBefore,
		Size:      e.Size,

		MaxConnections: a.slot.usable,
	})
}

// onSmallDone releases connections that the remaining files cannot use, so that other jobs can have them. It notifies
// the admission actor each time the number of usable connections drops by an eighth.
func (a *batchActor) onSmallDone(ctx actor.Context, index int) {
	s := a.slot
	if s == nil {
		return
	}
	delete(s.outflow, index)
	s.unfinished--
	if s.unfinished > 0 && s.unfinished <= s.usable*7/8 {
		s.usable = s.unfinished
		ctx.Send(a.cfg.Admission, &admission.NeedsFewer{ID: a.At.ID, MaxConnections: s.usable})
	}
}

// releaseSlot gives the batch's concurrency slot back to the admission actor, or cancels the request for one if it has
// not been granted yet.
func (a *batchActor) releaseSlot(ctx actor.Context) {
	if a.slot != nil {
		a.slot = nil
		ctx.Send(a.cfg.Admission, &admission.ReleaseAll{ReplyTo: ctx.Self(), IDs: []string{a.At.ID}})
	}
}

func (a *batchActor) reportProgress(ctx actor.Context, e batch.ReportProgress) {
	ctx.Send(a.cfg.Admission, &admission.Progress{
		ID:          a.At.ID,
		Priority:    a.state.Spec.Template.Priority,
		Size:        e.Size,
		Remaining:   e.Remaining,
		Connections: int(min(e.Files, maxConnections)),
		Resumable:   e.Estimated,
		Movable:     e.Movable,
		Unsaved:     e.Unsaved,
		Left:        e.Left,
	})
}

func (a *batchActor) reportFailure(ctx actor.Context, e batch.HostFailed) {
	a.cfg.Traffic.HostFailed(a.host(), e.Wait)
	if e.Wait > 0 {
		t := &a.state.Spec.Template
		ctx.Send(a.cfg.Admission, &admission.HostBusy{Host: string(t.HostKey()), Login: t.Login(), Status: e.Status, Until: time.Now().Add(e.Wait)})
	}
}

func (a *batchActor) onAdmission(ctx actor.Context, msg any) {
	s := a.slot
	if s == nil {
		return // the slot was released after the message was sent
	}
	switch msg := msg.(type) {
	case *admission.Granted:
		s.granted = true
		s.change = &admission.ConnectionsChanged{ID: msg.ID, Connections: msg.Connections}
		a.report(batch.SlotGranted{})
	case *admission.ConnectionsChanged:
		s.change = msg
	case *admission.Preempt:
		a.report(batch.Preempted{})
		return
	case *connectionsTaken:
		if msg.of == s {
			s.reducing = false
			ctx.Send(a.cfg.Admission, &admission.ConnectionsClosed{Change: msg.change})
		}
	}
	if s.granted && s.change != nil && !s.reducing {
		a.changeConnections(ctx, s)
	}
}

// changeConnections applies a new limit. Files that are being copied keep their connections.
func (a *batchActor) changeConnections(ctx actor.Context, s *slot) {
	change := s.change
	limit := min(change.Connections, maxConnections)
	for ; s.allowed < limit; s.allowed++ {
		s.connections <- struct{}{}
	}
	excess := s.allowed - limit
	s.allowed = limit
	s.change = nil
	s.reducing = true
	s.excess.Store(int64(excess))
	a.Go(ctx, func(c context.Context) any {
		for waiting := excess > 0; waiting; {
			select {
			case <-s.reduced:
				waiting = false
			case <-s.connections:
				s.disconnect()
			case <-c.Done():
				return nil
			}
		}
		return &connectionsTaken{s, change}
	})
}
