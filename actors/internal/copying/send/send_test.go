package send

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/minio/crc64nvme"
	"go.uber.org/goleak"

	"godwit/actors/actorstest"
	"godwit/actors/internal/copying/fetch"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const chunk = 3 << 20

// rig is an upload of a form: a text, a stored source, an empty one, and a text.
type rig struct {
	*testing.T
	objects *actorstest.Objects
	calls   *storagetest.Faults
	far     *actorstest.UploadServer
	run     *fetch.Run
	upload  upload.Upload
	form    []request.Segment
	want    []byte
	sent    int64
	events  []transfer.Event
}

func newRig(t *testing.T, protocol outgoing.Protocol) *rig {
	r := &rig{T: t, objects: actorstest.NewObjects(backend.Limits{}), far: actorstest.NewUploadServer(t, protocol, chunk), run: fetch.NewRun(t.Context())}
	r.calls = storagetest.NewFaults(t, nil)
	source := make([]byte, 4*chunk+17)
	_, _ = rand.NewChaCha8([32]byte{}).Read(source) // never fails
	r.objects.Publish("/source", source)
	r.objects.Publish("/empty", nil)
	r.form = []request.Segment{
		{Text: []byte("before")}, {Source: place.Of("/source"), Pin: r.pin("/source")}, {Source: place.Of("/empty"), Pin: r.pin("/empty")}, {Text: []byte("after")},
	}
	r.want = append(append([]byte("before"), source...), "after"...)
	r.upload = upload.Upload{URL: "https://far.example/a", Session: outgoing.Session{Protocol: protocol, PartSize: chunk}}
	return r
}

func (r *rig) pin(name string) request.Pin {
	info, err := r.objects.Stat(r.Context(), storagetest.At(name))
	if err != nil {
		r.Fatal(err)
	}
	return PinOf(info)
}

// storedIn returns the sources of segments that are in a store.
func storedIn(store backend.Opener) func(request.Segment) Source {
	return func(s request.Segment) Source {
		return &Pinned{Store: store, URL: "file://" + s.Source.URL(), Pin: s.Pin, What: "the source"}
	}
}

func (r *rig) content() *Content {
	store := r.calls.Objects(r.objects)
	return NewContent(r.run, r.form, storedIn(store), func(n int64) { r.sent += n })
}

// do makes one request, and applies the reported progress to the session.
func (r *rig) do(work func(*Sender, context.Context) transfer.Event) transfer.Event {
	s := NewSender(r.far, r.run, r.content(), r.upload, func(ev transfer.Event) {
		r.events = append(r.events, ev)
		switch ev := ev.(type) {
		case transfer.Confirmed:
			r.upload.Session.Offset = ev.Offset
			r.upload.Session.CRC64 = ev.CRC64
		case transfer.PartSent:
			r.upload.Session.Parts = append(r.upload.Session.Parts, ev.Part)
		}
	})
	return work(s, r.run.Context())
}

func (r *rig) send(from int64) transfer.Event {
	return r.do(func(s *Sender, c context.Context) transfer.Event { return s.Send(c, from) })
}

// complete fails the test unless all content arrived with the right checksum.
func (r *rig) complete(ev transfer.Event) {
	r.Helper()
	answered, ok := ev.(transfer.Answered)
	if !ok || answered.CRC64 != crc64nvme.Checksum(r.want) {
		r.Fatalf("ended with %T %+v, want the checksum %x", ev, ev, crc64nvme.Checksum(r.want))
	}
	if got := r.far.Arrived(r.upload.URL); len(got) != 1 || !bytes.Equal(got[0], r.want) {
		r.Fatalf("%d uploads arrived, or other bytes", len(got))
	}
	if r.run.InFlight() != 0 || r.sent != r.far.Read() || r.run.OnWire() != r.far.Read() {
		r.Errorf("%d in flight, %d sent, %d on the wire, %d came", r.run.InFlight(), r.sent, r.run.OnWire(), r.far.Read())
	}
}

func (r *rig) checkEvents() {
	r.Helper()
	for _, ev := range r.events {
		switch ev := ev.(type) {
		case transfer.Confirmed:
			if ev.CRC64 != crc64nvme.Checksum(r.want[:ev.Offset]) {
				r.Errorf("the checksum of %d bytes is wrong", ev.Offset)
			}
		case transfer.PartSent:
			if p := ev.Part; p.CRC64 != crc64nvme.Checksum(r.want[p.Offset:p.Offset+p.Size]) {
				r.Errorf("the checksum of part %d is wrong", p.Number)
			}
		}
	}
}

var allProtocols = []outgoing.Protocol{outgoing.ProtocolPut, outgoing.ProtocolTus, outgoing.ProtocolRange, outgoing.ProtocolS3}

func TestSendsAll(t *testing.T) {
	speedtest.Slow(t)
	for _, protocol := range allProtocols {
		t.Run(string(protocol), func(t *testing.T) {
			r := newRig(t, protocol)
			if protocol == outgoing.ProtocolTus {
				opened := r.do((*Sender).Open).(transfer.SessionOpened)
				opened.Session.Protocol = protocol
				r.upload.Session = opened.Session
			}
			r.complete(r.send(0))
			r.checkEvents()
			if protocol != outgoing.ProtocolPut && len(r.events) == 0 {
				t.Error("nothing was reported")
			}
		})
	}
}

// TestGoesOn interrupts an upload at many points and resumes it from the reported progress. Bytes
// that the server has beyond that point are read again for their checksum, but not sent.
func TestGoesOn(t *testing.T) {
	speedtest.Slow(t)
	for _, cut := range []int64{1, chunk - 1, 2 << 20, 100_000} {
		r := newRig(t, outgoing.ProtocolRange)
		sends := 0
		r.far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Op == actorstest.OpSend {
				sends++
			}
			if c.Op == actorstest.OpSend && sends%2 == 0 {
				return actorstest.ServerFault{Cut: cut}
			}
			return actorstest.ServerFault{}
		}
		ev := r.send(0)
		for range 100 {
			failed, ok := ev.(transfer.SendFailed)
			if !ok {
				break
			}
			if failed.Err.Code != errcode.Reset {
				t.Fatalf("cut at %d: %v", cut, failed.Err)
			}
			ev = r.do((*Sender).Find)
			if found, ok := ev.(transfer.SessionFound); ok {
				ev = r.send(found.Offset)
			}
		}
		r.checkEvents()
		if answered, ok := ev.(transfer.Answered); !ok || answered.CRC64 != crc64nvme.Checksum(r.want) {
			t.Fatalf("cut at %d: ended with %T", cut, ev)
		}
		if got := r.far.Arrived(r.upload.URL); len(got) != 1 || !bytes.Equal(got[0], r.want) {
			t.Errorf("cut at %d: other bytes arrived", cut)
		}
		if r.far.Read() != int64(len(r.want)) {
			t.Errorf("cut at %d: %d bytes came, of %d", cut, r.far.Read(), len(r.want))
		}
	}
}

// TestAnswerFoundLater finds a completed upload with a new sender that has read nothing.
func TestAnswerFoundLater(t *testing.T) {
	r := newRig(t, outgoing.ProtocolRange)
	r.far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
		return actorstest.ServerFault{LostReply: c.From+c.Size == int64(len(r.want))}
	}
	if _, ok := r.send(0).(transfer.SendFailed); !ok {
		t.Fatal("the reply was not lost")
	}
	r.complete(r.do((*Sender).Find))
}

// TestSourceChanges changes the source during an upload: nothing of the new content is sent, and
// there is no retry.
func TestSourceChanges(t *testing.T) {
	for name, change := range map[string]func(r *rig){
		"other":   func(r *rig) { r.objects.Publish("/source", []byte("other")) },
		"missing": func(r *rig) { r.objects.Unpublish("/source") },
	} {
		for _, protocol := range allProtocols[2:] {
			r := newRig(t, protocol)
			r.far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
				if c.From > 0 {
					faulttest.Hit(t)
					change(r)
				}
				return actorstest.ServerFault{}
			}
			ev, ok := r.send(0).(transfer.BodyLost)
			if !ok || ev.Err.Code != errcode.SourceChanged {
				t.Errorf("source %s, protocol %s: send = %T with error %v, want BodyLost with %s",
					name, protocol, ev, ev.Err, errcode.SourceChanged)
			}
			if len(r.far.Arrived(r.upload.URL)) > 0 || r.far.Read() > chunk {
				t.Errorf("%s, %s: %d bytes were sent", name, protocol, r.far.Read())
			}
			if _, ok := r.do(digest).(transfer.BodyLost); !ok {
				t.Errorf("%s: a digest was made", name)
			}
		}
	}
}

// TestStoreAway: an unavailable store is a temporary error.
func TestStoreAway(t *testing.T) {
	r := newRig(t, outgoing.ProtocolPut)
	r.calls.Hook = storagetest.FailOps(storagetest.Refused(), storagetest.OpOpen)
	if ev, ok := r.send(0).(transfer.SendFailed); !ok || ev.Err.Code != errcode.StoreUnavailable {
		t.Errorf("send without the store = %T %+v, want SendFailed with %s", ev, ev, errcode.StoreUnavailable)
	}
	if ev, ok := r.do(digest).(transfer.StoreFailed); !ok || ev.Err.Code != errcode.StoreUnavailable {
		t.Errorf("digest without the store = %T %+v, want StoreFailed with %s", ev, ev, errcode.StoreUnavailable)
	}
}

// TestFinishing ends a run after the current chunk, without a failure.
func TestFinishing(t *testing.T) {
	r := newRig(t, outgoing.ProtocolRange)
	r.far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
		if c.From == chunk {
			faulttest.Hit(t)
			r.run.Finish()
		}
		return actorstest.ServerFault{}
	}
	if ev := r.send(0); ev != nil {
		t.Errorf("send in a run that is told to finish = %T %+v, want no event", ev, ev)
	}
	if r.upload.Session.Offset != 2*chunk || r.far.Read() != 2*chunk {
		t.Errorf("%d confirmed, %d came", r.upload.Session.Offset, r.far.Read())
	}
	r.run = fetch.NewRun(t.Context())
	r.sent = 0
	ev, ok := r.send(2 * chunk).(transfer.Answered)
	if !ok || ev.CRC64 != crc64nvme.Checksum(r.want) {
		t.Errorf("send of the rest: Answered is %t with CRC64 %x, want true with %x", ok, ev.CRC64, crc64nvme.Checksum(r.want))
	}
}

// TestStopped: a stopped run reports nothing.
func TestStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, outgoing.ProtocolPut)
		r.far.Script = func(actorstest.ServerCall) actorstest.ServerFault { return actorstest.ServerFault{Rate: 1 << 20} }
		time.AfterFunc(time.Second, r.run.Stop)
		if ev := r.send(0); ev != nil {
			t.Errorf("send in a stopped run = %T %+v, want no event", ev, ev)
		}
	})
}

// TestRateLimit sends as fast as allowed, and counts what is in flight.
func TestRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, outgoing.ProtocolRange)
		r.run.Limit(1 << 20)
		began := time.Now()
		var most int64
		r.far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			faulttest.Hit(t)
			most = max(most, r.run.InFlight())
			return actorstest.ServerFault{}
		}
		r.complete(r.send(0))
		want := time.Duration(len(r.want)) * time.Second / (1 << 20)
		if took := time.Since(began); took < want*9/10 || took > want*11/10 {
			t.Errorf("took %v, want about %v", took, want)
		}
		if most > 0 {
			t.Errorf("%d bytes in flight when all were confirmed", most)
		}
	})
}

// TestReader reads ranges of the content with Read and WriteTo.
func TestReader(t *testing.T) {
	r := newRig(t, outgoing.ProtocolPut)
	c := r.content()
	size := int64(len(r.want))
	for _, at := range [][2]int64{{0, size}, {0, 0}, {size, size}, {3, 9}, {size - 3, size}, {6, size - 5}, {size - 6, size}, {1 << 20, 2 << 20}} {
		body, err := c.Open(t.Context(), at[0], at[1]-at[0])
		if err != nil {
			t.Fatal(err)
		}
		var got bytes.Buffer
		if at[0]%2 == 0 {
			_, err = io.Copy(&got, body)
		} else {
			_, err = io.Copy(&got, struct{ io.Reader }{body})
		}
		if err != nil || body.Close() != nil || body.Close() != nil || !bytes.Equal(got.Bytes(), r.want[at[0]:at[1]]) {
			t.Errorf("%v: %d bytes, %v", at, got.Len(), err)
		}
		if _, err := body.Read(make([]byte, 1)); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%v: read after Close: %v", at, err)
		}
		crc, err := c.crc64(t.Context(), at[0], at[1]-at[0])
		if err != nil || crc != crc64nvme.Checksum(r.want[at[0]:at[1]]) {
			t.Errorf("%v: checksum %x, %v", at, crc, err)
		}
	}
	for _, at := range [][2]int64{{-1, 1}, {0, size + 1}, {size + 1, 0}, {1, -1}} {
		if _, err := c.Open(t.Context(), at[0], at[1]); err == nil {
			t.Errorf("%v was opened", at)
		}
	}
}

// TestReadFails fails in the middle of the content: an error of the store is retried, a source
// that ends early has changed.
func TestReadFails(t *testing.T) {
	for name, test := range map[string]struct {
		err  error
		code errcode.Code
	}{
		"fails":     {&storage.Error{Kind: storage.ErrUnavailable}, errcode.StoreUnavailable},
		"ends":      {io.EOF, errcode.SourceChanged},
		"is broken": {&storage.Error{Kind: storage.ErrUnavailable, Err: io.ErrUnexpectedEOF}, errcode.StoreUnavailable},
	} {
		r := newRig(t, outgoing.ProtocolPut)
		store := failing{r.objects, test.err}
		c := NewContent(r.run, r.form, storedIn(store), func(int64) {})
		body, err := c.Open(t.Context(), 0, c.Size())
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(body)
		if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Code != test.code || len(got) != len("before")+100 {
			t.Errorf("%s: %v after %d bytes", name, err, len(got))
		}
		if lost := c.Lost() != nil; lost != (test.code == errcode.SourceChanged) {
			t.Errorf("%s: lost %v", name, c.Lost())
		}
		if body.Close() != nil {
			t.Error("close failed")
		}
	}
}

// failing is a store whose objects fail after 100 bytes.
type failing struct {
	backend.PartWriter
	err error
}

func (f failing) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	resp, err := f.PartWriter.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	stream := io.MultiReader(io.LimitReader(resp.Body, 100), iotest.ErrReader(f.err))
	return backend.StoredResponse(req, resp.File, io.NopCloser(stream))
}

// longRefs gives each part a very long name.
type longRefs struct{ *actorstest.UploadServer }

func (w longRefs) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	report := p.PartSent
	p.PartSent = func(part outgoing.SessionPart) {
		part.Ref = strings.Repeat("x", 400<<10)
		report(part)
	}
	return w.UploadServer.Send(ctx, u, from, p)
}

// TestLongNames checks that names that do not fit into a record are omitted, and that the upload
// continues.
func TestLongNames(t *testing.T) {
	r := newRig(t, outgoing.ProtocolS3)
	parts := 0
	s := NewSender(longRefs{r.far}, r.run, r.content(), r.upload, func(ev transfer.Event) {
		if _, ok := ev.(transfer.PartSent); ok {
			parts++
		}
	})
	r.complete(s.Send(t.Context(), 0))
	if parts != 2 {
		t.Errorf("%d parts were reported, want those whose names are a mebibyte together", parts)
	}
}

func digest(s *Sender, ctx context.Context) transfer.Event { return s.Digest(ctx, nil) }

func TestRepeatedRequestIsNoProgress(t *testing.T) {
	r := newRig(t, outgoing.ProtocolPut)
	c := r.content()
	for range 3 {
		body, err := c.Open(t.Context(), 0, c.Size())
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, body)
		body.Close()
	}
	if got := r.run.InFlight(); got != c.Size() {
		t.Errorf("%d bytes are in flight, want %d", got, c.Size())
	}
}
