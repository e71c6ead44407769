package transfer

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/request"
)

// A move is a download or upload with two extra steps. Before the copy, PrepareMove checks whether the destination
// already matches the source. After the copy is recorded as delivered, RemoveSource runs in the COMPLETING phase.

// CopiedVersion returns the source version that a move copied to the destination.
func (s *State) CopiedVersion() content.Version {
	pin := s.Spec.Outgoing.SourcePin
	if pin.ETag != "" && s.Gen.Validator.Empty() {
		return content.Version{Size: pin.Size, ModTime: pin.Modified, Precision: time.Second, ETag: pin.ETag, Seen: s.Created}
	}
	return s.Gen.Validator.Version(s.Size())
}

// MayMixVersions reports whether the copy may contain data from two versions of the source because it was resumed from
// a file server. On such a server, a file that was rewritten with the same size and modification time looks unchanged.
func (s *State) MayMixVersions() bool {
	resumed := s.Gen.Found || slices.ContainsFunc(s.History, func(a Attempt) bool { return a.Offset > 0 })
	return resumed && s.Spec.Source.Scheme().ServesFiles()
}

func (m *machine) onMovePrepared(ev MovePrepared) {
	switch {
	case !m.running():
	case ev.Err == nil:
		m.beginCopy()
	case ev.Err.Code == errcode.DestExists && m.uploads():
		m.beginCopy() // the file may be this upload's own partial file
	case ev.Err.Code == errcode.StoreUnavailable:
		m.waitForStore(ev.Err)
	case ev.Err.Code == errcode.SourceChanged:
		m.retryLater(ev.Err, errcode.MaxRestarts)
	default:
		m.addAttempt(Attempt{Time: m.c.Now, URL: m.Server().Redacted(), Node: m.c.Node, Status: ev.Err.Status, Err: ev.Err})
		m.onSourceFailed(ev.Err)
	}
}

// onSourceFresh waits once for the source to become stable, without a slot. The move fails if the source changes.
func (m *machine) onSourceFresh(ev SourceFresh) {
	switch {
	case !m.running():
		return
	case m.ObservedVersion == "":
		m.ObservedVersion = ev.Version
		m.StableAt = m.c.Now.Add(ev.Wait)
	case m.ObservedVersion != ev.Version:
		m.ObservedVersion = "" // a retry waits again
		m.end(PhaseFailed, errcode.Errorf(errcode.SourceChanged, "not moved: the file is still changing; try again once it is complete"))
		return
	}
	m.Err = nil
	m.halt()
	m.queue(m.StableAt)
}

// AwaitsStableSource reports whether a move is waiting to see if its source is still changing.
func (s *State) AwaitsStableSource() bool {
	return s.Phase == PhaseQueued && !s.StableAt.IsZero() && s.NotBefore.Sub(s.StableAt).Abs() < time.Second
}

// onCopyFound accepts an existing destination file as the result.
func (m *machine) onCopyFound(ev CopyFound) {
	if !m.running() || !m.takeAsResult(ev.Validator, ev.Size) {
		return
	}
	m.Gen.Stored = ev.ETag
	m.Gen.Token = ev.Token
	m.CRC64 = ev.CRC64
	m.HasCRC64 = !ev.NoCRC64
	m.Failures = 0
	m.removeSource(RemoveSource{Existed: true, Found: true})
}

// takeAsResult records that the destination already holds the given source version, so nothing needs to be copied. If
// size differs from the declared size, it fails the transfer and returns false.
func (m *machine) takeAsResult(source content.Validator, size int64) bool {
	if err := m.checkDeclaredSize(size); err != nil {
		m.end(PhaseFailed, err)
		return false
	}
	m.addGarbage()
	m.Gen = Generation{Number: m.Gen.Number + 1, Validator: source}
	if m.uploads() {
		m.Gen.Resumable = true // the source need not be opened
		m.Spec.Outgoing.SourcePin.Size = size
	} else {
		m.Gen.Plan = parts.Plan{Size: size, PartSize: max(size, 1)}
	}
	m.SHA256 = m.Spec.SHA256
	m.Err = nil
	return true
}

// delivered is called once the result is durable. It completes the transfer or, for a move, starts removing the source.
// verified has the same meaning as in [Published].
func (m *machine) delivered(verified bool) {
	if !m.Spec.RemoveSource {
		m.end(PhaseCompleted, nil)
		return
	}
	m.Err = nil
	m.do(Halt{}) // some servers do not rename a file that is open
	m.removeSource(RemoveSource{Existed: m.Spec.Replaces(), Verified: verified})
}

func (m *machine) removeSource(e RemoveSource) {
	m.Delivered = true
	m.Phase = PhaseCompleting
	m.persist()
	m.do(e)
}

func (m *machine) onSourceRemoved(ev SourceRemoved) {
	if m.Phase != PhaseCompleting || !m.Delivered {
		return
	}
	retriedByUser := m.Err.HasCode(errcode.NotRemoved)
	switch {
	case ev.Err == nil:
		m.Gen.Warning = cmp.Or(m.Gen.Warning, ev.Warning)
		m.recordCancel(Cancel{})
		m.end(PhaseCompleted, nil)
	case ev.Outdated && retriedByUser && !m.CancelWanted:
		m.forgetDelivery()
		m.halt()
		m.queue(time.Time{})
	case ev.Outdated && ev.Err.Code == errcode.Mismatch && m.Changes < errcode.MaxRestarts && !m.CancelWanted:
		m.Changes++ // the damaged copy is gone
		m.Restarts++
		m.forgetDelivery()
		m.requeue(ev.Err)
	case ev.Outdated:
		m.forgetDelivery()
		m.end(PhaseFailed, ev.Err)
	case m.Outlasts(ev.Err) && !m.CancelWanted:
		m.awaitReturn(ev.Err)
	case ev.Err.Code.Class() != errcode.Transient:
		m.end(PhaseFailed, ev.Err)
	case m.CancelWanted || m.retriesExhausted(m.Spec.Retries):
		if m.Renames {
			m.end(PhaseFailed, ev.Err)
			return
		}
		m.end(PhaseFailed, errSourceLeft(ev.Err))
	default:
		m.Err = ev.Err
		m.do(After{Delay: max(ev.Err.RetryAfter, errcode.Backoff(m.Failures, m.c.Random)), Effect: RemoveSource{Check: true}})
	}
}

// forgetDelivery resets a move whose copy was delivered, so that it starts over.
func (m *machine) forgetDelivery() {
	if !m.Delivered {
		return
	}
	pin := m.Spec.Outgoing.SourcePin
	m.Delivered = false
	m.Renames = false
	m.HighWater = 0
	m.forgetSource()
	if !m.Spec.BetweenServers() { // the version is part of the request
		m.Spec.Outgoing.SourcePin = pin
	}
}

// sameMove reports whether b is a move with the same source, request and declared checks as a. If so, a copy that was
// made for a is good enough for b to remove its source.
func sameMove(a, b *request.Spec) bool {
	sameChecks := a.Size == b.Size && slices.Equal(a.Checksums(), b.Checksums())
	movesSameSource := b.RemoveSource && a.Source.Place == b.Source.Place
	return movesSameSource && SameRequest(a, b) && sameChecks
}

// errSourceLeft returns the error for a move that gave up removing its source after a transient error.
func errSourceLeft(cause *errcode.Error) *errcode.Error {
	e := errcode.Errorf(errcode.NotRemoved,
		"copied the file, but the source may still exist, possibly with the suffix .moving: %s", cause.Message)
	if cause.Code == errcode.StatusRetry && !errcode.HasAdvice(cause.Message) {
		e.Message += "; run the command again later, with a lower --request-rate if the server limits requests"
	}
	return e
}
