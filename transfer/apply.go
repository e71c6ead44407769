package transfer

import (
	"slices"
	"strconv"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/parts"
	"godwit/transfer/place"
)

const (
	// maxRefetch is the maximum number of bytes that may have to be downloaded again after a crash. Smaller files are cheap
	// to download again, so their state is saved less often.
	maxRefetch = 64 << 20
	// minStoreRetries is the minimum number of retries allowed when the destination store loses uploaded data.
	minStoreRetries = 25
	// maxStoreOutages is the number of retries while the destination is full or unavailable. At two attempts per minute (see
	// maxStoreBackoff), this is about one day.
	maxStoreOutages = 3000
)

// Apply is the transfer's state transition function. It returns the new state and the effects to execute, in
// order. The caller must not use s afterwards.
//
// A command that is invalid in the current phase fails with state.conflict and changes nothing. Stale results
// are ignored.
func Apply(s State, ev Event, c Context) (State, []Effect, *errcode.Error) {
	effects, err := s.Apply(ev, c)
	return s, effects, err
}

// Apply is like the function [Apply] but updates s in place to avoid copying it.
func (s *State) Apply(ev Event, c Context) ([]Effect, *errcode.Error) {
	m := &machine{State: s, c: c}
	m.OnWire += c.OnWire
	m.AttemptBytes += c.OnWire
	m.skipSleep()
	before := m.setbacks()
	err := m.handleAndTrackCrashes(ev)
	if err == nil {
		m.noteStall(ev, before)
		m.deleteWhenClean()
	}
	if err == nil && len(m.effects) > 0 {
		m.Updated = c.Now
	}
	return m.effects, err
}

type machine struct {
	*State
	c       Context
	effects []Effect
}

func (m *machine) handle(ev Event) *errcode.Error {
	switch ev := ev.(type) {
	case Start, Supply, Pause, Resume, Cancel, Retry, Acknowledge, Purge, Update, Replace, Named:
		return m.handleCommand(ev)
	case Recovered:
		m.onRecovered(ev)
	case Granted:
		m.onGranted()
	case Revoked:
		m.onRevoked(ev)
	case DestinationExists:
		m.onDestinationExists()
	case KeptExamined:
		m.onKeptExamined(ev)
	case ResultFound:
		m.onResultFound(ev)
	case DestinationFree:
		m.onDestinationFree()
	case Opened:
		m.onOpened(ev)
	case BodyLost:
		m.onBodyLost(ev)
	case OpenFailed:
		m.onOpenFailed(ev)
	case SourceChecked:
		m.onSourceChecked(ev)
	case Claimed:
		m.onClaimed(ev)
	case Begun:
		m.onBegun(ev)
	case PartsFound:
		m.onPartsFound(ev)
	case PartStored:
		m.onPartStored(ev)
	case PartGrown:
		m.onPartGrown(ev)
	case Consumed:
		m.onConsumed(ev)
	case Lingered:
		m.onLingered()
	case Overran:
		m.onOverran(ev)
	case Copied:
		m.Gen.Copied = true
	case Ended:
		m.onEnded(ev)
	case FetchFailed:
		m.onFetchFailed(ev)
	case Digested:
		m.onDigested(ev)
	case Published:
		m.onPublished(ev)
	case StoreFailed:
		m.onStoreFailed(ev)
	case Announced:
		m.onAnnounced()
	case Removed:
		m.onRemoved(ev)
	case RemoveFailed:
		m.onRemoveFailed(ev)
	default:
		m.handlePaused(ev)
		m.handleSending(ev)
	}
	return nil
}

// handleCommand is a separate function because some commands are large and would increase the stack size for every event.
func (m *machine) handleCommand(ev Event) *errcode.Error {
	switch ev := ev.(type) {
	case Start:
		return m.onStart()
	case Supply:
		return m.onSupply(ev)
	case Pause:
		return m.onPause(ev)
	case Resume:
		return m.onResume()
	case Cancel:
		if ev.IfStalled {
			return m.onDisplaced(ev)
		}
		return m.onCancel(ev)
	case Retry:
		return m.onRetry(ev)
	case Acknowledge:
		return m.onAcknowledge()
	case Purge:
		return m.onPurge(ev)
	case Update:
		return m.onUpdate(ev)
	case Replace:
		return m.onReplace(ev.Spec, ev.Nonce)
	case Named:
		return m.onNamed(ev)
	}
	return nil
}

func (m *machine) handlePaused(ev Event) {
	switch ev := ev.(type) {
	case Woken:
		m.onWoken()
	case Resolved:
		m.onResolved(ev)
	case MustWait:
		m.onMustWait(ev)
	case MayRun:
		m.onMayRun()
	case HostAway:
		m.onHostAway(ev)
	case Flowing:
		m.Overdue = false
	case Renew:
		m.onRenew(ev)
	case Repeated:
		m.onRepeated()
	case Yielded:
		m.onYielded(ev)
	}
}

func (m *machine) handleSending(ev Event) {
	switch ev := ev.(type) {
	case MovePrepared:
		m.onMovePrepared(ev)
	case SourceFresh:
		m.onSourceFresh(ev)
	case CopyFound:
		m.onCopyFound(ev)
	case RenamePlanned:
		m.onRenamePlanned(ev)
	case NotRenamed:
		m.onNotRenamed(ev)
	case SourceRemoved:
		m.onSourceRemoved(ev)
	case CopyFailed:
		m.onCopyFailed(ev)
	case SourceSpooled:
		m.onSourceSpooled(ev)
	case Probed:
		m.onProbed(ev)
	case SessionOpened:
		m.onSessionOpened(ev)
	case SessionFound:
		m.onSessionFound(ev)
	case Confirmed:
		m.onConfirmed(ev)
	case PartSent:
		m.onPartSent(ev)
	case Answered:
		m.onAnswered(ev)
	case SendFailed:
		m.onSendFailed(ev)
	}
}

func (m *machine) onBodyLost(ev BodyLost) {
	if !m.running() {
		return
	}
	m.recordAttempt(0, ev.Err)
	switch {
	case m.Spec.BetweenServers(), m.Outlasts(ev.Err):
		m.onSourceLost(ev.Err)
	case ev.Repinned != nil:
		m.repin(ev)
	default:
		m.end(PhaseFailed, ev.Err)
	}
}

func (m *machine) do(e Effect) {
	if m.effects == nil {
		m.effects = make([]Effect, 0, 4) // enough for most events
	}
	m.effects = append(m.effects, e)
}

func (m *machine) persist() {
	m.Persisted = m.c.Now
	m.PersistedBytes = m.transferredBytes()
	m.do(Persist{})
}

func (m *machine) transferredBytes() int64 {
	if m.uploads() {
		return m.Session.Bytes()
	}
	return m.Gen.Ledger.Bytes()
}

// hasPlan reports whether the file has been split into parts.
func (s *State) hasPlan() bool { return s.Gen.Plan.PartSize > 0 }

func (m *machine) running() bool { return m.Phase == PhaseRunning }

// active reports whether the transfer counts against the concurrency limit.
func (m *machine) active() bool {
	return m.Phase == PhaseRunning || m.Phase == PhaseVerifying || m.Phase == PhaseCompleting
}

func (m *machine) queue(notBefore time.Time) {
	if m.Phase != PhaseQueued {
		m.Queued = m.c.Now
		if notBefore.After(m.c.Now) {
			m.Queued = notBefore
		}
	}
	m.stopWaiting()
	m.Phase = PhaseQueued
	m.NotBefore = notBefore
	m.persist()
	m.do(Queue{NotBefore: notBefore})
}

func (m *machine) halt() {
	if m.active() {
		m.do(Halt{})
		m.do(Release{})
	}
}

func (m *machine) open() {
	if m.hasPlan() && !m.Gen.Resumable && m.Gen.Upload != (UploadRef{}) {
		m.dropGeneration()
	}
	m.request(m.asksWhole())
}

func (m *machine) request(whole bool) {
	m.Attempts++
	offset := m.wantOffset()
	later := max(0, m.Gen.Ledger.Bytes()-offset)
	if whole {
		offset = 0
		later = 0
	}
	m.addAttempt(Attempt{
		Time:       m.c.Now,
		URL:        place.RedactLocation(m.Server().URL()),
		Node:       m.c.Node,
		Offset:     offset,
		Whole:      whole,
		LaterBytes: later,
	})
	m.do(Open{URL: m.Server().URL(), Offset: offset, Whole: whole})
}

// addAttempt appends to a copy of the history, since readers may still hold the old slice.
func (m *machine) addAttempt(a Attempt) {
	if m.LastRanOn(a.Node) {
		m.recordEnd(time.Time{}, "") // no other node took over, as after a restart
	}
	old := m.History[max(0, len(m.History)+1-maxHistory):]
	m.History = slices.Concat(old, []Attempt{a})
}

func (m *machine) recordAttempt(status int, err *errcode.Error) {
	if n := len(m.History); n > 0 {
		m.History = slices.Clone(m.History)
		m.History[n-1].Status = status
		m.History[n-1].Err = err
	}
}

func (m *machine) recordEnd(at time.Time, why EndReason) {
	if n := len(m.History); n > 0 && m.History[n-1].EndReason != why {
		m.History = slices.Clone(m.History)
		m.History[n-1].Ended = at
		m.History[n-1].EndReason = why
	}
}

func (m *machine) recordOffset(offset int64) {
	if n := len(m.History); n > 0 {
		m.History = slices.Clone(m.History)
		m.History[n-1].Offset = offset
	}
}

func (s *State) wantOffset() int64 {
	if !s.hasPlan() {
		return 0
	}
	n, ok := s.Gen.Ledger.FirstMissing(s.Gen.Plan)
	if !ok {
		return 0
	}
	offset, _ := s.Gen.Plan.Part(n)
	return offset + s.Gen.Ledger.Beginning(n).Size
}

// dropGeneration discards the downloaded data so that the download starts over.
func (m *machine) dropGeneration() {
	if m.Gen.Ledger.Bytes() > 0 {
		m.Restarts++
	}
	at := len(m.effects)
	m.removeUpload()
	m.Gen = Generation{Number: m.Gen.Number}
	m.SHA256 = ""
	// Save the state before removing the upload. Otherwise, after a crash, the saved state would still refer to the
	// removed upload, and the upload that replaced it would be leaked.
	if cleanup := slices.Clone(m.effects[at:]); len(cleanup) > 0 {
		m.effects = m.effects[:at]
		m.persist()
		m.effects = append(m.effects, cleanup...)
	}
}

func (m *machine) removeUpload() {
	if m.Gen.Upload == (UploadRef{}) {
		return
	}
	m.do(Remove{Upload: m.Gen.Upload})
	m.addGarbage()
}

// addGarbage schedules the current upload for removal.
func (m *machine) addGarbage() {
	if m.uploads() {
		m.discardSession()
		return
	}
	if m.Gen.Upload == (UploadRef{}) {
		return
	}
	m.Garbage = append(m.Garbage, m.Gen.Upload)
	m.Gen.Upload = UploadRef{}
	m.Gen.Token = ""
	m.Gen.Ledger = parts.Ledger{}
	m.Gen.Hashed = nil
	m.Gen.HashedBytes = 0
	m.Gen.Discarded = 0
}

func (m *machine) releaseUploads() []UploadRef {
	before := len(m.Garbage)
	m.addGarbage()
	return slices.Clone(m.Garbage[before:])
}

func (m *machine) removeAll(garbage []UploadRef) {
	for _, up := range garbage {
		m.do(Remove{Upload: up})
	}
}

// end moves the transfer to the final phase p.
func (m *machine) end(p Phase, err *errcode.Error) {
	m.halt()
	m.Phase = p
	m.Err = m.withDroppedSources(err)
	m.Finished = m.c.Now
	m.stopWaiting()
	m.Pauses = nil
	m.CancelWanted = false
	m.clearAttention()
	m.Overdue = false
	wroteFile := p == PhaseCompleted && !m.Skipped
	if !wroteFile && !m.keepsBytes(err) {
		m.addGarbage()
	}
	m.persist()
	// Remove all obsolete uploads, not just the latest, because requeuing the transfer may have canceled earlier
	// removals.
	m.removeAll(m.Garbage)
	m.findLostUpload()
	m.announce()
}

// findLostUpload looks for an upload that was started but whose ID was never saved, so that it can be cleaned up.
func (m *machine) findLostUpload() {
	if m.MaybeBegun && m.Phase.Terminal() {
		m.Gen.Token = m.nextToken()
		m.do(m.lostUploadSearch())
	}
}

// lostUploadSearch returns an effect that finds an upload whose ID was never saved. It repeats the Begin call that
// created the upload, with a size of 0 so that no space is reserved.
func (m *machine) lostUploadSearch() Begin {
	return Begin{Token: m.Gen.Token, Retry: true, Since: m.Created}
}

// keepsBytes reports whether a failed transfer keeps its partial data.
func (m *machine) keepsBytes(err *errcode.Error) bool {
	if m.Phase != PhaseFailed || err == nil {
		return false
	}
	switch err.Code {
	case errcode.Quarantined:
		return true // removing the data might crash too
	case errcode.MaybeDuplicate, errcode.UploadRename, errcode.SourceChanged:
		return false
	case errcode.UploadTooLarge, errcode.UploadIncomplete, errcode.SessionLost, errcode.Mismatch, errcode.DestExists, errcode.SizeExceeded, errcode.SizeShort:
		// Keep the session if the upload wrote directly to the destination file. Otherwise a retry would see that the
		// file exists and skip the upload.
		return m.Session.Exposed
	case errcode.UploadProtocol:
		// On a retry, the server might wrongly report the session as complete. Discard the session, unless it is a
		// presigned S3 upload, which cannot be recreated.
		return m.Session.Protocol == outgoing.ProtocolS3
	}
	return m.canContinue()
}

// canContinue reports whether a later attempt could reuse the data already transferred.
func (m *machine) canContinue() bool {
	if m.uploads() {
		// A presigned S3 upload was created by the user and cannot be recreated, so always keep it.
		hasPartial := m.Session.Protocol.Resumes() && m.Session.Bytes() > 0
		return m.Session.Protocol == outgoing.ProtocolS3 || m.Session.Exposed || hasPartial
	}
	return m.Gen.Resumable && m.Gen.Ledger.Bytes() > 0
}

func (m *machine) begin() {
	retry := m.MaybeBegun
	m.MaybeBegun = true
	m.Gen.Token = m.nextToken()
	size := m.Gen.Plan.Size
	if m.Window() > 0 {
		size = content.UnknownSize // reserves no space
	}
	m.do(Begin{Token: m.Gen.Token, Size: size, Retry: retry, Since: m.Created})
}

func (m *machine) nextToken() string { return m.Nonce + "." + strconv.Itoa(m.Begins+1) }
