package transfer

import (
	"cmp"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A copy between two servers is an upload whose source is opened first. If the source has a size,
// supports ranges and has a strong validator, each range is read from the source as it is sent. Any
// other source is first spooled (stored temporarily), and the upload reads the spooled content.
// State.Gen holds the version of the source.

// AwaitsSource reports whether the transfer is a copy between two servers that must open or spool its source before it
// can send anything.
func (s *State) AwaitsSource() bool {
	return s.Spec.BetweenServers() && !s.Gen.Resumable && s.Gen.SpoolPin == request.Pin{}
}

// prepareSource opens the source of a server-to-server copy. If the destination is a file server, it is checked first,
// so that the source is not downloaded in vain when the login is wrong or the file already exists.
func (m *machine) prepareSource() {
	switch s := &m.Session; {
	case !m.Spec.Destination.Scheme().ServesFiles(), s.URL != "", s.Exposed:
		m.openSource(false)
	case s.Protocol == "":
		m.do(Probe{})
	default:
		m.do(OpenSession{})
	}
}

// openSource requests the source from its first byte. If whole is true, the request has no Range header.
func (m *machine) openSource(whole bool) {
	whole = whole || m.Spec.MayGrow(m.Spec.Source.Place) || m.fallback(FallbackWhole) != nil
	m.addAttempt(Attempt{Time: m.c.Now, URL: place.RedactLocation(m.Spec.Source.URL()), Node: m.c.Node, Whole: whole})
	m.do(Open{URL: m.Spec.Source.URL(), Whole: whole})
}

// openedWhole reports whether the last request for the source had no Range header.
func (m *machine) openedWhole() bool {
	last := len(m.History) - 1
	return last >= 0 && m.History[last].Whole
}

func (m *machine) onSourceOpenFailed(err *errcode.Error) {
	permanentStatus := err.Status != 0 && err.Code.Class() == errcode.Permanent
	refused := err.Code == errcode.Range || permanentStatus
	switch {
	case refused && !m.openedWhole() && !m.Outlasts(err):
		m.openSource(true) // some servers reject only range requests
	case err.Code.Class() == errcode.Restart && !m.openedWhole():
		m.onSourceLost(err)
	default:
		m.onSourceFailed(err)
	}
}

// maxSpooledOnce is the size in bytes of the largest source that is saved to temporary storage in case its server
// allows only one download.
const maxSpooledOnce = 1 << 30

// onSourceOpened decides whether the source is streamed or spooled.
func (m *machine) onSourceOpened(ev Opened) {
	if ev.PageErr != nil {
		m.recordAttempt(ev.Response.StatusCode, ev.PageErr)
		m.onRefused(ev.PageErr)
		return
	}
	m.recordAttempt(ev.Response.StatusCode, nil)
	if err := cmp.Or(m.checkDeclaredSize(ev.Size), m.checkNotShrunk(ev.announcedSize())); err != nil {
		m.end(PhaseFailed, err)
		return
	}
	resumable := ev.Ranges && ev.Validator.Strong() && !m.openedWhole()
	streamed := ev.Size == 0 || (ev.Size > 0 && resumable)
	fitsSpool := ev.Spool != "" && 0 < ev.Size && ev.Size <= maxSpooledOnce
	if ev.OpenOnce && fitsSpool {
		streamed = false // each stream and each retry of the upload would open the source again
	}
	m.Gen = Generation{Number: max(m.Gen.Number, 1), Validator: ev.Validator, Resumable: streamed, Warning: ev.Warning}
	m.Gen.Metadata = m.keptMetadata(&ev)
	if !streamed || alwaysVerified(ev.Checksum, m.Spec.Source.Place) {
		m.Gen.ServerChecksum = ev.Checksum
	}
	switch {
	case streamed:
		m.sendSource(ev.Size)
	case ev.Spool == "":
		m.end(PhaseFailed, errcode.Errorf(errcode.NoRanges,
			"source does not report a size or version or support ranges, and this node has no spool folder; download the file first"))
	default:
		if m.Spool == "" {
			m.Spool = ev.Spool
			m.persist() // so that the spooled content is always cleaned up
		}
		m.do(SpoolSource{})
	}
}

func (m *machine) onSourceSpooled(ev SourceSpooled) {
	if !m.running() {
		return
	}
	if err := m.checkDeclaredSize(ev.Pin.Size); err != nil {
		m.end(PhaseFailed, err)
		return
	}
	m.Gen.SpoolPin = ev.Pin
	m.warnIfShort(ev.Pin.Size, ev.ReportedSize)
	m.warnOfIncomplete(ev.Warning)
	m.sendSource(ev.Pin.Size)
}

// sendSource records the source's version and starts the upload.
func (m *machine) sendSource(size int64) {
	m.Spec.Outgoing.SourcePin = request.Pin{Size: size, Modified: m.Gen.Validator.Modified()}
	if err := request.CheckPresigned(&m.Spec); err != nil {
		m.end(PhaseFailed, err)
		return
	}
	m.persist()
	m.addAttempt(Attempt{Time: m.c.Now, URL: place.RedactLocation(m.Spec.Destination.URL()), Node: m.c.Node})
	m.sendNext()
}

// onSourceLost handles a source that can no longer supply the version being copied. The upload cannot have completed,
// because the end of the content was never sent.
func (m *machine) onSourceLost(err *errcode.Error) {
	// If the source has no modification date, treat the first change of its entity tag as a new
	// version. Further changes mean that the server's tags are unstable.
	newTag := err.Code == errcode.OtherCopy && m.Gen.Validator.LastModified == ""
	switch {
	case err.Code == errcode.Mismatch:
		if !m.mayFetchAgain() || !m.mayStartOver() {
			m.end(PhaseFailed, err)
			return
		}
		m.Changes++
	case m.Outlasts(err), err.Code.Class() == errcode.Transient && !newTag && !m.hasFailedTooOften():
		// Retry, because the host name may resolve to several servers, and one of the others may still have the version
		// being copied.
		m.Session.Sent = m.Session.Sent && m.Spec.Outgoing.InPlace
		m.retryLater(err, m.Spec.Retries)
		return
	case err.Code == errcode.SourceChanged, newTag && m.Changes == 0:
		m.Changes++
	default:
		m.fallBack(FallbackWhole, 0, err)
	}
	if m.Changes > errcode.MaxRestarts || !m.mayStartOver() {
		m.end(PhaseFailed, errcode.Errorf(errcode.SourceChanged, "%s", err.Message))
		return
	}
	m.Session.Sent = false
	left := m.dropSession()
	m.forgetSource()
	m.Err = err
	m.halt()
	m.queue(time.Time{})
	m.removeAll(left)
}

// mayStartOver reports whether the upload can start over with different content, which must
// completely replace the bytes already sent.
func (m *machine) mayStartOver() bool {
	s := &m.Session
	o := &m.Spec.Outgoing
	switch {
	case m.AwaitsSource():
		return true
	case o.InPlace:
		return !s.Sent && !s.Exposed
	}
	return s.Protocol != outgoing.ProtocolRange && o.IdempotencyKey == ""
}

// forgetSource clears the recorded source version, so that the next attempt reopens the source.
func (m *machine) forgetSource() {
	m.Gen = Generation{Number: m.Gen.Number + 1}
	m.Spec.Outgoing.SourcePin = request.Pin{}
	m.SHA256 = ""
	m.CRC64 = 0
	m.HasCRC64 = false
}

// retrySource is called when a failed copy between two servers is retried. If the source's content caused the failure
// and nothing was uploaded, it forgets the recorded source version so that the source is opened again.
func (m *machine) retrySource() {
	if !m.Spec.BetweenServers() || m.Err == nil || m.Session.Bytes() > 0 {
		return
	}
	switch m.Err.Code {
	case errcode.SourceChanged, errcode.Mismatch, errcode.Presigned:
		m.forgetSource()
	}
}
