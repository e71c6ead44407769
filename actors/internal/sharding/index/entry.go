package index

import (
	"time"
	"unique"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Entry is a node's in-memory data about a transfer. A node may have millions of entries, and keeps nothing else
// about most ended transfers; see [Entry.Summarize]. Fields that matter after the end of a transfer are also stored.
type Entry struct {
	ID string
	// common has values that many transfers share, which are in memory only once.
	common unique.Handle[common]
	// created and finished are times in nanoseconds since 1970, 0 for none.
	created, finished int64
	// size is the size of the content in bytes, negative if it is not known.
	size int64
	// version is the hash of the record's version if the entry is a summary, and otherwise 0.
	version uint64
	// Expires is when the transfer of a summary is deleted, as the time since the start of the node. It is not stored.
	Expires time.Duration
	// Destination is the key of the destination, to which only one live transfer may write, "" for
	// none.
	Destination string
	// urls is the text that searches match, in addition to Destination.
	urls string
	// delay is nil for most transfers. It is replaced instead of modified.
	delay *delay
	// Fault is why the record is invalid, or nil.
	Fault *errcode.Error
	// Waits means that the transfer is paused until it may run. AwaitsClient means that it may run
	// only while a client follows it.
	Waits, AwaitsClient bool
	// acknowledged means that a user has acknowledged the end of the transfer.
	acknowledged bool
	// WantsSlot means that the transfer is waiting to run, and Started that it has run before.
	// NeedsCleanup means that it has ended, but something is left to remove.
	WantsSlot, Started, NeedsCleanup bool
	// HasPermit means that the transfer's group allows it to run. Joined means that the transfer is
	// known to be a member of its completion group.
	HasPermit, Joined bool
}

// delay has the times that a transfer waits for.
type delay struct{ notBefore, wakeAt time.Time }

func newDelay(notBefore, wakeAt time.Time) *delay {
	if notBefore.IsZero() && wakeAt.IsZero() {
		return nil
	}
	return &delay{notBefore, wakeAt}
}

// common has values that many transfers share.
type common struct {
	Kind
	priority   request.Priority
	listedKind request.Kind
	// host is the key of the host and login the credentials for it, for limits.
	host                   string
	login                  request.Login
	group, completionGroup string
	// takenFrom is the result of [transfer.State.TakenFrom].
	takenFrom string
	// attention is the result of [attentionOf].
	attention errcode.Code
	// labels has the labels in the format of [request.LabelText].
	labels string
	// untouched means that the transfer has made no request, and does not depend on a client
	// following it.
	untouched bool
	// sharesProbes means that the transfer shares its attempts with others while its host is away.
	sharesProbes bool
}

// EntryOf returns the entry for a transfer.
func EntryOf(s *transfer.State) Entry {
	return Entry{
		ID: s.Spec.ID,
		common: unique.Make(common{
			Kind:            kindOf(s.Spec.ID, s.Phase.Status(), s.Spec.Direction, s.Spec.CompletionGroup),
			priority:        s.Spec.Priority,
			listedKind:      s.Spec.ListedKind(),
			host:            string(s.Spec.HostKey()),
			login:           loginOf(s),
			group:           s.Spec.Group,
			completionGroup: s.Spec.CompletionGroup,
			takenFrom:       s.TakenFrom(),
			attention:       attentionOf(s),
			labels:          request.LabelText(s.Spec.Labels),
			sharesProbes:    s.SharesProbes(),
			untouched:       s.Attempts == 0 && s.Started.IsZero() && !s.Spec.WhileAttached,
		}),
		created:      nanoseconds(s.Created),
		finished:     nanoseconds(s.Finished),
		size:         s.Size(),
		Destination:  DestinationKey(s),
		urls:         searchable(&s.Spec),
		delay:        newDelay(s.NotBefore, s.WakeAt()),
		Waits:        s.Waits(),
		AwaitsClient: s.Waits() && s.Spec.WhileAttached,
		acknowledged: !s.Acknowledged.IsZero(),
		WantsSlot:    !s.Phase.Terminal() && s.Phase != transfer.PhasePaused && s.Phase != transfer.PhaseIdle,
		NeedsCleanup: s.Phase.Terminal() && !s.Dormant(),
		Joined:       s.Spec.CompletionGroup == "" || s.Attempts > 0,
	}
}

// loginOf returns no login for a transfer that has ended, so that such entries share more.
func loginOf(s *transfer.State) request.Login {
	if s.Phase.Terminal() {
		return request.Login{}
	}
	return s.Spec.Login()
}

// nanoseconds returns a time in nanoseconds since 1970, 0 for none.
func nanoseconds(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// timeOf is the inverse of nanoseconds.
func timeOf(nanoseconds int64) time.Time {
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds)
}

// Kind returns status, direction and namespace of the transfer.
func (e *Entry) Kind() Kind { return e.common.Value().Kind }

// Phase returns the phase of the transfer, as far as its status shows it.
func (e *Entry) Phase() transfer.Phase { return transfer.Phase(e.common.Value().Status) }

// Priority returns the priority of the transfer.
func (e *Entry) Priority() request.Priority { return e.common.Value().priority }

// Host returns the name of the transfer's server, to which per-host limits apply.
func (e *Entry) Host() string { return e.common.Value().host }

// SharesProbes is the result of [transfer.State.SharesProbes].
func (e *Entry) SharesProbes() bool { return e.common.Value().sharesProbes }

// Login returns the credentials of the transfer for its host.
func (e *Entry) Login() request.Login { return e.common.Value().login }

// Group is the transfer group, "" for none.
func (e *Entry) Group() string { return e.common.Value().group }

// CompletionGroup is the completion group, "" for none.
func (e *Entry) CompletionGroup() string { return e.common.Value().completionGroup }

// Created is when the transfer was created.
func (e *Entry) Created() time.Time { return timeOf(e.created) }

// Finished is when the transfer ended, zero while it has not.
func (e *Entry) Finished() time.Time { return timeOf(e.finished) }

// IsKept reports whether an ended transfer must outlast the retention period, because its program has not seen its end.
func (e *Entry) IsKept() bool {
	return !e.acknowledged && request.HasLabel(e.common.Value().labels, request.KeepLabel, "true") && time.Since(e.Finished()) < request.MaxKeep
}

// NotBefore is when a queued transfer may run, zero for immediately.
func (e *Entry) NotBefore() time.Time {
	if e.delay == nil {
		return time.Time{}
	}
	return e.delay.notBefore
}

// SetNotBefore changes [Entry.NotBefore].
func (e *Entry) SetNotBefore(t time.Time) { e.delay = newDelay(t, e.WakeAt()) }

// WakeAt is when a paused transfer has something to do, zero for never.
func (e *Entry) WakeAt() time.Time {
	if e.delay == nil {
		return time.Time{}
	}
	return e.delay.wakeAt
}

// Terminal reports whether a transfer has ended.
func (e *Entry) Terminal() bool { return e.Phase().Terminal() }

// Runs reports whether a transfer has a slot and uses it.
func (e *Entry) Runs() bool { return e.Phase() == transfer.PhaseRunning }

// JustQueued reports whether a transfer waits for its first slot, and can get it without a client
// following the transfer.
func (e *Entry) JustQueued() bool {
	return e.Phase() == transfer.PhaseQueued && e.common.Value().untouched
}

// Member returns the transfer as a member of its groups.
func (e *Entry) Member() message.Member {
	c := e.common.Value()
	return message.Member{
		ID:              e.ID,
		Phase:           transfer.Phase(c.Status),
		Priority:        c.priority,
		Created:         e.Created(),
		NotBefore:       e.NotBefore(),
		Group:           c.group,
		CompletionGroup: c.completionGroup,
		HasPermit:       e.HasPermit,
	}
}

// SetPhase changes the phase.
func (e *Entry) SetPhase(phase transfer.Phase) {
	c := e.common.Value()
	c.Status = phase.Status()
	e.common = unique.Make(c)
	e.version = 0
}

// Requeue changes a running transfer to a queued one that was started before.
func (e *Entry) Requeue() {
	switch e.Phase() {
	case transfer.PhaseRunning, transfer.PhaseVerifying:
		e.SetPhase(transfer.PhaseQueued)
		e.Started = true
	}
}

// Pause marks the transfer as paused if it would otherwise run, now or later.
func (e *Entry) Pause() {
	if e.WantsSlot {
		e.SetPhase(transfer.PhasePaused)
		e.WantsSlot = false
		e.HasPermit = false
	}
	e.delay = newDelay(e.NotBefore(), time.Time{})
	e.Waits = false
	e.AwaitsClient = false
}

// Fail marks a transfer as failed and in need of a user's attention.
func (e *Entry) Fail(why errcode.Code) {
	c := e.common.Value()
	c.Status = transfer.PhaseFailed.Status()
	c.attention = why
	e.common = unique.Make(c)
	e.version = 0
	e.WantsSlot = false
}

// FaultyEntry returns the entry for a transfer with an invalid record.
func FaultyEntry(id string, fault *errcode.Error) Entry {
	return Entry{
		ID:    id,
		size:  content.UnknownSize,
		Fault: fault,
		common: unique.Make(common{
			Kind:      kindOf(id, transfer.PhaseFailed.Status(), request.Download, ""),
			attention: fault.Code,
		}),
	}
}

// Brief returns a snapshot with the fields of the entry. Its destination is the [DestinationKey].
func (e *Entry) Brief() *record.View {
	return &record.View{State: transfer.State{
		Spec: request.Spec{
			ID:          e.ID,
			Direction:   e.Kind().Direction,
			Destination: place.EndAt(e.Destination),
			Size:        e.size,
		},
		Phase:    e.Phase(),
		Created:  e.Created(),
		Finished: e.Finished(),
	}}
}
