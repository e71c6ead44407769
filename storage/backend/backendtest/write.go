package backendtest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptrace"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/outflow"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// testPartWriter checks that files written by the backend can be read back. Package storagetest covers the full
// PartWriter contract.
func (p Place) testPartWriter(t *testing.T) {
	var meter outflow.Meter
	ctx := outflow.WithMeter(t.Context(), &meter)
	store := p.Backend.(backend.PartWriter)
	for i, name := range p.oddNames() {
		name := "parts/" + name
		want := noise(6, i)
		options := backend.CompleteOptions{Token: "put", Size: int64(i), CRC64: crc64nvme.Checksum(want)}
		_, err := store.Put(ctx, p.at(name), want, options)
		must(t, err)
		p.expectFile(t, name, want)
	}

	const name = "parts/in reverse"
	partSize := max(store.Limits().MinPart, 1000)
	want := noise(7, int(partSize)+100)
	size := int64(len(want))
	up, err := store.Begin(ctx, p.at(name), backend.BeginOptions{Token: "parts", Size: size})
	must(t, err)
	parts := make([]backend.Part, 2)
	order := []int{1, 0}
	if store.Limits().InOrder {
		order = []int{0, 1}
	}
	for _, i := range order {
		offset := int64(i) * partSize
		w, err := store.OpenPart(ctx, up, i+1, offset, min(partSize, size-offset))
		must(t, err)
		_, err = w.ReadFrom(bytes.NewReader(want[offset:]))
		must(t, err)
		if i == 0 && p.Root.Scheme().HasBuckets() && !p.AppendsRepeats {
			abandonCommit(ctx, t, w)
		}
		parts[i], err = w.Commit(ctx)
		must(t, err)
	}
	p.expectNoFile(t, name)
	_, err = store.Complete(ctx, up, parts, backend.CompleteOptions{
		Token: "parts",
		Size:  size,
		CRC64: crc64nvme.Checksum(want),
	})
	must(t, err)
	if _, got, err := p.read(t, p.at(name).Request()); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d of %d bytes, %v", len(got), size, err)
	}
	if p.Root.Scheme().HasBuckets() && meter.Sent() < size {
		t.Errorf("progress counts %d of %d bytes", meter.Sent(), size)
	}
}

// abandonCommit cancels a commit once its request is sent, as a transfer does with a slow part. The server may then
// store that request before or after the next one.
func abandonCommit(ctx context.Context, t *testing.T, sink backend.PartSink) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var observed atomic.Bool
	ctx = outflow.WithObserver(ctx, func(context.Context, *outflow.Flow) { observed.Store(true) })
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) {
		if observed.Load() {
			cancel()
		}
	}})
	_, _ = sink.Commit(ctx) // the response may arrive first
	if !observed.Load() {
		t.Error("the part's request cannot be observed")
	}
}

// sending drives an upload by calling a StreamWriter's methods in the same order as the transfer engine.
type sending struct {
	backend.StreamWriter
	upload.Upload
}

func (p Place) sending(name string, content []byte) *sending {
	at := p.at(name)
	return &sending{p.Backend.(backend.StreamWriter), upload.Upload{
		URL:     at.URL(),
		Headers: at.Headers,
		Network: at.Network,
		Method:  http.MethodPut,
		Name:    path.Base(name),
		Size:    int64(len(content)),
		Open: func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(content[offset : offset+length])), nil
		},
	}}
}

// prepare selects the upload protocol and creates or looks up the session. It returns the server's final response if
// the server already has all of the content.
func (s *sending) prepare(ctx context.Context) (*upload.Answer, *upload.Failure) {
	if s.Session.Protocol == "" {
		choice, f := s.Probe(ctx, &s.Upload)
		if f != nil {
			return nil, f
		}
		s.Session.Protocol = choice.Protocol
	}
	if s.Session.URL != "" {
		found, f := s.FindSession(ctx, &s.Upload)
		if f == nil {
			s.Session.Offset = found.Offset
		}
		if f != nil || found.Answer != nil || !s.Session.MustBeReplaced(found.Offset) {
			return found.Answer, f
		}
		_ = s.Discard(ctx, &s.Upload, s.Session.URL) // the server may still hold a lock on the file
	}
	if !s.Session.Protocol.HasSession() {
		return nil, nil
	}
	opened, f := s.OpenSession(ctx, &s.Upload)
	if f == nil {
		opened.Protocol = s.Session.Protocol
		s.Session = opened.Session
	}
	return opened.Answer, f
}

// attempt resumes the upload and runs until it is complete or fails.
func (s *sending) attempt(ctx context.Context) *errcode.Error {
	answer, f := s.prepare(ctx)
	if answer == nil && f == nil {
		var mu sync.Mutex // guards the session
		u := s.Upload
		confirm := func(offset int64, synced bool) {
			mu.Lock()
			defer mu.Unlock()
			s.Session.Offset = max(s.Session.Offset, offset)
			if synced {
				s.Session.Synced = max(s.Session.Synced, offset)
			}
		}
		_, f = s.Send(ctx, &u, u.Session.Offset, upload.Progress{
			Confirmed: func(offset int64, _ time.Time) { confirm(offset, false) },
			Synced:    func(offset int64) { confirm(offset, true) },
			PartSent:  func(outgoing.SessionPart) {},
		})
	}
	if f == nil {
		return nil
	}
	if f.Lost || f.Err.Code == errcode.SessionLost {
		s.Session = outgoing.Session{Protocol: s.Session.Protocol}
	}
	return f.Err
}

func (p Place) testStreamWriter(t *testing.T) {
	files := map[string][]byte{}
	for _, size := range sizes {
		files[fmt.Sprint("stream/new folder/", size)] = noise(8, size)
	}
	for _, name := range p.oddNames() {
		files["stream/"+name] = []byte(name)
	}
	for name, want := range files {
		var meter outflow.Meter
		if e := p.sending(name, want).attempt(outflow.WithMeter(t.Context(), &meter)); e != nil {
			t.Fatalf("uploading %q failed: %v", name, e)
		}
		if meter.Sent() < int64(len(want)) {
			t.Errorf("progress of %q counts %d of %d bytes", name, meter.Sent(), len(want))
		}
		p.expectFile(t, name, want)
	}

	const name = "stream/exists"
	p.Files.Put(t, name, []byte("the old content"), longAgo)
	if p.Root.Scheme().ServesFiles() {
		if e := p.sending(name, []byte("new")).attempt(t.Context()); e == nil || e.Code != errcode.DestExists {
			t.Errorf("writing over a file without Replace: %v", e)
		}
		p.expectFile(t, name, []byte("the old content"))
	}
	s := p.sending(name, []byte("new"))
	s.Replace = true
	if e := s.attempt(t.Context()); e != nil {
		t.Fatalf("writing over a file with Replace failed: %v", e)
	}
	p.expectFile(t, name, []byte("new"))
}

func (p Place) testDiscard(t *testing.T) {
	const name = "discard/file"
	s := p.sending(name, noise(9, 1000))
	if _, f := s.prepare(t.Context()); f != nil {
		t.Fatal(f.Err)
	}
	p.expectNoFile(t, name)
	for n := 0; n < 2 && s.Session.URL != ""; n++ {
		if e := s.Discard(t.Context(), &s.Upload, s.Session.URL); e != nil {
			t.Errorf("call %d of Discard: %v", n+1, e)
		}
	}
	p.expectNoFile(t, name)
}

// testCutWrites drops the connections at various points during an upload. Afterwards the file must be either absent or
// complete, and it must be complete once the upload is resumed.
func (p Place) testCutWrites(t *testing.T) {
	const size = 400_000
	want := noise(10, size)
	random := rand.New(rand.NewPCG(1, 2))
	failures := 0
	for n := range cutCases {
		name := fmt.Sprint("cut/write ", n)
		s := p.sending(name, want)
		budget := []int64{random.Int64N(1500), random.Int64N(size), size - 1, size + random.Int64N(3000)}[n%4]
		p.Relay.CutAfter(budget)
		e := s.attempt(t.Context())
		p.Relay.CutAfter(-1)
		if got, exists := p.Files.Get(t, name); exists && !bytes.Equal(got, want) {
			t.Fatalf("cut after %d bytes: %d other bytes are published", budget, len(got))
		}
		if e != nil {
			failures++
		}
		// Allow several attempts, because one is wasted if the session was lost. Before the deadline, don't count
		// attempts that find the server unavailable, since the interrupted request may still hold a lock on the file.
		for retries, deadline := 0, time.Now().Add(time.Minute); e != nil && retries < 3; {
			if e = s.attempt(t.Context()); e == nil || e.Code != errcode.StatusRetry || time.Now().After(deadline) {
				retries++
			}
		}
		if e != nil {
			t.Fatalf("cut after %d bytes: resuming fails: %v", budget, e)
		}
		p.expectFile(t, name, want)
	}
	if failures == 0 {
		t.Error("no write failed: the backend does not connect through the relay")
	}
}
