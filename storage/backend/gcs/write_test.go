package gcs

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// checkMetadata writes, copies and reads a compressed object with all metadata.
func checkMetadata(t *testing.T, b *Backend, root string) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	w.Write(large[:1000])
	w.Close()
	for i, caching := range []string{"", "no-store", publicCaching} {
		name := fmt.Sprint(root, "metadata/", i)
		opts := optionsFor(packed.Bytes())
		opts.Metadata = content.Metadata{
			ModTime: modified, ContentType: "text/css", ContentEncoding: "gzip", ContentDisposition: "inline",
			ContentLanguage: "de", CacheControl: caching, User: map[string]string{"owner": "ann"},
		}
		first, err := b.Put(t.Context(), at(name), packed.Bytes(), opts)
		must(t, err)
		from := backend.CopySource{URL: urlPrefix + name, ETag: first.ETag}
		must(t, b.Duplicate(t.Context(), from, at(name+" copy"), backend.CompleteOptions{Token: "copy"}))
		wantError(t, b.Duplicate(t.Context(), from, at(name+" copy"), backend.CompleteOptions{Token: "other"}), storage.ErrExists, "")
		info, got := read(t, b, name+" copy", 3)
		sum := content.Checksum{Algorithm: "crc32c", Digits: fmt.Sprintf("%08x", crc32c(packed.Bytes()))}
		if !bytes.Equal(got, packed.Bytes()[3:]) || !reflect.DeepEqual(info.Metadata, opts.Metadata) || info.Token != "copy" || info.Checksum != sum {
			t.Errorf("got %d bytes of %+v", len(got), info)
		}
	}
}

func TestStrictServer(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	fake, settings := behind(t, (*gcstest.Fake).ServeHTTP)
	fake.MaxChunk = chunkUnit
	checkStrictly(t, settings, "bucket/root/")
	removeAll(t, open(t, settings), "bucket/root/")
	if fake.Uploads() > 0 || len(fake.Keys("bucket")) > 0 {
		t.Errorf("%d uploads and %q remain", fake.Uploads(), fake.Keys("bucket"))
	}
}

// checkStrictly checks what needs the service or a strict fake.
func checkStrictly(t *testing.T, s account.Settings, root string) {
	ctx := t.Context()
	b := open(t, s)
	t.Run("only Complete publishes", func(t *testing.T) {
		for _, size := range []int{0, 1, testPart, testPart + 1, len(large)} {
			name := fmt.Sprint(root, "size ", size)
			up, parts := beginWithParts(t, b, name, large[:size])
			_, err := b.Stat(ctx, at(name))
			wantError(t, err, storage.ErrNotFound, "")
			first, err := b.Complete(ctx, up, parts, optionsFor(large[:size]))
			must(t, err)
			if again, err := open(t, s).Complete(ctx, up, parts, optionsFor(large[:size])); err != nil || again.ETag != first.ETag {
				t.Errorf("repeated: %+v, %v", again, err)
			}
			must(t, b.Abort(ctx, up))
			wantContent(t, b, name, large[:size])
		}
	})
	t.Run("takeover", func(t *testing.T) {
		up, parts := beginWithParts(t, b, root+"takeover", large)
		next := open(t, s)
		_, err := next.Complete(ctx, up, parts, optionsFor(large))
		wantError(t, err, backend.ErrPartLost, "")
		_, err = next.Complete(ctx, up, commit(t, next, up, large), optionsFor(large))
		must(t, err)
		wantContent(t, b, up.Name, large)
	})
	t.Run("other bytes in the session", func(t *testing.T) {
		up, _ := beginWithParts(t, b, root+"mixed", large[1:testPart+1])
		_, err := b.Complete(ctx, up, commit(t, b, up, large), optionsFor(large))
		wantError(t, err, backend.ErrNoUpload, "CRC32C")
		must(t, b.Abort(ctx, up))
		_, err = b.Stat(ctx, at(up.Name))
		wantError(t, err, storage.ErrNotFound, "")
	})
	t.Run("aborted", func(t *testing.T) {
		up, _ := beginWithParts(t, b, root+"aborted", nil)
		must(t, b.Abort(ctx, up))
		_, err := b.Complete(ctx, up, nil, optionsFor(nil))
		wantError(t, err, backend.ErrNoUpload, "")
	})
	t.Run("conditions", func(t *testing.T) {
		name := root + "contested"
		ours := []byte("ours")
		up, parts := beginWithParts(t, b, name, ours)
		replacing, err := b.Begin(ctx, at(name), backend.BeginOptions{Token: "token", Replace: true})
		must(t, err)
		put(t, b, name, []byte("them"))
		opts := optionsFor(ours)
		_, err = b.Complete(ctx, up, parts, opts)
		wantError(t, err, storage.ErrExists, "")
		_, err = b.Complete(ctx, replacing, commit(t, b, replacing, ours), opts)
		wantError(t, err, backend.ErrNoUpload, "")
		must(t, b.Abort(ctx, replacing))
		_, err = b.Put(ctx, at(name), ours, opts)
		wantError(t, err, storage.ErrExists, "")
		opts.Replace = true
		opts.ReplaceETag = "1"
		_, err = b.Put(ctx, at(name), ours, opts)
		wantError(t, err, storage.ErrMismatch, "")
		wantError(t, b.RemoveVersion(ctx, at(name), "1"), storage.ErrMismatch, "")
		_, err = b.CopyFile(ctx, backend.CopySource{URL: urlPrefix + name, ETag: "1"}, at(name+" copy"), optionsFor(ours))
		wantError(t, err, storage.ErrMismatch, "")
		wantContent(t, b, name, []byte("them"))
	})
	t.Run("markers", func(t *testing.T) {
		put(t, b, root+"folder/", []byte{})
		put(t, b, root+"folder/file", []byte{})
		wantError(t, b.RemoveFolder(ctx, at(root+"folder/")), &errcode.Error{Code: errcode.DestExists}, "not empty")
		must(t, b.Remove(ctx, at(root+"folder/file")))
		must(t, b.RemoveFolder(ctx, at(root+"folder/")))
		_, err := b.Stat(ctx, at(root+"folder/"))
		wantError(t, err, storage.ErrNotFound, "")
	})
}

func TestSmallFileCostsOneRequestEachWay(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	_, settings := behind(t, func(fake *gcstest.Fake, w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		fake.ServeHTTP(w, r)
	})
	b := open(t, settings)
	put(t, b, "bucket/small", []byte("small"))
	if info, _ := read(t, b, "bucket/small", 0); requests.Load() != 2 || !info.Metadata.ModTime.Equal(modified) {
		t.Errorf("%d requests for %+v", requests.Load(), info)
	}
}

func TestTimesAndStorageClass(t *testing.T) {
	t.Parallel()
	fake, settings := behind(t, (*gcstest.Fake).ServeHTTP)
	b := open(t, settings)
	fake.Put("bucket", "gsutil", gcstest.Object{Metadata: map[string]string{"goog-reserved-file-mtime": "1000000000"}})
	if info, _ := read(t, b, "bucket/gsutil", 0); info.Metadata.ModTime.Unix() != 1e9 {
		t.Errorf("got %+v", info)
	}
	opts := optionsFor(nil)
	opts.Header = http.Header{"X-Amz-Storage-Class": {"COLDLINE"}}
	info, err := b.Put(t.Context(), at("bucket/cold"), []byte{}, opts)
	must(t, err)
	_, err = b.SetModTime(t.Context(), at("bucket/cold"), backend.TimeChange{ModTime: time.Unix(1e9, 5e8), ETag: info.ETag})
	must(t, err)
	_, err = b.SetModTime(t.Context(), at("bucket/cold"), backend.TimeChange{ModTime: modified, ETag: "1"})
	wantError(t, err, &errcode.Error{Code: errcode.DestExists}, "replaced")
	want := map[string]string{"mtime": "2001-09-09T01:46:40.5Z", "goog-reserved-file-mtime": "1000000000", "godwit-token": "token"}
	if o, _ := fake.Get("bucket", "cold"); o.StorageClass != "COLDLINE" || !reflect.DeepEqual(o.Metadata, want) {
		t.Errorf("got %+v", o)
	}
}

func TestFailedSessionIsNotResumed(t *testing.T) {
	t.Parallel()
	fake, settings := behind(t, (*gcstest.Fake).ServeHTTP)
	data := large[:chunkUnit]
	b := open(t, settings)
	up, parts := beginWithParts(t, b, "bucket/file", data)
	fake.Put("bucket", "file", gcstest.Object{})
	_, err := b.Complete(t.Context(), up, parts, optionsFor(data))
	wantError(t, err, storage.ErrExists, "")
	sink, err := open(t, settings).OpenPart(t.Context(), up, 1, 0, chunkUnit)
	must(t, err)
	defer sink.Discard()
	sink.ReadFrom(bytes.NewReader(data))
	_, err = sink.Commit(t.Context())
	wantError(t, err, backend.ErrNoUpload, "")
}

func TestLostResponses(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	var writes atomic.Int32
	_, settings := behind(t, func(fake *gcstest.Fake, w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && writes.Add(1)%2 == 1 {
			fake.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		fake.ServeHTTP(w, r)
	})
	b := open(t, settings)
	info := put(t, b, "bucket/put", large)
	_, err := b.CopyFile(t.Context(), backend.CopySource{URL: "gs://bucket/put", ETag: info.ETag}, at("bucket/copy"), optionsFor(large))
	must(t, err)
	up, parts := beginWithParts(t, b, "bucket/parts", large)
	_, err = b.Complete(t.Context(), up, parts, optionsFor(large))
	must(t, err)
	for _, name := range []string{"bucket/put", "bucket/copy", "bucket/parts"} {
		wantContent(t, b, name, large)
	}
}

func TestDamagedOrWithheldContentIsNotPublished(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	fake, settings := behind(t, func(fake *gcstest.Fake, w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte("right"), []byte("wrong"))))
		fake.ServeHTTP(w, r)
	})
	b := open(t, settings)
	put(t, b, "bucket/old", []byte("old"))
	opts := optionsFor([]byte("right"))
	opts.Replace = true
	_, err := b.Put(t.Context(), at("bucket/old"), []byte("right"), opts)
	wantError(t, err, storage.ErrCorrupt, "CRC32C")
	wantContent(t, b, "bucket/old", []byte("old"))
	opts = optionsFor(large)
	opts.BeforeEnd = func() error { return errors.New("withdrawn") }
	_, err = b.Put(t.Context(), at("bucket/new"), large, opts)
	wantError(t, err, storage.ErrUnavailable, "withdrawn")
	if keys := fake.Keys("bucket"); !slices.Equal(keys, []string{"old"}) {
		t.Errorf("the bucket has %q", keys)
	}
}
