package transferactor_test

import (
	"io"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/systemtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

func posting(s *request.Spec) { s.Method = "POST" }

// presigned configures parts of one chunk each, with presigned URLs.
func presigned(s *request.Spec) {
	s.PartSize = systemtest.Chunk
	s.Outgoing.Protocol = outgoing.ProtocolS3
	s.Outgoing.Presigned = request.Presigned{CompleteURL: "https://far.example/complete?sig=SECRET", AbortURL: "https://far.example/abort?sig=SECRET"}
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
			systemtest.InUpload(t, test.protocol, 4, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
				sys := b.Node()
				began := time.Now()
				b.Create(sys, systemtest.UploadSpec("a", test.change), true)
				view := b.Sent(sys, far, "a")
				if view.State.OnWire != far.Read() || b.Meter.Count("sent") != int(far.Read()) || view.InFlight != 0 {
					b.Errorf("%d on the wire, %d counted, %d came", view.State.OnWire, b.Meter.Count("sent"), far.Read())
				}
				if took := time.Since(began); took > time.Second {
					b.Errorf("took %v", took)
				}
				if digest := view.State.SHA256 != ""; digest != (name == "digest") {
					b.Errorf("digest %q", view.State.SHA256)
				}
				systemtest.Settle(time.Second)
				if n := systemtest.TransferActors(sys); n > 0 || len(far.Sessions()) > 0 {
					b.Errorf("%d actors are left, sessions %v", n, far.Sessions())
				}
				answer(b, sys, "a", 0, "taken")
				answer(b, sys, "a", 3, "en")
				_, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: 6, PausedTimeout: watch.NoTimeout})
				b.Code(err, errcode.Offset)
			})
		})
	}
}

// TestUploadRateLimit checks the user's rate limit, and changes the limit during the upload.
func TestUploadRateLimit(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolTus, 8, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		sys := b.Node()
		began := time.Now()
		b.Create(sys, systemtest.UploadSpec("a", func(s *request.Spec) { s.RateLimit = systemtest.Chunk }), true)
		systemtest.Settle(2 * time.Second)
		rate := int64(2 * systemtest.Chunk)
		b.Command(sys, "a", transfer.Update{RateLimit: &rate})
		b.Sent(sys, far, "a")
		if took := time.Since(began); took < 4500*time.Millisecond || took > 5500*time.Millisecond {
			b.Errorf("took %v, want about 5 s", took)
		}
	})
}

// answer checks the stored response of the server.
func answer(b *systemtest.Bubble, sys *actors.System, id string, offset int64, want string) {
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
	systemtest.InUpload(t, outgoing.ProtocolPut, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a"), true)
		systemtest.Settle(time.Second)
		answer(b, sys, "a", 0, "taken")
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Err: &errcode.Error{Code: errcode.Status, Status: 403, Message: "no"}}
		}
		b.Create(sys, systemtest.UploadSpec("b"), true)
		answer(b, sys, "b", 0, "no")
		b.Create(sys, systemtest.UploadSpec("c"), false)
		b.Command(sys, "c", transfer.Cancel{})
		_, err := sys.Read(b.Context(), "c", watch.ReadOptions{PausedTimeout: watch.NoTimeout})
		b.Code(err, errcode.NoResult)
	})
}

// TestUploadPause checks that an upload stops within a chunk and resumes at the server's offset.
func TestUploadPause(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolTus, 6, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a"), true)
		systemtest.Settle(2500 * time.Millisecond)
		if view := b.Want(sys, "a", transfer.PhaseRunning); view.InFlight == 0 || view.State.Done() != 2*systemtest.Chunk {
			b.Errorf("%d in flight, %d done", view.InFlight, view.State.Done())
		}
		b.Command(sys, "a", transfer.Pause{})
		before := far.Read()
		systemtest.Settle(time.Hour)
		if far.Read() != before {
			b.Error("bytes were sent while it was paused")
		}
		b.Command(sys, "a", transfer.Resume{})
		b.Sent(sys, far, "a")
		if extra := far.Read() - int64(len(b.Objects.Result("/sources/a"))); extra > systemtest.Chunk {
			b.Errorf("%d bytes were sent twice", extra)
		}
	})
}

// TestUploadCancel deletes the upload on the server, even if that fails several times.
func TestUploadCancel(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolTus, 6, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		discards := 0
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Op == actorstest.OpDiscard {
				discards++
				if discards < 3 {
					return actorstest.ServerFault{Err: errcode.Errorf(errcode.Connect, "refused")}
				}
			}
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a"), true)
		systemtest.Settle(2500 * time.Millisecond)
		b.Command(sys, "a", transfer.Cancel{})
		systemtest.Settle(time.Minute)
		sys.Abandon()
		sys = b.Node()
		systemtest.Settle(30 * time.Minute)
		b.Want(sys, "a", transfer.PhaseCanceled)
		if len(far.Sessions()) > 0 || discards != 3 {
			b.Errorf("left %v after %d tries", far.Sessions(), discards)
		}
		b.Command(sys, "a", transfer.Purge{})
		b.Gone(sys, "a")
	})
}

// TestUploadRetried checks that a permanently failed upload resumes at its offset when retried.
// Deleting the upload removes its data from the server.
func TestUploadRetried(t *testing.T) {
	t.Parallel()
	for name, purged := range map[string]bool{"retried": false, "deleted": true} {
		t.Run(name, func(t *testing.T) {
			systemtest.InUpload(t, outgoing.ProtocolTus, 6, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
				refuse := true
				far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
					if c.From == 3*systemtest.Chunk && refuse {
						refuse = false
						return actorstest.ServerFault{Err: &errcode.Error{Code: errcode.Status, Status: 403, Message: "no"}}
					}
					return actorstest.ServerFault{}
				}
				sys := b.Node()
				b.Create(sys, systemtest.UploadSpec("a"), true)
				view := b.Await(sys, "a")
				if view.State.Phase != transfer.PhaseFailed || view.State.Session.Offset != 3*systemtest.Chunk || len(far.Sessions()) != 1 {
					b.Fatalf("%s at %d, sessions %v", view.State.Phase, view.State.Session.Offset, far.Sessions())
				}
				if purged {
					b.Command(sys, "a", transfer.Purge{})
					b.Gone(sys, "a")
					if len(far.Sessions()) > 0 {
						b.Errorf("left %v", far.Sessions())
					}
					return
				}
				b.Command(sys, "a", transfer.Retry{})
				b.Sent(sys, far, "a")
				if far.Read() != int64(len(b.Objects.Result("/sources/a"))) || far.Count(actorstest.OpOpen) != 1 {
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
	for name, change := range map[string]func(b *systemtest.Bubble){
		"other content": func(b *systemtest.Bubble) { b.Objects.Publish("/sources/a", systemtest.ContentOf(5)) },
		"same size": func(b *systemtest.Bubble) {
			b.Objects.Publish("/sources/a", make([]byte, len(systemtest.ContentOf(6))))
		},
		"gone": func(b *systemtest.Bubble) { b.Objects.Unpublish("/sources/a") },
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InUpload(t, outgoing.ProtocolTus, 6, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
				sys := b.Node()
				b.Create(sys, systemtest.UploadSpec("a"), false)
				change(b)
				b.Command(sys, "a", transfer.Start{})
				view := b.Await(sys, "a")
				b.Code(view.State.Err, errcode.SourceChanged)
				systemtest.Settle(time.Minute)
				if far.Read() > 0 || len(far.Sessions()) > 0 {
					b.Errorf("%d bytes were sent, sessions %v", far.Read(), far.Sessions())
				}
			})
		})
	}
}
