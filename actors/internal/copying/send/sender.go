package send

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// maxRefs limits the total length in bytes of an upload's server-assigned part names, because they are stored in the
// transfer's record.
const maxRefs = 1 << 20

// Sender sends the requests for one run of an upload. Each method performs an effect and returns the resulting event,
// or nil if the run was stopped or told to finish.
type Sender struct {
	uploader backend.StreamWriter
	run      *fetch.Run
	content  *Content
	upload   upload.Upload
	report   func(transfer.Event)
	// expected is the content's CRC, if known. mismatch is the error to report once the actual CRC is found to differ.
	expected content.Checksum
	mismatch atomic.Pointer[errcode.Error]
	// completed is set once the server accepts the whole content.
	completed bool

	mu sync.Mutex
	// session is the upload's state on the server, including this run's progress. refs is the total length of its part
	// names.
	session outgoing.Session
	refs    int
}

// NewSender returns a Sender for content. It sets the upload's Open, OpenQuietly, Finishing and Size fields, and also
// Mode unless it is already set. report is called with events while requests are in progress, and must not block for
// long.
func NewSender(far backend.StreamWriter, run *fetch.Run, content *Content, upload upload.Upload, report func(transfer.Event)) *Sender {
	upload.Open = content.Open
	upload.Finishing = run.Finishing
	upload.Size = content.Size()
	upload.OpenQuietly = content.openQuietly
	if upload.Mode == nil && !upload.Outgoing.Spooled {
		upload.Mode = content.mode
	}
	s := &Sender{uploader: far, run: run, content: content, upload: upload, report: report, session: upload.Session}
	for _, p := range s.session.Parts {
		s.refs += len(p.Ref)
	}
	return s
}

// Probe detects the server's upload protocol.
func (s *Sender) Probe(ctx context.Context) transfer.Event {
	choice, f := s.uploader.Probe(ctx, &s.upload)
	if f != nil {
		return s.failed(ctx, f)
	}
	return transfer.Probed{Protocol: choice.Protocol, Reason: choice.Reason}
}

// Open creates the upload session.
func (s *Sender) Open(ctx context.Context) transfer.Event {
	opened, f := s.uploader.OpenSession(ctx, &s.upload)
	switch {
	case f != nil:
		return s.failed(ctx, f)
	case opened.Answer != nil:
		return s.answered(ctx, opened.Answer)
	case opened.Protocol != "":
		return transfer.Probed{Protocol: opened.Protocol, Reason: opened.Reason}
	}
	return transfer.SessionOpened{Session: opened.Session}
}

// Find queries how many bytes the server has received.
func (s *Sender) Find(ctx context.Context) transfer.Event {
	found, f := s.uploader.FindSession(ctx, &s.upload)
	switch {
	case f != nil:
		return s.failed(ctx, f)
	case found.Answer != nil:
		return s.answered(ctx, found.Answer)
	}
	// If the server has more bytes than were recorded, they came from an interrupted request. Count them as progress.
	s.confirmed(ctx, found.Offset, found.Expires, false)
	return transfer.SessionFound{Offset: found.Offset, Expires: found.Expires}
}

// Send sends the data that the server has not received yet.
func (s *Sender) Send(ctx context.Context, from int64) transfer.Event {
	s.run.Connected(1)
	defer s.run.Connected(0)
	defer func() { s.run.RemoveInFlight(s.run.InFlight()) }()
	answer, f := s.uploader.Send(ctx, &s.upload, from, upload.Progress{
		Confirmed: func(offset int64, expires time.Time) { s.confirmed(ctx, offset, expires, false) },
		Synced:    func(offset int64) { s.confirmed(ctx, offset, time.Time{}, true) },
		PartSent:  func(p outgoing.SessionPart) { s.partSent(ctx, p) },
	})
	if f != nil {
		return s.failed(ctx, f)
	}
	return s.answered(ctx, answer)
}

// MayHaveDelivered reports whether the last operation may have written to the final destination, as opposed to an
// upload session or a temporary file.
func (s *Sender) MayHaveDelivered() bool {
	return s.completed || (s.upload.Outgoing.InPlace && s.content.latest.Load() != nil)
}

// Size returns the size of the content in bytes.
func (s *Sender) Size() int64 { return s.content.Size() }

// CRC64 returns the CRC-64/NVME of the first n bytes of the content.
func (s *Sender) CRC64(ctx context.Context, n int64) (uint64, error) {
	return s.content.crc64(ctx, 0, n)
}

// Failed converts an error that occurred before anything was sent into the event to report to the transfer.
func (s *Sender) Failed(ctx context.Context, err error) transfer.Event {
	return s.failed(ctx, &upload.Failure{Err: backend.AsError(err)})
}

// Digest computes the content's SHA-256 and CRC-64/NVME, plus a digest for each of the given algorithms.
func (s *Sender) Digest(ctx context.Context, algorithms []string) transfer.Event {
	if !slices.Contains(algorithms, "sha256") {
		algorithms = append([]string{"sha256"}, algorithms...)
	}
	digester := content.NewDigester(algorithms...)
	crc := crc64nvme.New()
	sinks := []io.Writer{digester, crc}
	if s.content.serverFile != nil {
		sinks = append(sinks, limiter{s.run})
		defer func() { s.run.RemoveInFlight(s.run.InFlight()) }()
	}
	err := s.content.copy(ctx, io.MultiWriter(sinks...), 0, s.content.Size())
	switch lost := s.content.Lost(); {
	case lost != nil:
		return transfer.BodyLost{Err: lost}
	case err != nil && s.content.serverFile != nil:
		return s.failed(ctx, &upload.Failure{Err: asError(err)})
	case err != nil:
		return transfer.StoreFailed{Err: asError(err)}
	}
	return transfer.Digested{Sums: digester.Sums(), CRC64: crc.Sum64()}
}

// limiter applies a run's rate limit to bytes that are read from a server without being sent.
type limiter struct{ run *fetch.Run }

func (l limiter) Write(p []byte) (int, error) {
	if l.run.Finishing() {
		return 0, upload.Stopping().Err
	}
	return len(p), l.run.Sent(len(p))
}

// Expect makes the upload fail unless its bytes have the given CRC-64/NVME. If the bytes are sent
// in order, a mismatch withholds the last bytes, so that the server does not complete the upload.
func (s *Sender) Expect(sum content.Checksum) {
	s.expected = sum
	if s.session.PartSize > 0 {
		return
	}
	s.content.verify = func(ctx context.Context) error {
		crc, err := s.checksum(ctx)
		if err != nil {
			return err
		}
		if e := s.compare(crc, "upload did not complete"); e != nil {
			s.mismatch.Store(e)
			return errcode.Errorf(errcode.SourceChanged, "%s", e.Message)
		}
		return nil
	}
}

func (s *Sender) compare(crc uint64, outcome string) *errcode.Error {
	found := content.CRC64Checksum(crc)
	if s.expected == (content.Checksum{}) || found == s.expected {
		return nil
	}
	return errcode.Errorf(errcode.Mismatch, "source checksum is %s, expected %s; %s", found, s.expected, outcome)
}

// failed converts a failed request into the event to report to the transfer. The event is BodyLost if the source
// content has changed. It returns nil if there is nothing to report because the run was stopped or the request was
// never started.
func (s *Sender) failed(ctx context.Context, f *upload.Failure) transfer.Event {
	lost := cmp.Or(s.mismatch.Load(), s.content.Lost())
	switch {
	case lost != nil:
		return transfer.BodyLost{Err: lost}
	case ctx.Err() != nil, f.Err.Code == errcode.ShuttingDown:
		return nil
	}
	ev := transfer.SendFailed{Err: f.Err, Unknown: f.Unknown, Lost: f.Lost, Sent: f.Sent}
	if from := s.content.serverFile; from != nil && f.Answer == nil && f.Err.Code.Class() == errcode.Transient {
		ev.Err = cmp.Or(from.failure.Load(), f.Err) // a writer may report a failed source as a lost connection
	}
	if a := f.Answer; a != nil {
		ev.Response = a.Redacted
		ev.Body = a.Body
		ev.BodySize = a.Size
	}
	return ev
}

// confirmed reports the offset that the server acknowledged, along with the checksum up to that offset.
func (s *Sender) confirmed(ctx context.Context, offset int64, expires time.Time, synced bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.session.Offset
	repeated := offset == known && !synced
	outOfRange := offset < known || offset > s.content.Size()
	if repeated || outOfRange {
		return
	}
	crc, err := s.content.crc64(ctx, known, offset-known)
	if err != nil {
		// The error can be ignored, because the next request will fail with the source's error.
		return
	}
	s.session.Offset = offset
	s.session.CRC64 = backend.CombineCRC64(s.session.CRC64, crc, offset-known)
	s.content.forget(known, offset-known)
	s.run.RemoveInFlight(offset - known)
	s.report(transfer.Confirmed{Offset: offset, CRC64: s.session.CRC64, Expires: expires, Synced: synced})
}

// partSent reports a part that the server acknowledged, along with its checksum.
func (s *Sender) partSent(ctx context.Context, p outgoing.SessionPart) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.session.Has(p.Number) || s.refs+len(p.Ref) > maxRefs {
		return
	}
	crc, err := s.content.crc64(ctx, p.Offset, p.Size)
	if err != nil {
		return
	}
	p.CRC64 = crc
	s.refs += len(p.Ref)
	s.session.Add(p)
	s.content.forget(p.Offset, p.Size)
	s.run.RemoveInFlight(p.Size)
	s.report(transfer.PartSent{Part: p})
}

// answered returns the event that reports the server's response to a completed upload.
func (s *Sender) answered(ctx context.Context, a *upload.Answer) transfer.Event {
	s.completed = true
	crc, err := s.checksum(ctx)
	if err != nil {
		return s.unreadable(ctx, err)
	}
	if e := s.compare(crc, "destination content does not match the source"); e != nil {
		return transfer.BodyLost{Err: e}
	}
	return transfer.Answered{Response: a.Redacted, Body: a.Body, BodySize: a.Size, CRC64: crc}
}

// checksum returns the CRC-64/NVME of the whole content. It combines the saved checksums of the ranges that the server
// has confirmed with those of the remaining ranges.
func (s *Sender) checksum(ctx context.Context) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.session.Offset
	crc := s.session.CRC64
	for _, p := range s.session.Parts {
		if p.Offset < at {
			continue
		}
		gap, err := s.content.crc64(ctx, at, p.Offset-at)
		if err != nil {
			return 0, err
		}
		crc = backend.CombineCRC64(crc, gap, p.Offset-at)
		crc = backend.CombineCRC64(crc, p.CRC64, p.Size)
		at = p.Offset + p.Size
	}
	rest, err := s.content.crc64(ctx, at, s.content.Size()-at)
	return backend.CombineCRC64(crc, rest, s.content.Size()-at), err
}

// unreadable returns the event for an upload whose checksum is unknown because the content cannot be read.
func (s *Sender) unreadable(ctx context.Context, err error) transfer.Event {
	return s.failed(ctx, &upload.Failure{Err: asError(err), Unknown: true})
}
