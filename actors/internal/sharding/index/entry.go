package index

import (
	"time"
	"unique"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/clock"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Entry is the information about a transfer that a node keeps in memory. A node may have millions of entries, and keeps
// nothing else for most finished transfers; see [Entry.Summarize]. The fields that still matter after a transfer
// finishes are also persisted.
type Entry struct {
	ID string
	// common holds interned values that many transfers share.
	common unique.Handle[common]
	// created and finished are in Unix nanoseconds, or 0 if unset.
	created, finished int64
	// size is the size of the content in bytes, negative if it is not known.
	size int64
	// version is nonzero only if the entry stands in for the record of a finished transfer. It is then a hash of that
	// record's version, which shows whether the entry is still current.
	version uint64
	// Expires is when a summarized transfer will be deleted, as an offset from the node's start time. It is not
	// persisted.
	Expires time.Duration
	// Destination is the transfer's [DestinationKey], or "" if it has none. Only one live transfer may write to a
	// destination.
	Destination string
	// urls is the text that search queries are matched against, in addition to Destination.
	urls string
	// delay holds the times until which the transfer is waiting. It is a pointer to save memory, since most transfers
	// have none. The value is never modified, only replaced.
	delay *delay
	// Fault is the reason why the record is invalid, or nil.
	Fault *errcode.Error
	// Waits is true if the transfer is paused until it is allowed to run. AwaitsClient is true if it may run only while
	// a client is watching it.
	Waits, AwaitsClient bool
	// acknowledged is true if a user acknowledged the transfer's outcome.
	acknowledged bool
	// WantsSlot is true if the transfer is waiting to run, and Started if it has run before. NeedsCleanup is true if it
	// is finished but still has data to remove.
	WantsSlot, Started, NeedsCleanup bool
	// HasPermit is true if the transfer's group allows it to run. Joined is true if the transfer is known to be a
	// member of its completion group.
	HasPermit, Joined bool
}

// delay holds the times until which a transfer is waiting.
type delay struct{ notBefore, wakeAt time.Time }

func newDelay(notBefore, wakeAt time.Time) *delay {
	if notBefore.IsZero() && wakeAt.IsZero() {
		return nil
	}
	return &delay{notBefore, wakeAt}
}

// common holds the values that many transfers share.
type common struct {
	Kind
	priority   request.Priority
	listedKind request.Kind
	// host and login identify the host and the credentials, for applying per-host limits.
	host                   string
	login                  request.Login
	group, completionGroup string
	// takenFrom is the last node that the transfer moved away from while running, or ""; see
	// [transfer.State.TakenFrom].
	takenFrom string
	// attention is the error code for which the transfer needs attention, or ""; see [attentionOf].
	attention errcode.Code
	// labels holds the transfer's labels in the format of [request.LabelText].
	labels string
	// untouched is true if the transfer has not sent any request yet and can run without a client watching it.
	untouched bool
	// sharesProbes is true if, while its host is unreachable, the transfer relies on other transfers' requests to find
	// out when the host is back.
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

// loginOf returns a transfer's credentials. For a finished transfer it returns the zero value, so that more entries can
// share the same interned values.
func loginOf(s *transfer.State) request.Login {
	if s.Phase.Terminal() {
		return request.Login{}
	}
	return s.Spec.Login()
}

// nanoseconds returns t in Unix nanoseconds, or 0 for the zero time.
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

// Kind returns the transfer's status, direction and namespace.
func (e *Entry) Kind() Kind { return e.common.Value().Kind }

// Phase returns the transfer's phase, as derived from its status.
func (e *Entry) Phase() transfer.Phase { return transfer.Phase(e.common.Value().Status) }

// Priority returns the priority of the transfer.
func (e *Entry) Priority() request.Priority { return e.common.Value().priority }

// Host returns the name of the transfer's server, to which per-host limits apply.
func (e *Entry) Host() string { return e.common.Value().host }

// SharesProbes reports whether, while its host is unreachable, the transfer relies on other transfers' requests to find
// out when the host is back; see [transfer.State.SharesProbes].
func (e *Entry) SharesProbes() bool { return e.common.Value().sharesProbes }

// Login returns the credentials that the transfer uses for its host.
func (e *Entry) Login() request.Login { return e.common.Value().login }

// Group returns the transfer group, or "" if there is none.
func (e *Entry) Group() string { return e.common.Value().group }

// CompletionGroup returns the completion group, or "" if there is none.
func (e *Entry) CompletionGroup() string { return e.common.Value().completionGroup }

// Created returns when the transfer was created.
func (e *Entry) Created() time.Time { return timeOf(e.created) }

// Finished returns when the transfer finished, or the zero time if it is unfinished.
func (e *Entry) Finished() time.Time { return timeOf(e.finished) }

// IsKept reports whether a finished transfer must be kept past the retention period because its client program has not
// acknowledged it.
func (e *Entry) IsKept() bool {
	return !e.acknowledged && request.HasLabel(e.common.Value().labels, request.KeepLabel, "true") && time.Since(e.Finished()) < request.MaxKeep
}

// EndedBefore reports whether the transfer is known to have finished before t.
func (e *Entry) EndedBefore(t time.Time) bool {
	return e.finished != 0 && e.Finished().Before(t) && !clock.WasUnset(e.Finished(), t)
}

// NotBefore returns the earliest time at which a queued transfer may run, or the zero time if it may run immediately.
func (e *Entry) NotBefore() time.Time {
	if e.delay == nil {
		return time.Time{}
	}
	return e.delay.notBefore
}

// SetNotBefore changes [Entry.NotBefore].
func (e *Entry) SetNotBefore(t time.Time) { e.delay = newDelay(t, e.WakeAt()) }

// WakeAt returns when a paused transfer must next be woken, or the zero time for never.
func (e *Entry) WakeAt() time.Time {
	if e.delay == nil {
		return time.Time{}
	}
	return e.delay.wakeAt
}

// Terminal reports whether the transfer is finished.
func (e *Entry) Terminal() bool { return e.Phase().Terminal() }

// Runs reports whether the transfer is running.
func (e *Entry) Runs() bool { return e.Phase() == transfer.PhaseRunning }

// JustQueued reports whether the transfer is waiting for its first slot and can start without a client watching it.
func (e *Entry) JustQueued() bool {
	return e.Phase() == transfer.PhaseQueued && e.common.Value().untouched
}

// Member returns the information about the transfer that its groups need.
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

// Requeue moves a running transfer back to the queued phase and marks it as previously started.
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

// Brief returns a view with only the entry's fields. Its destination is the [DestinationKey].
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
