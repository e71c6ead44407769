package transfer

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// An upload tracks its progress in State.Session, as a download does in State.Gen. Before resending anything, it asks
// the server how many bytes it has received. If the server does not support that, a request is repeated only if it is
// safe to do so.

const (
	// maxSessionsLost is how many times the server may lose the session before the upload fails.
	maxSessionsLost = 3
	// sendCheckpoint is the minimum interval between progress checkpoints. If the server can be queried, losing unsaved
	// progress only costs rereading the source.
	sendCheckpoint = 2 * time.Second
	// maxUnrecorded is the maximum number of bytes sent between checkpoints if the server cannot be queried for its
	// progress. A crash loses these bytes and the bytes in flight.
	maxUnrecorded = 32 << 20
	// removeTimeout is how long cleanup is retried after an upload finishes.
	removeTimeout = time.Hour
)

func (m *machine) uploads() bool { return m.Spec.Direction == request.Upload }

// beginSending starts an upload that was granted a slot.
func (m *machine) beginSending() {
	m.Attempts++
	if !m.AwaitsSource() || m.Spec.Destination.Scheme().ServesFiles() {
		m.addAttempt(Attempt{
			Time:   m.c.Now,
			URL:    place.RedactLocation(m.Spec.Destination.URL()),
			Node:   m.c.Node,
			Offset: m.Session.Offset,
		})
	}
	m.sendNext()
}

// sendNext starts the next preparatory step of an upload: computing the digest, probing the server,
// or opening a session.
func (m *machine) sendNext() {
	if m.AwaitsSource() {
		m.prepareSource()
		return
	}
	if m.Session.Protocol == "" && m.Spec.Outgoing.Protocol != outgoing.ProtocolAuto {
		m.choose(m.Spec.Outgoing.Protocol, "protocol was set explicitly")
	}
	s := &m.Session
	if s.Protocol == outgoing.ProtocolS3 && s.PartSize == 0 {
		s.PartSize = m.Spec.PresignedPartSize()
	}
	m.noteExposure()
	wantsDigest := len(m.Digests()) > 0 || m.Spec.Outgoing.DigestHeaders
	switch {
	case m.SHA256 == "" && wantsDigest:
		m.do(Digest{})
	case s.Protocol == "":
		m.do(Probe{})
	case s.Exposed:
		m.do(FindSession{})
	case s.Protocol.HasSession() && s.URL == "" && !s.Concatenate:
		m.do(OpenSession{})
	case s.URL != "", s.Protocol == outgoing.ProtocolRange && s.Offset > 0:
		m.do(FindSession{})
	default:
		m.send(s.Offset)
	}
}

// noteExposure records that the last attempt of an in-place upload may have written to the destination file, because
// its outcome is unknown. The upload then queries the server before sending anything again.
func (m *machine) noteExposure() {
	if s := &m.Session; m.Spec.Outgoing.InPlace && s.Sent {
		s.Exposed = true
		s.Sent = false
	}
}

// choose selects the upload protocol p, for the given reason, and discards any previous session state.
func (m *machine) choose(p outgoing.Protocol, reason string) {
	m.Session = outgoing.Session{Protocol: p, Reason: reason}
}

// send sends the bytes that the server does not have yet. If the server cannot be asked later whether the request was
// executed, send first saves the fact that it was attempted. This applies to single-request uploads, and to in-place
// uploads, whose file the server may move elsewhere.
func (m *machine) send(from int64) {
	if !m.Session.Protocol.Resumes() || m.Spec.Outgoing.InPlace {
		if m.maybeExecuted() {
			m.end(PhaseFailed, m.maybeDuplicate(m.Err))
			return
		}
		if m.Session.Sent {
			m.Restarts++
			m.MaybeDuplicate = m.MaybeDuplicate || !m.isSafeToRepeat()
		}
		m.Session.Sent = true
		m.persist()
	}
	m.do(Send{From: from})
}

// maybeExecuted reports whether the upload request may already have been executed by the server and is not safe to send
// again.
func (m *machine) maybeExecuted() bool { return m.Session.Sent && !m.repeatable() }

func (m *machine) maybeDuplicate(cause *errcode.Error) *errcode.Error {
	e := errcode.Errorf(errcode.MaybeDuplicate, "cannot retry a non-idempotent request that the server may have processed")
	if cause != nil {
		e.Message += ": " + cause.Message
		e.Status = cause.Status
		e.Err = cause
	}
	return e
}

func (m *machine) onProbed(ev Probed) {
	if m.running() {
		m.choose(ev.Protocol, ev.Reason)
		m.sendNext()
	}
}

// onContentDigested compares the content with the declared digest before anything is sent. A copy
// also records the CRC of the content, because the source may deliver different bytes on the next
// read.
func (m *machine) onContentDigested(ev Digested) {
	switch err := m.compare(ev); {
	case err != nil && m.Spec.BetweenServers():
		m.onSourceLost(err)
		return
	case err != nil:
		m.end(PhaseFailed, err)
		return
	}
	m.SHA256 = ev.Sums.Digits("sha256")
	if m.Spec.BetweenServers() {
		m.CRC64 = ev.CRC64
		m.HasCRC64 = true
	}
	m.sendNext()
}

// onSessionOpened records the session before any bytes are sent.
func (m *machine) onSessionOpened(ev SessionOpened) {
	if !m.running() {
		return
	}
	if m.AwaitsSource() { // the session only checked the destination and created nothing
		m.openSource(false)
		return
	}
	protocol := m.Session.Protocol
	reason := m.Session.Reason
	m.Session = ev.Session
	m.Session.Protocol = protocol
	m.Session.Reason = reason
	m.persist()
	m.send(m.Session.Offset)
}

// onSessionFound resumes the upload at the offset reported by the server.
func (m *machine) onSessionFound(ev SessionFound) {
	if !m.running() {
		return
	}
	if !ev.Expires.IsZero() {
		m.Session.Expires = ev.Expires
	}
	size := m.Spec.ContentSize()
	mayBeProcessed := m.Session.Exposed || m.closedOnServer()
	if ev.Offset == 0 && m.Spec.Outgoing.RepeatUnsafe && mayBeProcessed {
		m.MaybeDuplicate = true
	}
	switch {
	case ev.Offset > size:
		m.end(PhaseFailed, errcode.Errorf(errcode.UploadProtocol, "server reported %d of %d bytes received", ev.Offset, size))
	case ev.Offset < m.Session.Offset:
		m.sessionLost(errcode.Errorf(errcode.SessionLost, "server reported %d bytes received, down from %d", ev.Offset, m.Session.Offset))
	case m.Session.MustBeReplaced(ev.Offset):
		left := m.releaseSession("")
		m.removeAll(left)
		m.sendNext()
	default:
		m.recordOffset(ev.Offset)
		m.send(ev.Offset)
	}
}

// closedOnServer reports whether a file server has received the entire file. If the file then disappears, the server
// may have processed and removed it.
func (m *machine) closedOnServer() bool {
	s := &m.Session
	return s.Protocol.WritesFiles() && s.Offset > 0 && s.Offset == m.Spec.ContentSize()
}

func (m *machine) onConfirmed(ev Confirmed) {
	if !m.running() {
		return
	}
	if ev.Synced {
		m.Session.Synced = max(m.Session.Synced, ev.Offset)
	}
	if ev.Offset <= m.Session.Offset {
		return
	}
	m.Session.Offset = ev.Offset
	m.Session.CRC64 = ev.CRC64
	if !ev.Expires.IsZero() {
		m.Session.Expires = ev.Expires
	}
	m.progressed()
	unrecorded := m.Session.Offset - m.PersistedBytes
	interval := max(sendCheckpoint, m.Traits.Checkpoint)
	if m.Session.Protocol.WritesFiles() { // the next attempt resumes at the recorded offset, not the server's
		interval = sendCheckpoint
	}
	due := m.c.Now.Sub(m.Persisted) >= interval
	farBehind := !m.Session.Protocol.HasSession() && unrecorded >= maxUnrecorded
	if due || m.closedOnServer() || farBehind {
		m.persist()
	}
}

// onPartSent saves the state after each uploaded part, because the server cannot be asked later which parts it has.
func (m *machine) onPartSent(ev PartSent) {
	if m.running() && m.Session.Add(ev.Part) {
		m.progressed()
		m.persist()
	}
}

func (m *machine) progressed() {
	m.SourcesTried = 0
	m.clearAttention()
}

func (m *machine) onAnswered(ev Answered) {
	if !m.running() {
		return
	}
	m.recordAttempt(ev.Response.StatusCode, nil)
	m.Response = ev.Response
	m.Answer = ev.Body
	m.AnswerSize = ev.BodySize
	m.CRC64 = ev.CRC64
	m.HasCRC64 = true
	m.Failures = 0
	m.endOutage()
	// Reset the session so that cleanup does not remove the finished upload.
	m.choose(m.Session.Protocol, m.Session.Reason)
	m.delivered(false)
}

// onSendFailed handles a failed upload request.
func (m *machine) onSendFailed(ev SendFailed) {
	if !m.running() {
		return
	}
	m.recordAttempt(ev.Err.Status, ev.Err)
	if ev.Response.StatusCode != 0 {
		m.Response = ev.Response
		m.Answer = ev.Body
		m.AnswerSize = ev.BodySize
	}
	switch {
	case !ev.Unknown:
		m.Session.Sent = false
	case m.Session.Concatenate:
		// The server may already have concatenated the parts, in which case a retry creates a duplicate upload.
		m.MaybeDuplicate = true
	}
	m.noteExposure()
	inSession := m.Session.Protocol.HasSession() && m.Session.URL != ""
	asks := inSession || m.Session.Protocol == outgoing.ProtocolRange
	switch {
	case m.maybeExecuted():
		m.end(PhaseFailed, m.maybeDuplicate(ev.Err))
	case ev.Lost:
		m.sessionLost(ev.Err)
	case ev.Err.Code == errcode.DestExists && m.Spec.IfExists == request.IfExistsSkip && !m.Session.Exposed:
		m.Skipped = true
		m.end(PhaseCompleted, nil)
	case ev.Err.Code == errcode.UploadOffset && asks:
		m.askAgain(ev.Err)
	default:
		m.onSourceFailed(ev.Err)
	}
	sentInVain := ev.Sent && !ev.Unknown
	startsOver := !m.Session.Protocol.Resumes() && !m.Phase.Terminal()
	if sentInVain && startsOver {
		m.Restarts++
	}
}

// noteMaybeConcatenated flags a possible duplicate if all parts were sent. The server may already have concatenated
// them, and the request to do so will be repeated.
func (m *machine) noteMaybeConcatenated() {
	if m.running() && m.Session.Concatenate && m.Session.Bytes() == m.Spec.ContentSize() {
		m.MaybeDuplicate = true
	}
}

// askAgain recovers from an unexpected response during an upload by asking the server, without a backoff, how many
// bytes it has received.
func (m *machine) askAgain(err *errcode.Error) {
	if m.retriesExhausted(m.Spec.Retries) {
		m.end(PhaseFailed, err)
		return
	}
	m.Err = err
	m.do(Halt{})
	m.do(FindSession{})
}

// restartSending starts the upload again, or fails it if the source has changed.
func (m *machine) restartSending(err *errcode.Error) {
	switch err.Code {
	case errcode.SourceChanged:
		m.end(PhaseFailed, err)
	case errcode.SessionLost:
		m.sessionLost(err)
	default:
		m.sendAgain(err)
	}
}

// sessionLost restarts the upload after the server lost the session.
func (m *machine) sessionLost(err *errcode.Error) {
	m.SessionsLost++
	if m.SessionsLost > maxSessionsLost {
		m.end(PhaseFailed, err)
		return
	}
	m.sendAgain(err)
}

// sendAgain drops the session and sends the content again later.
func (m *machine) sendAgain(err *errcode.Error) {
	left := m.dropSession()
	m.retryLater(err, m.Spec.Retries)
	if !m.Phase.Terminal() {
		m.removeAll(left)
	}
}

// dropSession abandons the upload session so that the content is sent again, and returns the partial uploads that must
// be removed from the server. It keeps the protocol and the Sent and Exposed flags, which describe what earlier
// attempts may have done.
func (m *machine) dropSession() []UploadRef {
	if m.Session.Bytes() > 0 {
		m.Restarts++
	}
	m.HighWater = 0
	sent := m.Session.Sent
	exposed := m.Session.Exposed
	left := m.releaseSession("")
	m.Session.Sent = sent
	m.Session.Exposed = exposed
	return left
}

// discardSession marks all of the upload's data on the server for removal. The data is removed only after the mark is
// persisted.
func (m *machine) discardSession() { m.releaseSession(m.Spec.Outgoing.Presigned.AbortURL) }

func (m *machine) releaseSession(abort string) (left []UploadRef) {
	s := &m.Session
	for _, url := range s.Leftovers(abort) {
		left = append(left, UploadRef{Name: string(cmp.Or(s.Protocol, m.Spec.Outgoing.Protocol)), ID: url})
	}
	m.Garbage = append(slices.Clone(m.Garbage), left...)
	m.choose(s.Protocol, s.Reason)
	return left
}

// redirectSending switches an upload to a new URL. The session is dropped if the origin changes,
// because the session's URL is on the old origin. An upload that uses Content-Range or a temporary
// file also drops its session if the path changes.
func (m *machine) redirectSending(url string) {
	s := &m.Session
	origin := place.OriginOf(url) != place.OriginOf(m.Spec.Destination.URL())
	path := place.RedactURL(url) != place.RedactURL(m.Spec.Destination.URL())
	tiedToPath := s.Protocol == outgoing.ProtocolRange || place.SchemeOf(url).ServesFiles()
	losesOrigin := origin && s.Protocol != outgoing.ProtocolS3
	losesPath := path && tiedToPath
	if losesOrigin || losesPath {
		m.dropSession()
	}
	if m.Spec.Outgoing.InPlace && path {
		m.dropSession()
		s.Sent = false
		s.Exposed = false
	}
	if origin && m.Spec.Outgoing.Protocol == outgoing.ProtocolAuto {
		s.Protocol = ""
		s.Reason = ""
	}
	m.Spec.Destination = m.Spec.Destination.MovedTo(place.Of(m.Spec.TargetURL(url)))
	m.SourcesTried = 0
}

// checkSending checks a new URL and new headers for an upload; nil means unchanged.
func (m *machine) checkSending(url *string, headers *[]place.Header) *errcode.Error {
	if !m.uploads() {
		return nil
	}
	if url != nil {
		if err := place.CheckTarget(*url, "url"); err != nil {
			return err
		}
		if err := request.CheckPartToken(&m.Spec.Outgoing, m.Spec.TargetURL(*url)); err != nil {
			return err
		}
	}
	if headers == nil {
		return nil
	}
	return request.CheckUploadHeaders(*headers, len(m.Spec.Outgoing.Form.Parts) > 0)
}

// repeatable reports whether a request that may have been executed can be repeated.
func (s *State) repeatable() bool { return s.isSafeToRepeat() || s.Spec.Outgoing.RepeatUnsafe }

// isSafeToRepeat reports whether the server recognizes a repeated request, or the repetition is
// harmless.
func (s *State) isSafeToRepeat() bool {
	return s.Session.Protocol.Resumes() || s.Spec.Outgoing.IdempotencyKey != "" || outgoing.Idempotent(s.Spec.Method)
}
