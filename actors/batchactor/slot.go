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

// maxConnections bounds the connections of one batch, whatever admission allows.
const maxConnections = hostlimit.BucketConnections

// slot is the slot of the node in which small files are copied, with the connections that admission
// grants.
type slot struct {
	// stop and path are nil until the files are being copied.
	stop context.CancelFunc
	path *admission.Path
	// read counts the bytes that were read, and blocked the files that wait for a connection.
	read, blocked atomic.Int64
	// outflow has the meters of the unfinished entries by index. It is nil unless local files are sent.
	outflow map[int]*outflow.Meter
	// unshared means that each file needs a session of its own, because an SFTP server is not recognized.
	unshared atomic.Bool
	// hold is that of the actor. open counts the connections of files, and used is set when a file has closed one.
	hold *atomic.Pointer[chan struct{}]
	open atomic.Int64
	used atomic.Bool

	// connections has a token for each connection that may be opened now. allowed is the connection
	// limit: those tokens plus the open connections.
	connections chan struct{}
	allowed     int
	// granted means that admission has granted the slot.
	granted bool
	// change is the latest connection limit that has not been applied yet. reducing means that a
	// goroutine waits for connections to close, to meet a lower limit.
	change   *admission.ConnectionsChanged
	reducing bool
	// excess counts the open connections above the limit. The file that closes the last one sends to reduced.
	excess  atomic.Int64
	reduced chan struct{}
	// unfinished counts the files of the attempt, and usable is how many connections admission assumes they can use.
	unfinished, usable int
}

// connectionsTaken reports that the connections above a limit are closed.
type connectionsTaken struct {
	of     *slot
	change *admission.ConnectionsChanged
}

// bytesRead returns 0 for a nil slot.
func (s *slot) bytesRead() int64 {
	if s == nil {
		return 0
	}
	return s.read.Load()
}

func (s *slot) noteUnshared() { s.unshared.Store(true) }

// connect waits until another connection may be used.
func (s *slot) connect(ctx context.Context) (release func(), err error) {
	s.blocked.Add(1)
	defer s.blocked.Add(-1)
	for {
		select {
		case <-s.connections:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		s.open.Add(1) // before the check, so that copies cannot miss a file that begins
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

// copies reports whether small files, which cannot resume, have been in flight since the last call. A file that has
// just closed its connection may still be waiting for the disk. The slot may be nil.
func (s *slot) copies() bool { return s != nil && (s.open.Load() > 0 || s.used.Swap(false)) }

// disconnect frees a connection. A lowered limit takes precedence over waiting files.
func (s *slot) disconnect() {
	left := s.excess.Add(-1) // it is set anew for each change, so it may fall below 0
	switch {
	case left == 0:
		s.reduced <- struct{}{}
	case left < 0:
		s.connections <- struct{}{}
	}
}

// host returns the host whose links the batch uses, and for which its traffic is counted.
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

// onSmallDone leaves to other jobs the connections that the last files cannot use. It reports them in steps of an eighth.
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

// releaseSlot frees the slot, or withdraws the request for one.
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
