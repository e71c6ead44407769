package s3_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
)

// putParts begins an upload and stores these parts.
func putParts(t *testing.T, os *s3.Backend, name, token string, contents ...string) (backend.Upload, []backend.Part, backend.CompleteOptions) {
	t.Helper()
	up, err := os.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: token, Size: backend.UnknownSize, Replace: true})
	if err != nil {
		t.Fatal(err)
	}
	var parts []backend.Part
	opts := backend.CompleteOptions{Token: token}
	for i, content := range contents {
		w, err := os.OpenPart(t.Context(), up, i+1, opts.Size, int64(len(content)))
		if err != nil {
			t.Fatal(err)
		}
		defer w.Discard()
		if _, err := w.ReadFrom(strings.NewReader(content)); err != nil {
			t.Fatal(err)
		}
		part, err := w.Commit(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, part)
		opts.Size += part.Size
	}
	opts.CRC64 = crc64nvme.Checksum([]byte(strings.Join(contents, "")))
	return up, parts, opts
}

// If Complete fails once, in any way, and is retried as its error allows, the object is published
// exactly once.
func TestCompleteFaults(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, test := range map[string]struct {
		fault s3test.Fault
		first storage.Kind // of the first Complete; "" is success at once
	}{
		"reply lost":                  {s3test.Fault{Drop: true, Apply: true}, ""},
		"request lost":                {s3test.Fault{Drop: true}, storage.ErrUnknown},
		"500 after the act":           {s3test.Fault{Status: 500, Code: "InternalError", Apply: true}, ""},
		"412 for our own":             {s3test.Fault{Status: 412, Code: "PreconditionFailed", Apply: true}, ""},
		"404 for our own":             {s3test.Fault{Status: 404, Code: "NoSuchUpload", Apply: true}, ""},
		"200 with an error":           {s3test.Fault{Status: 200, Code: "InternalError"}, storage.ErrUnknown},
		"200 with an error, done":     {s3test.Fault{Status: 200, Code: "InternalError", Apply: true}, ""},
		"200 with nothing":            {s3test.Fault{Status: 200, Raw: " "}, storage.ErrUnknown},
		"200 with nonsense":           {s3test.Fault{Status: 200, Raw: "<html>"}, storage.ErrUnknown},
		"200 without the bucket":      {s3test.Fault{Status: 200, Raw: `<R><ETag>"e"</ETag></R>`, Apply: true}, ""},
		"throttled":                   {s3test.Fault{Status: 503, Code: "SlowDown"}, storage.ErrUnavailable},
		"409 once":                    {s3test.Fault{Status: 409, Code: "ConditionalRequestConflict"}, ""},
		"412 though nothing is there": {s3test.Fault{Status: 412, Code: "PreconditionFailed"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
			up, parts, opts := putParts(t, os, "bucket/k", "ours", "hello")
			f.SetFaults(first("CompleteMultipartUpload", test.fault))
			info, err := os.Complete(t.Context(), up, parts, opts)
			if storage.KindOf(err) != test.first {
				t.Fatalf("got %v, want %q", err, test.first)
			}
			if err != nil {
				info, err = os.Complete(t.Context(), up, parts, opts)
			}
			if err != nil || info.Token != "ours" || info.Size != 5 || !info.HasCRC64 || info.CRC64 != opts.CRC64 {
				t.Fatalf("got %+v, %v", info, err)
			}
			if got := string(f.Objects()["bucket/k"]); got != "hello" || len(f.Uploads()) != 0 {
				t.Fatalf("published %q, left %q", got, f.Uploads())
			}
		})
	}
}

// If the server keeps reporting a conflict for the conditional request, S3 requires the parts to be
// sent again.
func TestCompleteConflictStays(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for code, want := range map[string]storage.Kind{
		"ConditionalRequestConflict": backend.ErrNoUpload, "OperationAborted": storage.ErrConflict,
	} {
		f := s3test.NewFake(t)
		os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
		up, parts, opts := putParts(t, os, "bucket/k", "ours", "hello")
		f.SetFaults(always("CompleteMultipartUpload", 100, s3test.Fault{Status: 409, Code: code}))
		_, err := os.Complete(t.Context(), up, parts, opts)
		wantKind(t, err, want)
	}
}

// If a server does not support CRC-64/NVME, later uploads have no checksums; those begun before
// keep theirs.
func TestChecksumRefused(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	before, beforeParts, beforeOpts := putParts(t, os, "bucket/before", "t0", "with")
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CreateMultipartUpload" && c.Header.Get("X-Amz-Checksum-Algorithm") != "" {
			return s3test.Fault{Status: 400, Code: "InvalidRequest"}
		}
		return s3test.Fault{}
	})
	calls := f.Calls("CreateMultipartUpload")
	for range 2 {
		up, parts, opts := putParts(t, os, "bucket/k", "t1", "without")
		opts.Replace = true
		listed, err := os.ListParts(t.Context(), up)
		if err != nil || len(listed) != 1 || listed[0].ETag != parts[0].ETag || listed[0].CRC64 != 0 {
			t.Fatalf("listed %+v, %v", listed, err)
		}
		if _, err := os.Complete(t.Context(), up, parts, opts); err != nil {
			t.Fatal(err)
		}
	}
	if got := f.Calls("CreateMultipartUpload") - calls; got != 3 {
		t.Errorf("two objects took %d requests, want 3: the refusal is remembered", got)
	}
	if _, err := os.Complete(t.Context(), before, beforeParts, beforeOpts); err != nil {
		t.Errorf("the upload begun before: %v", err)
	}
}

// A retried Begin aborts the upload that was created by the Begin whose response was lost, and no
// other upload.
func TestBeginRetryAbortsLeftovers(t *testing.T) {
	f := s3test.NewFake(t)
	server := time.Now().Add(10 * time.Minute) // its clock is ahead
	f.SetClock(func() time.Time { return server })
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	begin := func(name string, retry bool) (backend.Upload, error) {
		return os.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t", Retry: retry, Since: time.Now().Add(-time.Second)})
	}
	server = server.Add(-time.Hour)
	old, err := begin("bucket/k", false)
	if err != nil {
		t.Fatal(err)
	}
	server = server.Add(time.Hour)
	neighbour, err := begin("bucket/k2", false)
	if err != nil {
		t.Fatal(err)
	}
	busy, _, _ := putParts(t, os, "bucket/k", "other", "hello")
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		return s3test.Fault{Drop: c.Op == "CreateMultipartUpload", Apply: true}
	})
	_, err = begin("bucket/k", false)
	wantKind(t, err, storage.ErrUnknown)
	if n := len(f.Uploads()); n != 4 {
		t.Fatalf("%d uploads", n)
	}
	f.SetFaults(nil)
	again, err := begin("bucket/k", true)
	if err != nil {
		t.Fatal(err)
	}
	left := strings.Join(f.Uploads(), " ")
	if len(f.Uploads()) != 4 {
		t.Errorf("left %s", left)
	}
	for _, up := range []backend.Upload{old, neighbour, busy, again} {
		if !strings.Contains(left, up.ID) {
			t.Errorf("%+v is gone", up)
		}
	}
}

// Begin works without the permission to list uploads.
func TestBeginRetryWithoutPermission(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	f.SetFaults(first("ListMultipartUploads", s3test.Fault{Status: 403, Code: "AccessDenied"}))
	_, err := os.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t", Retry: true})
	if err != nil {
		t.Fatal(err)
	}
}

// A part is repeated from its buffer: the source is read once.
func TestPartIsRepeatedFromMemory(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	content := strings.Repeat("part ", 1<<18)
	for name, fault := range map[string]s3test.Fault{
		"503":             {Status: 503, Code: "SlowDown"},
		"500":             {Status: 500, Code: "InternalError"},
		"reply lost":      {Drop: true, Apply: true},
		"damaged on wire": {Status: 400, Code: "BadDigest"},
		"stalled":         {Status: 400, Code: "RequestTimeout"},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			pool := backend.NewBufferPool(poolBytes)
			os := openObjects(t, s3.Config{Endpoint: f.Endpoint, Pool: pool})
			f.SetFaults(always("UploadPart", 2, fault))
			up, parts, opts := putParts(t, os, "bucket/k", "t", content)
			if _, err := os.Complete(t.Context(), up, parts, opts); err != nil {
				t.Fatal(err)
			}
			if got := string(f.Objects()["bucket/k"]); got != content {
				t.Errorf("published %d bytes that differ", len(got))
			}
			if pool.InUse() != 0 {
				t.Errorf("%d bytes are still lent", pool.InUse())
			}
		})
	}
}

// After a failed Commit the part can be committed again or discarded.
func TestCommitFailsThenSucceeds(t *testing.T) {
	f := s3test.NewFake(t)
	pool := backend.NewBufferPool(poolBytes)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint, Pool: pool})
	up, _, _ := putParts(t, os, "bucket/k", "t")
	w, err := os.OpenPart(t.Context(), up, 1, 0, 5)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.ReadFrom(strings.NewReader("hello")); err != nil {
		t.Fatal(err)
	}
	f.SetFaults(first("UploadPart", s3test.Fault{Status: 403, Code: "AccessDenied"}))
	_, err = w.Commit(t.Context())
	wantKind(t, err, storage.ErrDenied)
	if string(w.Bytes()) != "hello" || pool.InUse() == 0 {
		t.Fatalf("the writer holds %q, %d bytes lent", w.Bytes(), pool.InUse())
	}
	if _, err := w.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.Discard()
	if pool.InUse() != 0 {
		t.Errorf("%d bytes are still lent", pool.InUse())
	}
}

// A source that returns neither bytes nor an error does not block the writer for ever.
func TestSourceWithoutProgress(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	up, _, _ := putParts(t, os, "bucket/k", "t")
	w, err := os.OpenPart(t.Context(), up, 1, 0, 5)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Discard()
	if _, err := w.ReadFrom(emptyReader{}); err == nil {
		t.Error("accepted a source that returns nothing and no error")
	}
	broken := errors.New("broken")
	if _, err := w.ReadFrom(iotest.ErrReader(broken)); err != broken { //nolint:errorlint // as it is, says the contract
		t.Errorf("got %v", err)
	}
}

type emptyReader struct{}

func (emptyReader) Read([]byte) (int, error) { return 0, nil }

// Transfers cannot access the keys of the state store.
func TestReservedNames(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint, Reserved: func(name string) bool { return strings.HasPrefix(name+"/", "bucket/state/") }})
	for _, name := range []string{"bucket/state", "bucket/state/x", "bucket/state/../x"} {
		_, err := os.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t"})
		wantKind(t, err, storage.ErrDenied)
		_, err = os.Stat(t.Context(), storagetest.At(name))
		wantKind(t, err, storage.ErrDenied)
		_, _, err = storagetest.Open(t.Context(), os, name, 0)
		wantKind(t, err, storage.ErrDenied)
	}
	for _, name := range []string{"bucket/stateful", "other/state/x"} {
		if _, err := os.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "t"}); err != nil {
			t.Errorf("Begin of %s, which is not reserved, failed: %v", name, err)
		}
	}
}

func TestBeginRefusesTokens(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	for _, token := range []string{"", "a b", "a\r\nX-Evil: 1", "é", strings.Repeat("t", 300)} {
		_, err := os.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: token})
		wantKind(t, err, storage.ErrInvalid)
	}
	// An invalid content type of a source is ignored.
	_, err := os.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t", Metadata: content.Metadata{ContentType: "a\r\nX-Evil: 1"}})
	if err != nil {
		t.Error(err)
	}
}

// A response with another range than the requested one is refused.
func TestOpenChecksRange(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	modified := time.Now().UTC().Format(http.TimeFormat)
	for name, header := range map[string]http.Header{
		"other range": {"Last-Modified": {modified}, "Content-Range": {"bytes 3-4/5"}},
		"no total":    {"Last-Modified": {modified}, "Content-Range": {"bytes 2-4/*"}},
	} {
		f := s3test.NewFake(t)
		os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
		f.SetFaults(always("GetObject", 100, s3test.Fault{Status: 200, Raw: "hello", Header: header}))
		_, _, err := storagetest.Open(t.Context(), os, "bucket/k", 2)
		if storage.KindOf(err) != storage.ErrUnavailable {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestRemove(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	up, parts, opts := putParts(t, os, "bucket/k", "t", "hello")
	if _, err := os.Complete(t.Context(), up, parts, opts); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := os.Remove(t.Context(), storagetest.At("bucket/k")); err != nil {
			t.Fatal(err)
		}
	}
	if len(f.Objects()) != 0 {
		t.Error("the object is still there")
	}
}

func TestCompleteOnAFolder(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	complete := func(name string) error {
		up, parts, opts := putParts(t, os, name, "ours", "hello")
		_, err := os.Complete(t.Context(), up, parts, opts)
		return err
	}
	if err := complete("bucket/d/f"); err != nil {
		t.Fatal(err)
	}
	internal := s3test.Fault{Status: 500, Code: "InternalError"}
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CompleteMultipartUpload" {
			return internal
		}
		return s3test.Fault{}
	})
	if err := complete("bucket/d"); storage.KindOf(err) != storage.ErrInvalid || !errors.Is(err, backend.ErrPathTaken) {
		t.Errorf("on a folder: %v", err)
	}
	if err := complete("bucket/other"); storage.KindOf(err) != storage.ErrUnknown {
		t.Errorf("beside a folder: %v", err)
	}

	next := f.Calls("CompleteMultipartUpload") + 1
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CompleteMultipartUpload" && c.N == next {
			return internal
		}
		return s3test.Fault{}
	})
	if err := complete("bucket/d"); err != nil {
		t.Errorf("after one error of a server without folders: %v", err)
	}
}

func TestPartOfAnAbortedUploadWithoutAResponse(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	up, _, _ := putParts(t, os, "bucket/a", "ours", "hello")
	f.SetFaults(func(c s3test.Call) s3test.Fault { return s3test.Fault{Drop: c.Op == "UploadPart"} })
	for _, want := range []storage.Kind{storage.ErrUnknown, backend.ErrNoUpload} {
		w, err := os.OpenPart(t.Context(), up, 1, 0, 1)
		if err == nil {
			_, err = w.ReadFrom(strings.NewReader("x"))
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Commit(t.Context()); storage.KindOf(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
		w.Discard()
		if err := os.Abort(t.Context(), up); err != nil {
			t.Fatal(err)
		}
	}
}
