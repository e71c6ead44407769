package transfer

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// finish verifies and publishes the object when all bytes are stored.
func (m *machine) finish() {
	if m.Gen.Plan.Growing && m.Spec.MayGrow(m.Server()) && m.Gen.Plan.Size < m.HighWater { // the source announced no size
		err := errcode.Shrunk(m.HighWater, m.Gen.Plan.Size)
		m.dropGeneration()
		m.end(PhaseFailed, err)
		return
	}
	digests := m.Digests()
	if len(digests) == 0 || m.SHA256 != "" {
		m.publish()
		return
	}
	if m.Gen.HashedBytes == m.Gen.Plan.Size {
		if d := content.NewDigester(digests...); d.Restore(m.Gen.Hashed) {
			m.verified(Digested{Sums: d.Sums()})
			return
		}
	}
	m.Phase = PhaseVerifying
	m.do(Digest{Upload: m.Gen.Upload})
}

func (m *machine) onDigested(ev Digested) {
	switch {
	case m.Phase == PhaseVerifying:
		m.verified(ev)
	case m.uploads() && m.running():
		m.onContentDigested(ev)
	}
}

func (m *machine) verified(ev Digested) {
	if err := m.compare(ev); err != nil {
		m.mismatched(err)
		return
	}
	m.SHA256 = ev.Sums.Digits("sha256")
	m.publish()
}

// mismatched handles content with a wrong checksum. If the bytes may come from different versions, or may have been
// damaged in transit, the transfer restarts. Otherwise the transfer stops using the source.
func (m *machine) mismatched(err *errcode.Error) {
	mayBeMixed := (m.Gen.Mixed || m.Gen.Copied || m.UsesFirstBytes()) && m.Changes < errcode.MaxRestarts
	if !mayBeMixed && !m.mayFetchAgain() {
		if m.Gen.Source != sourceReplaced {
			m.SourceIndex = m.Gen.Source
		}
		m.dropSource(err, true)
		return
	}
	m.Changes++
	m.do(Halt{})
	m.dropGeneration()
	// Retry with the source that delivered the end of the content, since the previous source may fail partway through
	// again.
	last := m.SourceIndex
	m.retryLater(err, max(m.Spec.Retries, 1))
	m.SourceIndex = last
}

// mayFetchAgain reports whether content with a wrong checksum gets a second try, in case it was damaged in transit. It
// gets none if a mirror can be tried instead, if the request may have side effects, or if a pipe already received it.
func (m *machine) mayFetchAgain() bool {
	spec := &m.Spec
	isRead := spec.OnlyReads() || spec.BetweenServers()
	repeatable := isRead && spec.Source.Scheme().OverNetwork() && spec.WindowSize == 0
	return repeatable && spec.Retries > 0 && m.Changes == 0 && m.usableSources() == 1
}

func (m *machine) publish() {
	m.Phase = PhaseCompleting
	m.persist()
	// Another program may have changed a local file since its bytes were hashed.
	verifiable := m.Traits.ReadBack && m.hasAnyChecksum()
	m.complete(m.Gen.Found || verifiable)
}

// complete publishes the object. If check is true, the parts are verified first, which is also necessary if another
// node took over the transfer or an earlier attempt to publish was interrupted.
func (m *machine) complete(check bool) {
	m.do(m.completeEffect(check))
}

func (m *machine) completeEffect(check bool) Complete {
	return Complete{
		Upload:  m.Gen.Upload,
		Token:   m.Gen.Token,
		Parts:   m.Gen.Ledger.Parts(),
		Size:    m.Gen.Plan.Size,
		Replace: m.Spec.Replaces(),
		Check:   check && m.Gen.Discarded == 0,
	}
}

func (m *machine) onPublished(ev Published) {
	if m.Phase != PhaseCompleting || m.Delivered {
		return
	}
	m.CRC64 = ev.CRC64
	m.HasCRC64 = !ev.NoCRC64
	m.Gen.Stored = ev.ETag
	if m.Gen.Upload == (UploadRef{}) {
		m.Begins++ // the token cannot be reused
		m.MaybeBegun = false
	}
	m.Gen.Upload = UploadRef{}
	m.Gen.Hashed = nil
	m.Failures = 0
	m.endOutage()
	m.CancelWanted = false
	m.recordCancel(Cancel{})
	m.delivered(ev.Verified)
}

func (m *machine) onRemoved(ev Removed) {
	if !slices.Contains(m.Garbage, ev.Upload) {
		return // removed twice
	}
	m.Garbage = slices.DeleteFunc(slices.Clone(m.Garbage), func(u UploadRef) bool { return u == ev.Upload })
	if m.Phase.Terminal() && len(m.Garbage) == 0 {
		m.persist()
	}
}

// onRemoveFailed schedules another attempt to remove a partial upload. If the transfer itself is an upload, the attempt
// is deferred until the transfer finishes, and cleanup is left to the server once removeTimeout has passed since then.
func (m *machine) onRemoveFailed(ev RemoveFailed) {
	switch {
	case m.uploads() && !m.Phase.Terminal():
	case m.uploads() && m.c.Now.Sub(m.Finished) > removeTimeout:
		m.onRemoved(Removed{Upload: ev.Upload})
	default:
		m.do(After{Delay: errcode.Backoff(minStoreRetries, m.c.Random), Effect: Remove{Upload: ev.Upload}})
	}
}

// FailsWithHost reports whether the transfer should fail without using its remaining retries when its host is declared
// dead. This applies to a download with a single source and no data yet, unless the user configured retries or a
// first-byte timeout. A transfer with RetryFor set fails early only if it comes from a URL list, so that the list can
// finish.
func (s *State) FailsWithHost() bool {
	spec := &s.Spec
	plain := spec.Direction != request.Upload && spec.Source.Scheme().HasHost() && len(spec.Mirrors) == 0 && s.Gen.Ledger.Bytes() == 0
	failsFast := spec.RetryFor == 0 || spec.Listed
	return plain && failsFast && spec.Retries == request.DefaultRetries && spec.Source.Network.FirstByteTimeout == 0
}

func (m *machine) onOpenFailed(ev OpenFailed) {
	if !m.running() {
		return
	}
	m.recordAttempt(ev.Err.Status, ev.Err)
	switch {
	case ev.Final:
		m.end(PhaseFailed, ev.Err)
	case m.uploads():
		m.onSourceOpenFailed(ev.Err)
	case m.partRefused(ev.Err):
		m.requestWhole(ev.Err)
	case ev.Err.Code == errcode.OtherCopy && m.hasPlan() && (m.hasFailedTooOften() || m.hasUnconfirmedParts()):
		m.onChanged(nil)
	default:
		m.onSourceFailed(ev.Err)
	}
}

// onFetchFailed handles the failure of a connection. If no connection is left, the next request
// starts at the first missing byte, and its response shows whether the stored bytes are still
// valid.
func (m *machine) onFetchFailed(ev FetchFailed) {
	if !m.running() {
		return
	}
	if ev.Active == 0 && ev.Err.Status != 0 { // otherwise the history would omit the rejected request
		m.recordAttempt(ev.Err.Status, ev.Err)
	}
	again := ev.Err.Code == errcode.RangeIgnored || (ev.Err.Code.Class() == errcode.Permanent && m.mayRetryRefusal(ev.Err))
	switch {
	case ev.Err.Code == errcode.Mismatch: // the stored bytes are wrong, and no later response would show it
		m.mismatched(ev.Err)
	case ev.Active > 0:
		m.fewerConnections(ev)
	case ev.Err.Code == errcode.Range && m.partRefused(ev.Err):
		m.requestWhole(ev.Err)
	case m.Gen.Resumable && again && !m.Outlasts(ev.Err) && !m.retriesExhausted(m.Spec.Retries):
		m.requeue(ev.Err)
	default:
		m.onSourceFailed(ev.Err)
	}
}

// mayRetryRefusal reports whether to retry when the server rejects a request in the middle of a download. It returns
// false if there is a usable mirror or if the HTTP status is configured to pause the transfer.
func (m *machine) mayRetryRefusal(err *errcode.Error) bool {
	return m.Spec.Retries > 0 && m.usableSources() == 1 && !slices.Contains(m.Spec.Recoverable, err.Status)
}

// onSourceFailed handles a failed request when no other request is running.
func (m *machine) onSourceFailed(err *errcode.Error) {
	switch err.Code.Class() {
	case errcode.Restart:
		m.restart(err)
	case errcode.Transient:
		if err.Code == errcode.Offline {
			m.offline(err)
			return
		}
		m.retrySources(err)
	default:
		m.onRefused(err)
	}
}

// restart starts again at byte 0 because the stored bytes cannot be used.
func (m *machine) restart(err *errcode.Error) {
	m.Err = err
	if m.uploads() {
		m.restartSending(err)
		return
	}
	if err.Code == errcode.WrongSize {
		m.fallBack(FallbackWhole, 0, err)
	}
	changed := err.Code == errcode.SourceChanged || err.Code == errcode.WrongSize
	if changed && m.hasPlan() {
		m.onChanged(nil)
		return
	}
	if m.retriesExhausted(m.Spec.Retries) {
		m.end(PhaseFailed, err) // keep the data: a manual retry may be able to resume
		return
	}
	m.do(Halt{})
	m.dropGeneration()
	m.requeue(err)
}

// retryLater gives up the transfer's concurrency slot and retries after a backoff, or fails the transfer if there were
// too many failures. Any progress resets the failure count.
func (m *machine) retryLater(err *errcode.Error, budget int) {
	switch {
	case m.Outlasts(err):
		m.awaitReturn(err)
	case m.retriesExhausted(budget):
		m.end(PhaseFailed, err)
	default:
		m.requeue(err)
	}
}

// requeue gives up the transfer's concurrency slot and schedules a retry after a backoff.
func (m *machine) requeue(err *errcode.Error) {
	m.Err = err
	m.Overdue = false // the server is reachable again
	m.nextSource()
	delay := max(err.RetryAfter, errcode.Backoff(m.Failures, m.c.Random))
	m.halt()
	m.queue(m.c.Now.Add(delay))
}

// retriesExhausted records a transient failure and reports whether the number of consecutive failures without progress
// now exceeds budget.
func (m *machine) retriesExhausted(budget int) bool {
	m.noteProgress()
	m.Failures++
	return !errcode.Retry(errcode.Transient, m.Failures, budget)
}

// noteProgress resets the failure count when the transferred bytes exceed the high-water mark.
func (m *machine) noteProgress() {
	if done := m.transferredBytes(); done > m.HighWater {
		m.HighWater = done
		m.Failures = 0
		m.endOutage()
	}
}

// onRefused handles a permanent error. It switches to the next mirror if there is one, pauses the transfer if the HTTP
// status is configured as recoverable, and otherwise fails the transfer.
func (m *machine) onRefused(err *errcode.Error) {
	if m.Outlasts(err) && !slices.Contains(m.Spec.Recoverable, err.Status) {
		m.retrySources(err)
		return
	}
	m.SourcesTried++
	switch {
	case m.SourcesTried < m.usableSources():
		m.Err = err
		m.nextSource()
		m.do(Halt{})
		m.open()
	case err.Status != 0 && slices.Contains(m.Spec.Recoverable, err.Status):
		m.askForAttention(err)
	default:
		m.end(PhaseFailed, m.explainLoss(err))
	}
}

func (m *machine) onStoreFailed(ev StoreFailed) {
	if m.Phase.Terminal() {
		m.retrySearch(ev.Err)
		return
	}
	if !m.active() || m.Delivered {
		return
	}
	definite := ev.Exists || ev.UploadLost || ev.PartLost || ev.Err.Code.Class() != errcode.Transient
	switch {
	case m.CancelWanted && definite:
		m.end(PhaseCanceled, nil)
	case ev.Err.Code == errcode.Mismatch:
		m.mismatched(ev.Err)
	case ev.Exists && m.Spec.IfExists == request.IfExistsSkip:
		m.Skipped = true
		m.end(PhaseCompleted, nil)
	case ev.Exists:
		m.end(PhaseFailed, ev.Err)
	case ev.MaxParts > 0 && m.Gen.Plan.Count() > ev.MaxParts:
		// The store allows fewer parts than planned, so start over with larger parts.
		m.Traits.MaxParts = ev.MaxParts
		m.halt()
		m.dropGeneration()
		m.queue(time.Time{})
	case ev.UploadLost:
		// Start over, removing whatever is left of the lost upload.
		m.do(Halt{})
		m.dropGeneration()
		m.retryLater(ev.Err, max(m.Spec.Retries, minStoreRetries))
	case ev.PartLost:
		m.retryLater(ev.Err, max(m.Spec.Retries, minStoreRetries))
	case m.intercepted(ev.Err) && m.Phase != PhaseCompleting:
		m.awaitReturn(ev.Err)
	case ev.Err.Code.Class() != errcode.Transient && !m.Outlasts(ev.Err):
		m.end(PhaseFailed, ev.Err)
	case m.Phase == PhaseCompleting:
		m.completeLater(ev.Err)
	default:
		m.waitForStore(ev.Err)
	}
}

// waitForStore retries until the store responds and has free space. The wait does not count as a
// failure of the source, and does not switch sources.
func (m *machine) waitForStore(err *errcode.Error) {
	m.noteProgress()
	delay, longRetry := m.countOutage(err)
	if !longRetry && m.Outages > maxStoreOutages {
		m.end(PhaseFailed, err)
		return
	}
	if !longRetry || err.Code == errcode.StoreFull {
		delay = m.storeBackoff(err)
	}
	m.halt()
	m.queue(m.c.Now.Add(delay))
}

// maxStoreBackoff caps the retry delay, so that a transfer resumes soon after its destination becomes available or has
// free space again.
const maxStoreBackoff = time.Minute

func (m *machine) storeBackoff(err *errcode.Error) time.Duration {
	backoff := min(errcode.Backoff(m.Outages, m.c.Random), maxStoreBackoff)
	return max(backoff, err.RetryAfter)
}

// retrySearch schedules another search for an upload whose ID was never saved. It gives up if the name is invalid (no
// such upload can exist), if the upload is a stream (it is empty and will expire), or if the disk is unmounted (it may
// never come back).
func (m *machine) retrySearch(err *errcode.Error) {
	switch {
	case !m.MaybeBegun:
	case err.Code == errcode.StoreInvalid, err.Code == errcode.DestUnmounted, m.Traits.InOrder:
		m.MaybeBegun = false
		m.persist()
	default:
		m.do(After{Delay: errcode.Backoff(minStoreRetries, m.c.Random), Effect: m.lostUploadSearch()})
	}
}

// completeLater schedules a retry of the Complete effect. Retrying is the only safe option, because the last attempt
// may already have published the result.
func (m *machine) completeLater(err *errcode.Error) {
	delay, longRetry := m.countOutage(err)
	if !longRetry {
		delay = m.storeBackoff(err)
	}
	if m.Spec.Outgoing.Spooled && m.Outages == m.Spec.Retries+1 {
		m.persist() // the next command needs the count; see [State.yieldsToNewInput]
	}
	if !m.Outlasts(err) || m.Outages == 1 { // keep the slot: releasing it would drop small content held only in memory
		m.do(After{Delay: delay, Effect: m.completeEffect(true)})
		return
	}
	m.halt()
	m.NotBefore = m.c.Now.Add(delay)
	m.persist()
	m.do(Queue{NotBefore: m.NotBefore})
}
