package transfer

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file describes a transfer to a request that repeats it; see [current.Decide].

// AsEarlier describes s in relation to a later request with the same destination or ID.
func (s *State) AsEarlier(later *request.Spec) *current.Earlier {
	sameUser := !place.OtherUser(s.Spec.Source.UserKey(), later.Source.UserKey())
	byID := later.Direction == request.Upload || !later.HasDerivedID()
	e := &current.Earlier{
		Phase:       s.repeatPhase(),
		SameRequest: byID || (sameUser && request.NumberInSeries(s.Spec.ID, later.ID) > 0),
		SameSource:  sameUser && SameSource(s.Spec, later),
		Failing:     s.Err != nil,
		Asleep:      s.WakeEvent() != nil,
		Pinned:      s.isPinned(),
		Resumable:   s.Gen.Resumable,
		MustFinish:  s.mustFinish(),
		Reported:    !s.Acknowledged.IsZero(),
	}
	if e.SameSource || later.Direction == request.Upload {
		e.Opened = e.Pinned || (s.readsOneVersion() && s.hasPlan())
		e.Opening = s.IsOpening()
	}
	onServers := s.Spec.Source.Host() != "" && later.Source.Host() != ""
	if !e.SameSource && sameUser && onServers {
		moved := *later
		moved.Source.Place = place.Of(strings.Replace(later.Source.URL(), serverOf(later), serverOf(&s.Spec), 1))
		e.SamePath = SameSource(s.Spec, &moved)
	}
	// A retry would keep the old policy for an existing file, and fail again.
	foundFile := s.FailedWith(errcode.DestExists)
	if foundFile && later.Direction == request.Upload && later.HasDerivedID() && s.Spec.KeepIdentical != later.KeepIdentical {
		e.Conflict = current.OtherOptions
	}
	return e
}

// serverOf returns the scheme and host of a source.
func serverOf(spec *request.Spec) string { return spec.Source.Scheme().Prefix() + spec.Source.Host() }

// SameSource reports whether two transfers request the same file, even if its content changed in between.
func SameSource(earlier request.Spec, later *request.Spec) bool {
	earlier.BodyPin = later.BodyPin
	return place.IsRenewal(earlier.Source.URL(), later.Source.URL()) && SameRequest(&earlier, later)
}

func (s *State) repeatPhase() current.Phase {
	needsUser := slices.Contains(s.Pauses, PauseApplication) || slices.Contains(s.Pauses, PauseRecoverableError)
	switch {
	case s.Phase == PhaseCompleted:
		return current.Completed
	case s.Phase == PhaseCanceled:
		return current.Canceled
	case s.Phase == PhaseFailed:
		return current.Failed
	case s.Phase == PhaseIdle, needsUser, s.held():
		return current.Stopped
	case s.IsRunning():
		return current.Running
	}
	return current.Waiting
}

// IsRunning reports whether the transfer is shown as running.
func (s *State) IsRunning() bool { return s.Phase.Status() == string(PhaseRunning) }

// HasAllBytes reports whether the whole content is stored, although it may not be published yet.
func (s *State) HasAllBytes() bool { return s.Size() >= 0 && s.Done() == s.Size() }

// IsPublishing reports whether the transfer is about to finish, unless an error prevents that.
func (s *State) IsPublishing(now time.Time) bool {
	failing := s.IsStalled(now) && s.Err != nil
	return s.IsRunning() && s.HasAllBytes() && !failing
}

// isPinned reports whether an unfinished transfer would deliver the old content if its source were replaced. An upload
// sends the version that it was created for, and a copy keeps its local file open. A source on a server is opened anew.
func (s *State) isPinned() bool {
	if s.Spec.Direction == request.Upload {
		return !s.Spec.Source.Scheme().HasHost()
	}
	awaitsPublishing := s.held() && s.HasAllBytes()
	reads := s.IsRunning() || awaitsPublishing
	return reads && s.Spec.Source.Scheme().IsLocal() && !s.Gen.Validator.Empty()
}

// readsOneVersion reports whether a download is receiving a version of its source that can be compared with the current
// one.
func (s *State) readsOneVersion() bool {
	spec := &s.Spec
	isPlain := spec.Direction == request.Download && spec.OnlyReads() && len(spec.Mirrors) == 0
	anyVersionWillDo := spec.HasChecksum() || spec.IgnoreSize || spec.RemoveSource
	return isPlain && !anyVersionWillDo && s.Phase == PhaseRunning
}

// IsOpening reports whether such a download is still waiting for the first bytes of its response.
func (s *State) IsOpening() bool { return s.readsOneVersion() && !s.hasPlan() }

// mustFinish reports whether canceling the transfer could lose or duplicate data, or keep it from ever finishing.
func (s *State) mustFinish() bool {
	if !s.IsRunning() {
		return false
	}
	sourceMayChange := s.Spec.RemoveSource || s.Spec.IgnoreSize
	progresses := !s.Stalled && sourceMayChange
	out := &s.Spec.Outgoing
	isOneRequest := s.Session.Protocol == outgoing.ProtocolPut || s.Session.Protocol == outgoing.ProtocolPost
	idempotent := s.Spec.Method == http.MethodPut || s.Spec.Method == http.MethodDelete
	mayRepeat := idempotent || out.IdempotencyKey != "" || out.RepeatUnsafe
	mayDuplicate := isOneRequest && !mayRepeat
	return progresses || mayDuplicate
}

// WakeEvent returns the command that makes the transfer run for a repeated request, or nil if there is none. A request
// that the server may have executed is not sent again.
func (s *State) WakeEvent() Event {
	usedUpRetries := s.Phase == PhaseQueued && s.Attention() != nil && !s.GivesUpAt().IsZero()
	switch {
	case s.Phase == PhaseIdle && !s.AwaitsContent():
		return Start{}
	case s.Phase == PhasePaused && s.WaitReason == "", usedUpRetries:
		return Resume{}
	case s.Phase == PhaseFailed && !s.FailedWith(errcode.MaybeDuplicate):
		return Retry{}
	}
	return nil
}

// FailedWith reports whether the transfer failed with the given code.
func (s *State) FailedWith(code errcode.Code) bool {
	return s.Phase == PhaseFailed && s.Err.HasCode(code)
}

// MayTakeOptions reports whether an unfinished or failed transfer may adopt the options of a repeated request. A failed
// upload without stored data is better started anew.
func (s *State) MayTakeOptions() bool {
	if s.Spec.Direction != request.Upload {
		return true
	}
	if s.Phase == PhaseFailed {
		return s.Done() > 0 && !s.FailedWith(errcode.MaybeDuplicate)
	}
	return !s.IsRunning()
}

// IsObsoleteAfter reports whether the user no longer needs to know that s failed, now that next serves the same request.
func (s *State) IsObsoleteAfter(next *State) bool {
	if s.Phase != PhaseFailed || s.Spec.Direction != request.Upload {
		return s.Phase == PhaseFailed
	}
	// Two POST requests to one URL may carry different content, so one does not generally replace the other.
	modified := s.Spec.Outgoing.SourcePin.Modified
	sendsSame := s.Session.Protocol == "" && !modified.IsZero() && modified.Equal(next.Spec.Outgoing.SourcePin.Modified)
	awaited := s.Spec.CompletionGroup != "" || s.Spec.OfApplication()
	// The server may have executed the request, or a move may have renamed its source.
	leftTraces := s.FailedWith(errcode.MaybeDuplicate) || s.FailedWith(errcode.NotRemoved)
	return (s.WritesFile() || sendsSame) && !awaited && !leftTraces
}
