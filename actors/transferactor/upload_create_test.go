package transferactor_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// form sends the source as a form field between two text fields.
func form(s *request.Spec) {
	s.Source.Place = place.Place{}
	s.Method = "POST"
	s.Outgoing.IdempotencyKey = "k"
	s.Outgoing.Form = request.Form{Subtype: "form-data", Parts: []request.FormPart{
		{Name: "title", Text: "A title"},
		{Name: "file", FileName: "a.bin", Source: place.Of(systemtest.SourceAt), Headers: []place.Header{{Name: "Content-Type", Value: "application/x-test"}}},
		{Name: "end", Text: "over"},
	}}
}

// TestUploadCreate checks that an impossible upload is rejected at creation.
func TestUploadCreate(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 2, func(b *systemtest.Bubble, _ *actorstest.UploadServer) {
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if c.Name == "/sources/folder" {
				return storagetest.Fault{Kind: storage.ErrInvalid}
			}
			return storagetest.Fault{}
		}
		size := int64(len(b.Objects.Result("/sources/a")))
		sys := b.Node()
		for name, test := range map[string]struct {
			change func(*request.Spec)
			code   errcode.Code
			field  string
		}{
			"missing":  {func(s *request.Spec) { s.Source.Place = place.Of("file:///sources/b") }, errcode.SourceMissing, "source"},
			"folder":   {func(s *request.Spec) { s.Source.Place = place.Of("file:///sources/folder") }, errcode.StoreInvalid, "source"},
			"no store": {func(s *request.Spec) { s.Source.Place = place.Of("s3://bucket/a") }, errcode.URLScheme, "source"},
			"missing in a form": {func(s *request.Spec) {
				form(s)
				s.Outgoing.Form.Parts[1].Source = place.Of("file:///sources/b")
			}, errcode.SourceMissing, "form.parts"},
			"too long":    {func(s *request.Spec) { s.Size = size - 1 }, errcode.SizeExceeded, "size"},
			"too short":   {func(s *request.Spec) { s.Size = size + 1 }, errcode.SizeShort, "size"},
			"not spooled": {func(s *request.Spec) { s.Outgoing.Spooled = true }, errcode.PathDenied, "upload.spooled"},
			"below spool": {func(s *request.Spec) {
				s.Outgoing.Spooled = true
				s.Source.Place = place.Of("file:///spool/x/y")
			}, errcode.PathDenied, "upload.spooled"},
			"too few URLs": {func(s *request.Spec) {
				presigned(s)
				s.Outgoing.Presigned.PartURLs = []string{"https://far.example/1"}
			}, errcode.Presigned, "upload.presigned"},
		} {
			_, _, err := sys.Create(b.Context(), systemtest.UploadSpec("a", test.change), true)
			if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Code != test.code || e.Field != test.field {
				b.Errorf("%s: %v, field %q", name, err, e.Field)
			}
		}
		_, _, err := sys.Create(b.Context(), systemtest.UploadSpec("a", func(s *request.Spec) { s.Size = size }), false)
		if err != nil {
			b.Error(err)
		}
	})
}

// TestUploadCreatedTwice checks that creating an upload again with the same spec returns the
// existing upload, even if its source is gone. With a different spec it does not.
func TestUploadCreatedTwice(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*request.Spec){"source": func(*request.Spec) {}, "form": form} {
		t.Run(name, func(t *testing.T) {
			systemtest.InUpload(t, outgoing.ProtocolPost, 2, func(b *systemtest.Bubble, _ *actorstest.UploadServer) {
				sys := b.Node()
				first := b.Create(sys, systemtest.UploadSpec("a", change), false)
				b.Objects.Unpublish("/sources/a")
				again, created, err := sys.Create(b.Context(), systemtest.UploadSpec("a", change), false)
				if err != nil || created || again.State.Spec.Outgoing.Form.Boundary != first.State.Spec.Outgoing.Form.Boundary {
					b.Errorf("created %v, %v", created, err)
				}
				_, _, err = sys.Create(b.Context(), systemtest.UploadSpec("a", change, func(s *request.Spec) { s.RateLimit = 5000 }), false)
				b.Code(err, errcode.IDConflict)
				_, _, err = sys.Create(b.Context(), systemtest.UploadSpec("b", change), false)
				b.Code(err, errcode.SourceMissing)
			})
		})
	}
}

// TestFormIsTheSameEachTime checks that a form is identical, byte for byte, after lost responses
// and a death of the node.
func TestFormIsTheSameEachTime(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPost, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		var sizes []int64
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Op == actorstest.OpSend {
				sizes = append(sizes, c.Size)
			}
			return actorstest.ServerFault{LostReply: c.Op == actorstest.OpSend && len(sizes) < 4}
		}
		sys := b.Node()
		// Without an idempotency key, the server records each repetition.
		spec := systemtest.UploadSpec("a", form, func(s *request.Spec) {
			s.Outgoing.IdempotencyKey = ""
			s.Outgoing.RepeatUnsafe = true
		})
		b.Create(sys, spec, true)
		systemtest.Settle(time.Second)
		sys.Abandon()
		sys = b.Node()
		view := b.Await(sys, "a")
		arrived := far.Arrived(systemtest.FarURL)
		if view.State.Phase != transfer.PhaseCompleted || len(arrived) != 4 || !view.State.MaybeDuplicate {
			b.Fatalf("%s after %d, duplicate %v", view.State.Phase, len(arrived), view.State.MaybeDuplicate)
		}
		for _, got := range arrived {
			if !bytes.Equal(got, arrived[0]) || !bytes.Contains(got, b.Objects.Result("/sources/a")) {
				b.Error("another form arrived")
			}
		}
		boundary := view.State.Spec.Outgoing.Form.Boundary
		if len(boundary) < 26 || strings.Count(string(arrived[0]), "--"+boundary) != 4 {
			b.Errorf("the boundary is %q", boundary)
		}
	})
}

// TestSpool checks that spooled content is kept until it has been sent.
func TestSpool(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 1, systemtest.PartSize, 5*systemtest.PartSize + 3} {
		systemtest.InUpload(t, outgoing.ProtocolPut, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
			b.Config = withRetention(b.Config)
			sys := b.Node()
			content := bytes.Repeat([]byte("x"), size)
			url, n, err := sys.Spool(b.Context(), iotest.HalfReader(bytes.NewReader(content)))
			if err != nil || n != int64(size) || !strings.HasPrefix(url, "file:///spool/") {
				b.Fatalf("%s, %d bytes, %v", url, n, err)
			}
			name := strings.TrimPrefix(url, "file://")
			b.Create(sys, systemtest.UploadSpec("a", func(s *request.Spec) {
				s.Source.Place = place.Of(url)
				s.Outgoing.Spooled = true
				s.Size = n // without it, empty input does not replace a file
			}), true)
			b.Create(sys, systemtest.UploadSpec("b", putAs("b")), true)
			if view := b.Await(sys, "a"); view.State.Phase != transfer.PhaseCompleted || !bytes.Equal(far.Arrived(systemtest.FarURL)[0], content) {
				b.Errorf("%d bytes: %s, %v", size, view.State.Phase, view.State.Err)
			}
			b.Await(sys, "b")
			systemtest.Settle(time.Second)
			if _, err := b.Objects.Stat(b.Context(), storagetest.At(name)); storage.KindOf(err) != storage.ErrNotFound {
				b.Errorf("the source is left: %v", err)
			}
			if b.Objects.Result("/sources/a") == nil {
				b.Error("a source that was not spooled was removed")
			}
		})
	}
}

// TestSpoolKeepsWhatHasFailed checks that the spooled content of a failed transfer is kept for a
// retry until the transfer is deleted.
func TestSpoolKeepsWhatHasFailed(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 1, func(b *systemtest.Bubble, _ *actorstest.UploadServer) {
		b.Config = withRetention(b.Config)
		sys := b.Node()
		url, _, err := sys.Spool(b.Context(), strings.NewReader("content"))
		if err != nil {
			b.Fatal(err)
		}
		b.Create(sys, systemtest.UploadSpec("a", func(s *request.Spec) {
			s.Source.Place = place.Of(url)
			s.Outgoing.Spooled = true
			s.SHA256 = strings.Repeat("0", 64)
		}), true)
		b.Await(sys, "a")
		b.Want(sys, "a", transfer.PhaseFailed)
		systemtest.Settle(time.Minute)
		if _, err := b.Objects.Stat(b.Context(), storagetest.At(strings.TrimPrefix(url, "file://"))); err != nil {
			b.Errorf("the source is gone before its transfer: %v", err)
		}
		systemtest.Settle(2 * time.Hour)
		_, err = sys.Get(b.Context(), "a")
		b.Code(err, errcode.NotFound)
		if left := b.Objects.Published("/spool/"); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}

func withRetention(config func(*actors.Config)) func(*actors.Config) {
	return func(c *actors.Config) {
		config(c)
		c.Retention = time.Hour
	}
}

// TestSpoolFails checks that a failed spool leaves nothing behind.
func TestSpoolFails(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 2, func(b *systemtest.Bubble, _ *actorstest.UploadServer) {
		broken := io.MultiReader(strings.NewReader("begun"), iotest.ErrReader(errors.New("the client has gone")))
		sys := b.Node()
		_, _, err := sys.Spool(b.Context(), broken)
		b.Code(err, errcode.Reset)
		sys.Abandon()
		b.Hook = storagetest.FailOps(storagetest.LostReply(), storagetest.OpComplete)
		sys = b.Node()
		_, _, err = sys.Spool(b.Context(), strings.NewReader("whole"))
		b.Code(err, errcode.StoreUnavailable)
		if left := append(b.Objects.Uploads(), b.Objects.Published("/spool/")...); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
		sys.Abandon()
		b.Config = nil
		sys = b.Node()
		_, _, err = sys.Spool(b.Context(), strings.NewReader("x"))
		b.Code(err, errcode.Field)
	})
}

// TestSpooledSourceIsRemoved checks that a spooled source is removed before its record, despite a
// store outage and a death of the node.
func TestSpooledSourceIsRemoved(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 2, func(b *systemtest.Bubble, _ *actorstest.UploadServer) {
		away := true
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if away && c.Op == storagetest.OpRemove {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		url, _, err := sys.Spool(b.Context(), strings.NewReader("content"))
		if err != nil {
			b.Fatal(err)
		}
		b.Create(sys, systemtest.UploadSpec("a", func(s *request.Spec) {
			s.Source.Place = place.Of(url)
			s.Outgoing.Spooled = true
		}), true)
		b.Await(sys, "a")
		go func() { _, _ = sys.Command(b.Context(), "a", transfer.Purge{}, "") }()
		systemtest.Settle(time.Minute)
		b.Want(sys, "a", transfer.PhaseCompleted)
		sys.Abandon()
		systemtest.Settle(time.Second)
		away = false
		sys = b.Node()
		systemtest.Settle(time.Minute)
		b.Gone(sys, "a")
		if left := b.Objects.Published("/spool/"); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}
