package s3_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
)

func TestStoredChecksums(t *testing.T) {
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	placetest.PutObject(t, f, "bucket/k", []byte("hello"))
	sizes := map[string]int{"sha256": 32, "sha1": 20, "crc32": 4, "crc32c": 4, content.CRC64: 8}
	for _, c := range []struct {
		algorithm, suffix, kind, etag string
		length                        int64
		want                          bool
	}{
		{algorithm: "sha256", want: true},
		{algorithm: "sha1", want: true},
		{algorithm: "crc32", want: true},
		{algorithm: "crc32c", length: 5, want: true},
		{algorithm: "crc32c", length: 4},
		{algorithm: "crc32", kind: "FULL_OBJECT", etag: "e-2", want: true},
		{algorithm: content.CRC64, etag: "e-2", want: true},
		{algorithm: "crc32", etag: "e-2"},
		{algorithm: "sha256", kind: "FULL_OBJECT", etag: "e-2"},
		{algorithm: "sha256", kind: "COMPOSITE"},
		{algorithm: "sha256", suffix: "-2"},
	} {
		header := http.Header{"X-Amz-Checksum-Type": {c.kind}, "Etag": {`"e` + c.etag + `"`}}
		header.Set("X-Amz-Checksum-"+c.algorithm, base64.StdEncoding.EncodeToString(make([]byte, sizes[c.algorithm]))+c.suffix)
		f.SetFaults(func(s3test.Call) s3test.Fault { return s3test.Fault{Header: header} })
		req := backend.At("s3://bucket/k").Request()
		if c.length > 0 {
			req.Length = c.length
		}
		resp, err := store.Open(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if got := resp.Checksum.Algorithm == c.algorithm; got != c.want {
			t.Errorf("%+v: got the checksum %q", c, resp.Checksum)
		}
	}
}

func TestGzipObjectIsReadAsStored(t *testing.T) {
	f := s3test.NewServer(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		accepted := r.Header.Get("Accept-Encoding") == "gzip"
		if accepted != (r.URL.Path == "/bucket/gzip") || strings.Contains(r.Header.Get("Authorization"), "accept-encoding") {
			if accepted {
				t.Errorf("%s accepts gzip, with the signature %s", r.URL, r.Header.Get("Authorization"))
			}
			w.Header().Set("X-Goog-Stored-Content-Encoding", "gzip")
			_, _ = io.WriteString(w, "decompressed")
			return
		}
		f.ServeHTTP(w, r)
	}))
	defer server.Close()
	store := openObjects(t, s3.Config{Endpoint: server.URL})
	for _, name := range []string{"bucket/gzip", "bucket/plain"} {
		placetest.PutObject(t, f, name, []byte("stored"))
		if info, err := store.Stat(t.Context(), storagetest.At(name)); err != nil || info.Size != 6 {
			t.Errorf("%s has %d bytes: %v", name, info.Size, err)
		}
		body, _, err := storagetest.Open(t.Context(), store, name, 2)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(body); string(got) != "ored" {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
		body.Close()
	}
}

// answerWith is a transport that reaches no server.
type answerWith func(*http.Request) *http.Response

func (f answerWith) RoundTrip(r *http.Request) (*http.Response, error) { return f(r), nil }

func TestBucketThatIsNoHostNameIsInThePath(t *testing.T) {
	var got string
	store := openObjects(t, s3.Config{
		Endpoint:   "http://store.invalid",
		Addressing: s3.AddressVirtual,
		WrapTransport: func(http.RoundTripper) http.RoundTripper {
			return answerWith(func(r *http.Request) *http.Response {
				got = r.URL.Host + r.URL.Path
				return &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{}, Body: http.NoBody}
			})
		},
	})
	for bucket, want := range map[string]string{
		"my-data": "my-data.store.invalid/k",
		"my_data": "store.invalid/my_data/k",
		"MyData":  "store.invalid/MyData/k",
	} {
		_, err := store.Stat(t.Context(), storagetest.At(bucket+"/k"))
		wantKind(t, err, storage.ErrNotFound)
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKeyBehindDeleteMarker(t *testing.T) {
	speedtest.Slow(t)
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	placetest.PutObject(t, f, "bucket/listed", []byte("other"))
	placetest.PutObject(t, f, "bucket/put.txt", []byte("other"))
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		switch {
		case c.Header.Get("If-None-Match") != "":
			return s3test.Fault{Status: http.StatusPreconditionFailed, Code: "PreconditionFailed"}
		case c.Op == "HeadObject" && c.Name == "bucket/listed": // as from a cache
			return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchKey"}
		}
		return s3test.Fault{}
	})
	publish(t, store, "bucket/parts")
	data := []byte("hello")
	opts := backend.CompleteOptions{Token: "t", Size: 5, CRC64: crc64nvme.Checksum(data)}
	if _, err := store.Put(t.Context(), storagetest.At("bucket/put"), data, opts); err != nil {
		t.Error(err)
	}
	_, err := store.Put(t.Context(), storagetest.At("bucket/listed"), data, opts)
	if got := f.Objects()["bucket/listed"]; err == nil || string(got) != "other" {
		t.Errorf("an object that is listed has the content %q: %v", got, err)
	}
}

func TestConnectionToMinIOIsNotReusedAfterRefusal(t *testing.T) {
	f := s3test.NewServer(t)
	f.SetFaults(func(s3test.Call) s3test.Fault {
		return s3test.Fault{Status: http.StatusPreconditionFailed, Code: "PreconditionFailed", Header: http.Header{"Server": {"MinIO"}}}
	})
	clients := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		clients <- r.RemoteAddr
		f.ServeHTTP(w, r)
	}))
	defer server.Close()
	records := openRecords(t, s3.Config{Endpoint: server.URL, Bucket: "bucket"})
	for range 2 {
		_, err := records.Create(t.Context(), "k", []byte("body"))
		wantKind(t, err, storage.ErrExists)
	}
	first := <-clients
	if <-clients == first {
		t.Error("the connection was reused")
	}
}

func TestStoreWithFewParts(t *testing.T) {
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	up, _, _ := putParts(t, store, "bucket/k", "t")
	f.SetFaults(func(s3test.Call) s3test.Fault {
		return s3test.Fault{Status: http.StatusBadRequest, Code: "InvalidArgument"}
	})
	for _, c := range []struct{ number, limit int }{{4, 10000}, {1001, 1000}} {
		w, err := store.OpenPart(t.Context(), up, c.number, 0, 1)
		if err != nil {
			t.Fatal(err)
		}
		_, err = w.Commit(t.Context())
		w.Discard()
		wantKind(t, err, storage.ErrInvalid)
		_, isLimit := errors.AsType[*backend.PartLimitError](err)
		if !strings.Contains(err.Error(), "--part-size") || isLimit != (c.limit == 1000) || store.Limits().MaxParts != c.limit {
			t.Errorf("part %d: the limit is %d after %v", c.number, store.Limits().MaxParts, err)
		}
	}
}

func TestDuplicate(t *testing.T) {
	unsupported := s3test.Fault{Status: http.StatusNotImplemented, Code: "NotImplemented"}
	tooLarge := s3test.Fault{Status: http.StatusBadRequest, Code: "InvalidRequest"}
	for name, c := range map[string]struct {
		size   int
		faults map[string]s3test.Fault
		reads  int
		fails  bool
	}{
		"one request":    {size: 5},
		"too large":      {size: 5, faults: map[string]s3test.Fault{"CopyObject": tooLarge}},
		"empty, no copy": {faults: map[string]s3test.Fault{"CopyObject": unsupported}},
		"no copy": {
			size:   5<<20 + 1,
			faults: map[string]s3test.Fault{"CopyObject": unsupported, "UploadPartCopy": unsupported},
			reads:  2,
		},
		"nothing works": {
			size:   5,
			faults: map[string]s3test.Fault{"CopyObject": unsupported, "UploadPartCopy": unsupported, "UploadPart": tooLarge},
			reads:  1,
			fails:  true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			store := openObjects(t, s3.Config{Endpoint: f.Endpoint, Pool: backend.NewBufferPool(1)})
			data := bytes.Repeat([]byte("abc"), c.size)[:c.size]
			opts := backend.CompleteOptions{Token: "t", Size: int64(c.size), CRC64: crc64nvme.Checksum(data), Replace: true}
			opts.Metadata.User = map[string]string{"a": "b"}
			original, err := store.Put(t.Context(), storagetest.At("bucket/k"), data, opts)
			if err != nil {
				t.Fatal(err)
			}
			if len(c.faults) > 0 {
				f.SetFaults(func(call s3test.Call) s3test.Fault { return c.faults[call.Op] })
			}
			to := storagetest.At("bucket/copy")
			from := backend.CopySource{URL: "s3://bucket/k", ETag: original.ETag}
			err = store.Duplicate(t.Context(), from, to, backend.CompleteOptions{Token: "u", Replace: true})
			if (err != nil) != c.fails || f.Calls("GetObject") != c.reads || len(f.Uploads()) > 0 {
				t.Fatalf("got %v after %d reads, with the uploads %q", err, f.Calls("GetObject"), f.Uploads())
			}
			if c.fails {
				return
			}
			info, err := store.Stat(t.Context(), to)
			if err != nil || info.Metadata.User["a"] != "b" || !bytes.Equal(f.Objects()["bucket/copy"], data) {
				t.Errorf("the copy is %+v: %v", info, err)
			}
		})
	}
}
