package transfer

import (
	"cmp"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// onRecovered takes over a transfer from its previous owner, which may have done more than the saved state shows. This
// node claims the transfer by saving the state for the first time.
func (m *machine) onRecovered(ev Recovered) {
	if m.running() && !ev.LostAt.IsZero() && !m.LastRanOn(m.c.Node) {
		m.recordEnd(ev.LostAt, NodeDied)
	}
	underway := !m.Phase.Terminal() && m.Phase != PhaseIdle && !m.Delivered
	if underway && m.downloadLacksUpload() {
		m.MaybeBegun = true
	}
	// Mark the transfer as delayed if it is being paused. A failover alone does not count as a delay.
	if !m.Phase.Terminal() && ev.Hold {
		m.noteWait()
	}
	if m.interrupted() {
		return
	}
	if ev.Hold && m.Waits() {
		// Pause the transfer. Otherwise, after its command was killed, it would still be shown as scheduled, and any
		// later command's node would run it when the network link changed; see TestHoldEndsAWait.
		m.hold()
	}
	switch waits := m.Phase == PhaseQueued; {
	case ev.Hold && (waits || m.Phase == PhaseRunning || m.Phase == PhaseVerifying):
		m.addPause(PauseSystemPolicy)
		m.Phase = PhasePaused
		if !m.keepsWaiting() {
			m.NotBefore = time.Time{}
		}
		m.persist()
	case waits:
		// Requeue the transfer, because the previous owner may have dropped its queue position.
		m.queue(m.NotBefore)
	case m.Phase == PhaseRunning, m.Phase == PhaseVerifying:
		m.queue(time.Time{})
	case m.Phase == PhaseCompleting:
		// The transfer needs a concurrency slot to finish publishing.
		m.persist()
		m.do(Queue{})
	default:
		m.persist()
	}
	m.removeAll(m.Garbage)
	m.findLostUpload()
	if m.endUnannounced() {
		m.announce()
	}
}

// interrupted fails an interrupted upload if its request may have been executed and must not be
// repeated. It reports whether it failed the upload.
func (m *machine) interrupted() bool {
	if !m.uploads() || !m.running() {
		return false
	}
	m.noteMaybeConcatenated()
	if !m.maybeExecuted() {
		return false
	}
	m.end(PhaseFailed, m.maybeDuplicate(nil))
	return true
}

func (m *machine) onGranted() {
	switch m.Phase {
	case PhaseCompleting:
		m.NotBefore = time.Time{}
		if m.Delivered {
			m.do(RemoveSource{Check: true})
		} else {
			m.complete(true)
		}
		return
	case PhaseQueued:
	default:
		m.do(Release{})
		return
	}
	m.Phase = PhaseRunning
	m.NotBefore = time.Time{}
	m.Persisted = m.c.Now
	if m.Started.IsZero() {
		m.Started = m.c.Now
	}
	switch {
	case m.Delivered:
		m.removeSource(RemoveSource{Check: true})
	case m.Spec.RemoveSource:
		m.do(PrepareMove{})
	default:
		m.beginCopy()
	}
}

// beginCopy starts or resumes the data transfer.
func (m *machine) beginCopy() {
	if m.UsesClaims() && !m.Spec.NameLater {
		m.claim()
		return
	}
	m.continueCopy()
}

// continueCopy follows the claim, if there is one to take.
func (m *machine) continueCopy() {
	switch {
	case m.uploads():
		m.beginSending()
	case m.Gen.Upload != (UploadRef{}) && m.Gen.Resumable && m.Traits.InOrder:
		m.Gen.Ledger = m.Gen.Ledger.Clone()
		m.Gen.Ledger.Drop(m.Gen.Plan.Count()) // the last part is durable only in the published object
		m.onPartsFound(PartsFound{Parts: m.Gen.Ledger.Parts()})
	case m.Gen.Discarded > 0 && m.Gen.Resumable:
		// Use the recorded parts instead of listing them, because the store would report parts whose disk space was
		// freed as corrupt.
		m.onPartsFound(PartsFound{Parts: append(m.Gen.Ledger.Parts(), m.Gen.Ledger.Beginnings()...)})
	case m.Gen.Upload != (UploadRef{}) && m.Gen.Resumable:
		m.do(ListParts{Upload: m.Gen.Upload})
	case m.Spec.IfExists == request.IfExistsSkip, m.KeepsEqual(), m.comparesFirst():
		m.do(CheckDestination{})
	default:
		m.open()
	}
}

func (m *machine) onRevoked(ev Revoked) {
	if ev.Unsent {
		m.Session.Sent = false
	} else if m.interrupted() {
		return
	}
	switch m.Phase {
	case PhaseRunning, PhaseVerifying:
		if ev.Leaving != "" && m.LastRanOn(m.c.Node) {
			m.recordEnd(m.c.Now, ev.Leaving)
		}
		m.halt()
		m.queue(time.Time{})
	case PhaseCompleting:
		if !ev.Withdrawn {
			m.do(Halt{})
			return
		}
		m.halt()
		m.dropGeneration()
		m.queue(time.Time{})
	}
}

func (m *machine) onDestinationExists() {
	if m.running() {
		m.Skipped = true
		m.end(PhaseCompleted, nil)
	}
}

func (m *machine) onDestinationFree() {
	if m.running() {
		m.open()
	}
}

func (m *machine) onOpened(ev Opened) {
	if !m.running() {
		return
	}
	if m.uploads() {
		m.onSourceOpened(ev)
		return
	}
	if err := m.checkPage(&ev); err != nil {
		m.recordAttempt(ev.Response.StatusCode, err)
		m.onRefused(err)
		return
	}
	m.Response = ev.Response
	m.recordAttempt(ev.Response.StatusCode, nil)
	if m.Err.HasCode(errcode.Offline) && m.Spec.RetryFor == 0 {
		m.Outages = 0 // with long retry, keep the count: the store may still be down
	}
	m.answeredWhole(&ev)
	if err := m.checkDeclaredSize(ev.Size); err != nil {
		m.dropSource(err, false)
		return
	}
	if err := cmp.Or(m.checkRandomAccess(&ev), m.checkNotShrunk(ev.announcedSize())); err != nil {
		m.end(PhaseFailed, err)
		return
	}
	startsAfresh := m.Gen.Upload == (UploadRef{}) && ev.Offset == 0
	otherSize := ev.Size >= 0 && ev.Size != m.Gen.Plan.Size
	switch {
	case !m.hasPlan() || startsAfresh:
		m.newGeneration(ev)
	case !m.Gen.Validator.Same(ev.Validator) || otherSize:
		m.onOtherContent(ev)
	case m.isUnprovenCopy(&ev):
		m.onUnprovenCopy()
	default:
		m.onSameContent(ev)
	}
}

// checkPage returns an error if the response is a web page or an error message instead of the content. Such a response
// would otherwise be mistaken for a new version and replace the stored bytes; see TestMessageInPlaceOfTheRest.
func (m *machine) checkPage(ev *Opened) *errcode.Error {
	newPage := ev.Response.Page() && !m.Response.Page()
	// The Content-Type may be wrong, so accept a response of the expected size if it has the same version or a checksum
	// will verify it.
	sameSize := ev.Size >= 0 && ev.Size == m.Gen.Plan.Size
	verifiable := m.Spec.HasChecksum() || m.Gen.Validator.Same(ev.Validator)
	isFile := sameSize && verifiable
	// Use the best available estimate of the file's size. The part plan alone is not enough, because it is discarded
	// when a download cannot resume.
	fileSize := max(m.Gen.Plan.Size, m.Response.FileSize(), m.HighWater)
	switch {
	case ev.PageErr != nil:
		return ev.PageErr
	case isFile:
		return nil
	case m.Gen.Ledger.Bytes() > 0 && newPage:
		return content.PageError(ev.Response.StatusCode)
	case m.Server().Scheme().OverHTTP() && ev.Offset == 0 && webpage.Interrupts(&m.Response, &ev.Response, fileSize, ev.Size):
		return content.MessageError()
	}
	return nil
}

// checkRandomAccess returns an error if the transfer requires random access but the source or destination cannot
// support it.
func (m *machine) checkRandomAccess(ev *Opened) *errcode.Error {
	switch {
	case !m.Spec.RandomAccess:
		return nil
	case m.Traits.InOrder:
		return errcode.Invalid(errcode.Field, "randomAccess", "random access is not supported: destination requires sequential writes")
	case ev.Size < 0:
		return errcode.Errorf(errcode.NoLength, "random access is not supported: server does not report the file size")
	case !ev.Ranges:
		return errcode.Errorf(errcode.NoRanges, "random access is not supported: server does not accept range requests")
	}
	return nil
}

// onSameContent resumes with a response that matches the stored bytes.
func (m *machine) onSameContent(ev Opened) {
	switch {
	case ev.Offset == m.wantOffset() && m.provesVersion(ev):
		if m.Gen.Source == sourceReplaced {
			m.Gen.Source = m.SourceIndex
		}
		resumesUnchecked := ev.Offset > 0 && !ev.Validator.Strong()
		if resumesUnchecked || m.Gen.Source != m.SourceIndex {
			m.Gen.Mixed = true // the version cannot be verified
		}
		if ev.Offset == 0 {
			m.Gen.Warning = ev.Warning
		}
		if m.Gen.Adopted {
			m.Gen.Validator.Resource = ev.Validator.Resource // the claim has only its hash
		}
		m.Gen.Validator.Revision = ev.Validator.Revision
		m.Gen.Metadata = m.keptMetadata(&ev) // it can change while the content stays the same
		m.fetchOrBegin()
	case !m.askedWhole() && !m.hasFailedTooOften():
		m.retryLater(errcode.Errorf(errcode.RangeIgnored, "server ignored the range request and sent the whole file"), m.Spec.Retries)
	default:
		// The server ignored the range and is sending the file from byte 0, so discard the partial data and start over.
		m.dropGeneration()
		ev.Ranges = false
		m.newGeneration(ev)
	}
}

// onOtherContent handles a response whose validator or size does not match the stored bytes.
func (m *machine) onOtherContent(ev Opened) {
	replaced := m.Gen.Source == sourceReplaced
	mirror := !replaced && m.SourceIndex != m.Gen.Source
	mayHaveSameSize := ev.Size < 0 || ev.Size == m.Gen.Plan.Size
	otherCopy := m.Gen.Validator.Change(ev.Validator) == errcode.OtherCopy && mayHaveSameSize
	switch {
	case m.mayJoin(&ev) && (mirror || replaced || otherCopy):
		// Different sources can have different validators for the same content. Combining their
		// bytes is safe because the declared digest will be checked, provided that no bytes that
		// were already hashed are fetched again.
		m.Gen.Validator = ev.Validator
		m.Gen.Source = m.SourceIndex
		m.Gen.Mixed = true
		m.Gen.Metadata = m.keptMetadata(&ev)
		m.fetchOrBegin()
	case mirror && !m.leavesFirstSource():
		m.retrySources(errcode.Errorf(errcode.SourceChanged, "file on the mirror does not match the first source"))
	case otherCopy && !replaced && !mirror && !m.hasFailedTooOften():
		m.retryLater(errcode.Errorf(errcode.OtherCopy, "server reported a different ETag for the same file"), m.Spec.Retries)
	default:
		m.onChanged(&ev)
	}
}

// mayJoin reports whether the response continues the stored bytes, and a declared checksum will verify the result.
func (m *machine) mayJoin(ev *Opened) bool {
	sameShape := ev.Size == m.Gen.Plan.Size && ev.Validator.Encoding == m.Gen.Validator.Encoding
	if !m.Spec.HasChecksum() || !sameShape {
		return false
	}
	return ev.Offset == m.wantOffset() && m.Gen.HashedBytes <= ev.Offset
}

func (m *machine) checkDeclaredSize(size int64) *errcode.Error {
	switch {
	case !content.SizesDiffer(m.Spec.Size, size):
		return m.Spec.CheckMaxSize(size)
	case size > m.Spec.Size:
		return errcode.Errorf(errcode.SizeExceeded, "size mismatch: source has %d bytes, expected %d", size, m.Spec.Size)
	default:
		return errcode.Errorf(errcode.SizeShort, "size mismatch: source has %d bytes, expected %d", size, m.Spec.Size)
	}
}

// onOverran handles content that exceeds its size limit. It tries the next mirror or fails, since a retry would exceed
// the limit again.
func (m *machine) onOverran(ev Overran) {
	if m.running() {
		m.onRefused(ev.Err)
	}
}

// onChanged restarts the download because the content changed. The response is reused if it starts at byte 0.
func (m *machine) onChanged(ev *Opened) {
	if m.Gen.Source != sourceReplaced {
		// Count the change only if the URL was not replaced, since a new URL can be expected to have different content.
		m.Changes++
	}
	if m.Changes > errcode.MaxRestarts {
		m.end(PhaseFailed, errcode.Errorf(errcode.SourceChanged, "source changed %d times during the download", m.Changes))
		return
	}
	awaitsStable := m.Spec.Stability().Period > 0
	usable := ev != nil && ev.Offset == 0 && !awaitsStable
	if !usable {
		// Stop all running operations first, so that nothing writes to the partial data while it is being removed.
		m.do(Halt{})
	}
	m.dropGeneration()
	m.Gen.Number++
	switch {
	case usable:
		m.newGeneration(*ev)
	case awaitsStable: // the new version may still be incomplete
		m.ObservedVersion = ""
		m.do(PrepareMove{MustCopy: true})
	default:
		m.open()
	}
}

// planParts divides the content of a response into parts that the destination accepts.
func (m *machine) planParts(ev *Opened) (parts.Plan, *errcode.Error) {
	limits := m.Traits.Limits
	switch {
	case ev.ServerSide && m.Traits.InOrder:
		return parts.Plan{Size: ev.Size, PartSize: max(ev.Size, 1)}, nil
	case ev.ServerSide:
		limits.PreferredPart = serverSidePart
	case m.fitsInMemory(ev):
		limits.PreferredPart = max(limits.PreferredPart, ev.Size)
	}
	wanted := m.Spec.PartSize
	if m.Traits.InOrder {
		wanted -= wanted % limits.MinPart
	}
	return parts.MakePlan(ev.Size, wanted, limits)
}

func (m *machine) newGeneration(ev Opened) {
	plan, err := m.planParts(&ev)
	if err != nil {
		m.end(PhaseFailed, err)
		return
	}
	m.Gen = Generation{
		Number:     max(m.Gen.Number, 1),
		Source:     m.SourceIndex,
		Validator:  ev.Validator,
		Metadata:   m.keptMetadata(&ev),
		Plan:       plan,
		ServerSide: ev.ServerSide && ev.Size > 0,
		Resumable:  ev.Ranges && ev.Size >= 0 && (ev.Validator.Strong() || m.Spec.HasChecksum()),
		Warning:    ev.Warning,
	}
	if m.isDelivered() {
		m.acceptDelivery(ev.Validator)
		return
	}
	m.warnIfShort(m.Gen.Plan.Size, ev.ReportedSize)
	if m.comparable(ev.Checksum) {
		m.Gen.ServerChecksum = ev.Checksum
	}
	m.Gen.Mixed = len(m.combinableSources()) > 1
	m.SHA256 = ""
	if m.Gen.ServerSide && plan.Count() == 1 && (!m.MaybeBegun || m.Traits.InOrder) {
		m.Gen.Token = m.nextToken()
		m.Gen.Ledger.Add(parts.Part{Number: 1, Size: ev.Size})
		m.publish()
		return
	}
	if m.fitsInMemory(&ev) && plan.Count() == 1 {
		m.Gen.Token = m.nextToken()
		m.do(Fetch{})
		return
	}
	m.begin()
}

// fitsInMemory reports whether to keep the content in memory until it is published, which is
// cheaper than creating an upload in the store. After a failure it returns false: on a bad
// connection, bytes are stored as they arrive so that none are lost. A wrong checksum is no sign of a bad
// connection, and storing the second try would leave the destination's new folders behind.
func (m *machine) fitsInMemory(ev *Opened) bool {
	if !ev.Entire || m.Spec.RandomAccess {
		return false
	}
	small := 0 < ev.Size && ev.Size <= m.Traits.MaxPut
	afterMismatch := m.Err != nil && m.Err.Code == errcode.Mismatch
	interrupted := m.Failures > 0 && !afterMismatch
	return small && !interrupted && !m.MaybeBegun
}

func (m *machine) fetchOrBegin() {
	if m.Gen.Upload == (UploadRef{}) {
		m.begin()
		return
	}
	m.do(Fetch{})
}

func (m *machine) onBegun(ev Begun) {
	needsUpload := m.hasPlan() && m.Gen.Upload == (UploadRef{})
	if !m.Phase.Terminal() && !needsUpload {
		// The transfer does not need the newly created upload right now, so ignore it. A later Begin will find it
		// again.
		return
	}
	m.MaybeBegun = false
	m.Begins++
	m.Gen.Upload = ev.Upload
	switch {
	case m.Phase.Terminal():
		m.removeUpload()
		m.effects = append([]Effect{Persist{}}, m.effects...)
		return
	case !m.running():
		// The transfer stopped while the upload was being created. Record the upload so that it is used when the
		// transfer runs again.
		m.persist()
		return
	}
	mayBeLarge := m.Gen.Plan.Size < 0 || m.Gen.Plan.Size > maxRefetch
	if !m.Traits.Derivable || mayBeLarge {
		m.persist()
	}
	if m.Gen.Plan.Size == 0 {
		m.finish()
		return
	}
	m.do(Fetch{})
}

// onPartsFound replaces the recorded list of parts with the parts that the store lists. A part that was not recorded is
// accepted only if the store has its checksum.
func (m *machine) onPartsFound(ev PartsFound) {
	if !m.running() {
		return
	}
	var found parts.Ledger
	for _, p := range ev.Parts {
		offset, size := m.Gen.Plan.Part(p.Number)
		if offset == p.Offset && 0 < p.Size && p.Size < size && m.Traits.ReadBack {
			found.AddBeginning(p)
			continue
		}
		if offset != p.Offset || size != p.Size {
			continue
		}
		if rec, ok := m.Gen.Ledger.Get(p.Number); ok && rec.ETag == p.ETag && rec.Size == p.Size {
			p.CRC64 = rec.CRC64
		} else if p.CRC64 == 0 && !m.Gen.ServerSide {
			continue
		}
		if m.Gen.ServerSide {
			p.CRC64 = 0
		}
		if m.HashesOnTheFly() && offset+size > m.Gen.HashedBytes {
			continue
		}
		found.Add(p)
	}
	if m.Gen.Adopted && found.Complete(m.Gen.Plan) { // only a response shows the current version and its metadata
		found.Drop(m.Gen.Plan.Count())
	}
	m.Gen.Ledger = found
	m.Gen.Found = found.Bytes() > 0
	if m.Traits.ReadBack && m.Gen.Discarded == 0 {
		// Hash the file again from the start, because it may have been damaged or changed since the last attempt.
		m.Gen.Hashed = nil
		m.Gen.HashedBytes = 0
	}
	wantsLatest := m.Spec.IfExists == request.IfExistsOverwrite || m.Spec.Refreshes()
	if wantsLatest || m.Gen.Source == sourceReplaced {
		m.Gen.Validator.Revision = "" // unpin the commit: it stays readable, but the URL may point to a newer one
	}
	switch {
	case m.DependsOnOverlap() && m.Overlap() == 0:
		m.onChanged(nil)
	case !found.Complete(m.Gen.Plan):
		m.open()
	case wantsLatest && !m.Spec.HasChecksum(): // no other request would notice a new version
		m.do(CheckSource{})
	default:
		m.allStored(false)
	}
}

func (m *machine) onPartStored(ev PartStored) {
	if !m.running() || !m.Gen.Ledger.Add(ev.Part) {
		return
	}
	m.progressed()
	// An earlier digest did not cover these bytes.
	m.SHA256 = ""
	if ev.HashedBytes > m.Gen.HashedBytes {
		m.Gen.Hashed = ev.Hashed
		m.Gen.HashedBytes = ev.HashedBytes
	}
	if m.Gen.Plan.Size >= 0 && m.Gen.Ledger.Complete(m.Gen.Plan) {
		m.do(Halt{})
		m.allStored(ev.InOrder)
		return
	}
	if m.checkpointDue() {
		m.persist()
	}
}

// onPartGrown records progress on an incomplete part. The new bytes survive a crash only if the upload has been saved
// in the transfer's state.
func (m *machine) onPartGrown(ev PartGrown) {
	if !m.running() || !m.Gen.Ledger.AddBeginning(ev.Part) {
		return
	}
	m.progressed()
	// An earlier digest did not cover these bytes.
	m.SHA256 = ""
	if m.PersistedBytes == 0 || m.checkpointDue() {
		m.persist()
	}
}

// firstCheckpoint is how long a download to a file may run before its partial file is first checkpointed.
const firstCheckpoint = 500 * time.Millisecond

// FirstCheckpointDue reports whether a download to a file has run long enough to need its first checkpoint. A small
// download's state is not saved when it starts, so a crash would lose its stored parts, and there may be no further
// part to trigger a regular checkpoint.
func (s *State) FirstCheckpointDue(now time.Time) bool {
	resumable := s.Phase == PhaseRunning && s.Traits.ReadBack && s.Gen.Resumable
	unrecorded := s.Gen.Plan.Size <= maxRefetch && s.PersistedBytes == 0 && s.Gen.Ledger.Bytes() > 0
	return resumable && unrecorded && now.Sub(s.Persisted) >= firstCheckpoint
}

// onLingered writes the first checkpoint of a download that has been running for a while without one. It does not
// restart the checkpoint interval, because other transfers that share this download are waiting for the next regular
// checkpoint.
func (m *machine) onLingered() {
	if m.FirstCheckpointDue(m.c.Now) {
		m.PersistedBytes = m.transferredBytes()
		m.do(Persist{})
	}
}

// CheckpointBytes is the progress that is worth flushing a partial file for. The file has its own journal, so only a
// power failure can lose its bytes.
const CheckpointBytes = 4 << 20

// checkpointDue reports whether progress must be saved. Hash state and a stream's parts are stored only in the record,
// so the record must not fall far behind.
func (m *machine) checkpointDue() bool {
	unrecorded := m.Gen.Ledger.Bytes() - m.PersistedBytes
	interval := m.Traits.Checkpoint
	if m.Traits.ReadBack && m.PersistedBytes > 0 && unrecorded < CheckpointBytes {
		interval = max(interval, m.Traits.SlowCheckpoint)
	}
	if m.c.Now.Sub(m.Persisted) >= interval {
		return true
	}
	needsRecord := m.HashesOnTheFly() || m.Traits.InOrder
	return needsRecord && unrecorded >= maxRefetch
}

func (m *machine) onEnded(ev Ended) {
	if !m.running() || m.Gen.Plan.Size >= 0 {
		return
	}
	m.Gen.Plan.Size = ev.Size
	m.warnIfShort(m.Gen.Plan.Size, ev.ReportedSize)
	m.warnOfIncomplete(ev.Warning)
	if err := m.checkDeclaredSize(ev.Size); err != nil {
		m.dropSource(err, true)
		return
	}
	m.do(Halt{})
	m.finish()
}
