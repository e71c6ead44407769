package systemtest

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/record"
	"godwit/storage/backend/webtest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const (
	farURL   = "https://far.example/put?token=SECRET"
	sourceAt = "file:///sources/a"
	chunk    = partSize
)

// inUpload runs a test in virtual time, with an upload server and a source of the given number of
// chunks.
func inUpload(t *testing.T, protocol outgoing.Protocol, chunks int, test func(b *bubble, far *actorstest.UploadServer)) {
	t.Helper()
	inBubble(t, 1, func(b *bubble) {
		far := b.farSide(protocol, chunks)
		test(b, far)
	})
}

func (b *bubble) farSide(protocol outgoing.Protocol, chunks int) *actorstest.UploadServer {
	far := actorstest.NewUploadServer(protocol, chunk)
	b.config = func(c *actors.Config) {
		actorstest.UseUploads(c.Backends, far)
		c.SpoolURL = "file:///spool/"
	}
	b.objects.Publish("/sources/a", contentOf(chunks))
	return far
}

// contentOf returns content that is slightly shorter than the given number of chunks.
func contentOf(chunks int) []byte {
	content := webtest.Content{Seed: 7, Generation: 1, Size: int64(chunks)*chunk - 11}
	out, err := io.ReadAll(content.Reader(0))
	if err != nil {
		panic(err)
	}
	return out
}

// uploadSpec is an upload of the source, as request.Normalize would leave it.
func uploadSpec(id string, change ...func(*request.Spec)) request.Spec {
	s := request.Spec{
		ID: id, Direction: request.Upload, Source: place.EndAt(sourceAt), Destination: place.EndAt(farURL), Method: "PUT",
		Size: content.UnknownSize, Retries: 5, IfExists: request.IfExistsFail, Priority: request.PriorityDefault,
		Cost: request.CostDefault, Outgoing: request.Outgoing{Protocol: outgoing.ProtocolAuto},
	}
	for _, c := range change {
		c(&s)
	}
	return s
}

func posting(s *request.Spec) { s.Method = "POST" }

// presigned configures parts of one chunk each, with presigned URLs.
func presigned(s *request.Spec) {
	s.PartSize = chunk
	s.Outgoing.Protocol = outgoing.ProtocolS3
	s.Outgoing.Presigned = request.Presigned{CompleteURL: "https://far.example/complete?sig=SECRET", AbortURL: "https://far.example/abort?sig=SECRET"}
}

// sent waits for the end, and checks that exactly the content arrived, once.
func (b *bubble) sent(sys *actors.System, far *actorstest.UploadServer, id string) *record.Snapshot {
	b.Helper()
	snap := b.await(sys, id)
	if snap.State.Phase != transfer.PhaseCompleted {
		b.Fatalf("%s ended %s: %v", id, snap.State.Phase, snap.State.Err)
	}
	b.arrived(far, snap)
	return snap
}

func (b *bubble) arrived(far *actorstest.UploadServer, snap *record.Snapshot) {
	b.Helper()
	want := b.objects.Result("/sources/a")
	got := far.Arrived(farURL)
	if len(got) != 1 || !bytes.Equal(got[0], want) {
		b.Fatalf("%d uploads arrived, or other bytes", len(got))
	}
	s := &snap.State
	if !s.HasCRC64 || s.CRC64 != crc64nvme.Checksum(want) || s.Done() != int64(len(want)) || s.Response.StatusCode != 201 {
		b.Errorf("checksum %x, %d bytes done, status %d", s.CRC64, s.Done(), s.Response.StatusCode)
	}
}

// everyProtocol has each kind of upload, with the protocol of its server.
var everyProtocol = map[string]struct {
	protocol outgoing.Protocol
	change   func(*request.Spec)
}{
	"put":       {outgoing.ProtocolPut, func(*request.Spec) {}},
	"post":      {outgoing.ProtocolPost, posting},
	"post, key": {outgoing.ProtocolPost, func(s *request.Spec) { posting(s); s.Outgoing.IdempotencyKey = "k" }},
	"session":   {outgoing.ProtocolTus, func(*request.Spec) {}},
	"digest":    {outgoing.ProtocolTus, func(s *request.Spec) { s.WantSHA256 = true }},
	"range":     {outgoing.ProtocolRange, func(s *request.Spec) { s.Outgoing.Protocol = outgoing.ProtocolRange }},
	"s3, parts": {outgoing.ProtocolS3, presigned},
}

func TestUpload(t *testing.T) {
	t.Parallel()
	for name, test := range everyProtocol {
		t.Run(name, func(t *testing.T) {
			inUpload(t, test.protocol, 4, func(b *bubble, far *actorstest.UploadServer) {
				sys := b.node()
				began := time.Now()
				b.create(sys, uploadSpec("a", test.change), true)
				snap := b.sent(sys, far, "a")
				if snap.State.OnWire != far.Read() || b.meter.count("sent") != int(far.Read()) || snap.InFlight != 0 {
					b.Errorf("%d on the wire, %d counted, %d came", snap.State.OnWire, b.meter.count("sent"), far.Read())
				}
				if took := time.Since(began); took > time.Second {
					b.Errorf("took %v", took)
				}
				if digest := snap.State.SHA256 != ""; digest != (name == "digest") {
					b.Errorf("digest %q", snap.State.SHA256)
				}
				settle(time.Second)
				if n := transferActors(sys); n > 0 || len(far.Sessions()) > 0 {
					b.Errorf("%d actors are left, sessions %v", n, far.Sessions())
				}
				b.answer(sys, "a", 0, "taken")
				b.answer(sys, "a", 3, "en")
				_, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: 6, PausedTimeout: watch.NoTimeout})
				b.code(err, errcode.Offset)
			})
		})
	}
}

// TestUploadRateLimit checks the user's rate limit, and changes the limit during the upload.
func TestUploadRateLimit(t *testing.T) {
	t.Parallel()
	inUpload(t, outgoing.ProtocolTus, 8, func(b *bubble, far *actorstest.UploadServer) {
		sys := b.node()
		began := time.Now()
		b.create(sys, uploadSpec("a", func(s *request.Spec) { s.RateLimit = chunk }), true)
		settle(2 * time.Second)
		rate := int64(2 * chunk)
		b.command(sys, "a", transfer.Update{RateLimit: &rate})
		b.sent(sys, far, "a")
		if took := time.Since(began); took < 4500*time.Millisecond || took > 5500*time.Millisecond {
			b.Errorf("took %v, want about 5 s", took)
		}
	})
}

// answer checks the stored response of the server.
func (b *bubble) answer(sys *actors.System, id string, offset int64, want string) {
	b.Helper()
	body, err := sys.Read(b.Context(), id, watch.ReadOptions{Offset: offset, PausedTimeout: watch.NoTimeout})
	if err != nil {
		b.Fatal(err)
	}
	got, err := io.ReadAll(body)
	if err != nil || body.Close() != nil || string(got) != want {
		b.Errorf("answered %q, %v, want %q", got, err, want)
	}
}

// TestAnswerIsAwaited opens the server's response while the upload runs, and after failures with
// and without a response.
func TestAnswerIsAwaited(t *testing.T) {
	t.Parallel()
	inUpload(t, outgoing.ProtocolPut, 2, func(b *bubble, far *actorstest.UploadServer) {
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault { return actorstest.ServerFault{Rate: chunk} }
		sys := b.node()
		b.create(sys, uploadSpec("a"), true)
		settle(time.Second)
		b.answer(sys, "a", 0, "taken")
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Err: &errcode.Error{Code: errcode.Status, Status: 403, Message: "no"}}
		}
		b.create(sys, uploadSpec("b"), true)
		b.answer(sys, "b", 0, "no")
		b.create(sys, uploadSpec("c"), false)
		b.command(sys, "c", transfer.Cancel{})
		_, err := sys.Read(b.Context(), "c", watch.ReadOptions{PausedTimeout: watch.NoTimeout})
		b.code(err, errcode.NoResult)
	})
}

// TestUploadPause checks that an upload stops within a chunk and resumes at the server's offset.
func TestUploadPause(t *testing.T) {
	t.Parallel()
	inUpload(t, outgoing.ProtocolTus, 6, func(b *bubble, far *actorstest.UploadServer) {
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault { return actorstest.ServerFault{Rate: chunk} }
		sys := b.node()
		b.create(sys, uploadSpec("a"), true)
		settle(2500 * time.Millisecond)
		if snap := b.want(sys, "a", transfer.PhaseRunning); snap.InFlight == 0 || snap.State.Done() != 2*chunk {
			b.Errorf("%d in flight, %d done", snap.InFlight, snap.State.Done())
		}
		b.command(sys, "a", transfer.Pause{})
		before := far.Read()
		settle(time.Hour)
		if far.Read() != before {
			b.Error("bytes were sent while it was paused")
		}
		b.command(sys, "a", transfer.Resume{})
		b.sent(sys, far, "a")
		if extra := far.Read() - int64(len(b.objects.Result("/sources/a"))); extra > chunk {
			b.Errorf("%d bytes were sent twice", extra)
		}
	})
}

// TestUploadCancel deletes the upload on the server, even if that fails several times.
func TestUploadCancel(t *testing.T) {
	t.Parallel()
	inUpload(t, outgoing.ProtocolTus, 6, func(b *bubble, far *actorstest.UploadServer) {
		discards := 0
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Op == actorstest.OpDiscard {
				discards++
				if discards < 3 {
					return actorstest.ServerFault{Err: errcode.Errorf(errcode.Connect, "refused")}
				}
			}
			return actorstest.ServerFault{Rate: chunk}
		}
		sys := b.node()
		b.create(sys, uploadSpec("a"), true)
		settle(2500 * time.Millisecond)
		b.command(sys, "a", transfer.Cancel{})
		settle(time.Minute)
		sys.Abandon()
		sys = b.node()
		settle(30 * time.Minute)
		b.want(sys, "a", transfer.PhaseCanceled)
		if len(far.Sessions()) > 0 || discards != 3 {
			b.Errorf("left %v after %d tries", far.Sessions(), discards)
		}
		b.command(sys, "a", transfer.Purge{})
		b.gone(sys, "a")
	})
}

// TestUploadRetried checks that a permanently failed upload resumes at its offset when retried.
// Deleting the upload removes its data from the server.
func TestUploadRetried(t *testing.T) {
	t.Parallel()
	for name, purged := range map[string]bool{"retried": false, "deleted": true} {
		t.Run(name, func(t *testing.T) {
			inUpload(t, outgoing.ProtocolTus, 6, func(b *bubble, far *actorstest.UploadServer) {
				refuse := true
				far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
					if c.From == 3*chunk && refuse {
						refuse = false
						return actorstest.ServerFault{Err: &errcode.Error{Code: errcode.Status, Status: 403, Message: "no"}}
					}
					return actorstest.ServerFault{}
				}
				sys := b.node()
				b.create(sys, uploadSpec("a"), true)
				snap := b.await(sys, "a")
				if snap.State.Phase != transfer.PhaseFailed || snap.State.Session.Offset != 3*chunk || len(far.Sessions()) != 1 {
					b.Fatalf("%s at %d, sessions %v", snap.State.Phase, snap.State.Session.Offset, far.Sessions())
				}
				if purged {
					b.command(sys, "a", transfer.Purge{})
					b.gone(sys, "a")
					if len(far.Sessions()) > 0 {
						b.Errorf("left %v", far.Sessions())
					}
					return
				}
				b.command(sys, "a", transfer.Retry{})
				b.sent(sys, far, "a")
				if far.Read() != int64(len(b.objects.Result("/sources/a"))) || far.Count(actorstest.OpOpen) != 1 {
					b.Errorf("%d bytes came, %d sessions were made", far.Read(), far.Count(actorstest.OpOpen))
				}
			})
		})
	}
}

// TestUploadOfWhatChanged checks that an upload ends if its source has changed, and sends none of
// the new content.
func TestUploadOfWhatChanged(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(b *bubble){
		"other content": func(b *bubble) { b.objects.Publish("/sources/a", contentOf(5)) },
		"same size":     func(b *bubble) { b.objects.Publish("/sources/a", make([]byte, len(contentOf(6)))) },
		"gone":          func(b *bubble) { b.objects.Unpublish("/sources/a") },
	} {
		t.Run(name, func(t *testing.T) {
			inUpload(t, outgoing.ProtocolTus, 6, func(b *bubble, far *actorstest.UploadServer) {
				sys := b.node()
				b.create(sys, uploadSpec("a"), false)
				change(b)
				b.command(sys, "a", transfer.Start{})
				snap := b.await(sys, "a")
				b.code(snap.State.Err, errcode.SourceChanged)
				settle(time.Minute)
				if far.Read() > 0 || len(far.Sessions()) > 0 {
					b.Errorf("%d bytes were sent, sessions %v", far.Read(), far.Sessions())
				}
			})
		})
	}
}
