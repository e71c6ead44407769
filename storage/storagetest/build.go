package storagetest

import (
	"crypto/rand"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// testUpload is a multipart upload in progress. It holds the content to upload and the parts stored so far.
type testUpload struct {
	f     ObjectFixture
	up    backend.Upload
	token string
	// content holds the data for each part, and parts lists the parts stored so far.
	content []string
	parts   []backend.Part
}

// newTestUpload prepares an upload with the given number of parts and random content. All parts but the last are just
// over the store's minimum size or 64 KiB, whichever is larger; the last part is shorter.
func newTestUpload(f ObjectFixture, name string, parts int) *testUpload {
	b := &testUpload{f: f, up: backend.Upload{Name: name}, token: "t-" + rand.Text()}
	size := max(int(f.Store.Limits().MinPart), 64<<10) + 1
	for range parts - 1 {
		b.content = append(b.content, pattern(size))
	}
	b.content = append(b.content, pattern(size/3))
	return b
}

// begin starts an upload with an unused object name.
func begin(t *testing.T, f ObjectFixture, parts int) *testUpload {
	t.Helper()
	b := newTestUpload(f, f.NewName(t), parts)
	b.begin(t)
	return b
}

func (b *testUpload) begin(t *testing.T) {
	t.Helper()
	name := b.up.Name
	b.up = must(b.f.Store.Begin(t.Context(), At(name), backend.BeginOptions{
		Token:    b.token,
		Size:     b.size(),
		Metadata: content.Metadata{ContentType: "application/x-test"},
	}))(t)
	if b.up.Name != name || b.up.ID == "" {
		t.Fatalf("began %q as %+v", name, b.up)
	}
}

// pattern returns size bytes of data that differ on every call.
func pattern(size int) string {
	seed := rand.Text()
	return strings.Repeat(seed, size/len(seed)+1)[:size]
}

func (b *testUpload) size() int64 { return b.offset(len(b.content)) }

func (b *testUpload) offset(n int) int64 {
	var sum int64
	for _, part := range b.content[:n] {
		sum += int64(len(part))
	}
	return sum
}

func (b *testUpload) crc() uint64 {
	return crc64nvme.Checksum([]byte(strings.Join(b.content, "")))
}

func (b *testUpload) options() backend.CompleteOptions {
	return backend.CompleteOptions{Token: b.token, Size: b.size(), CRC64: b.crc()}
}

// tryStore stores part n, counting from 0, and records it.
func (b *testUpload) tryStore(t *testing.T, n int) error {
	t.Helper()
	size := int64(len(b.content[n]))
	w, err := b.f.Store.OpenPart(t.Context(), b.up, n+1, b.offset(n), size)
	if err != nil {
		return err
	}
	defer w.Discard()
	if _, err := w.ReadFrom(strings.NewReader(b.content[n])); err != nil {
		return err
	}
	part, err := w.Commit(t.Context())
	if err != nil {
		return err
	}
	want := backend.Part{
		Number: n + 1,
		Offset: b.offset(n),
		Size:   size,
		ETag:   part.ETag,
		CRC64:  crc64nvme.Checksum([]byte(b.content[n])),
	}
	if part != want || part.ETag == "" {
		t.Fatalf("committed %+v, want %+v", part, want)
	}
	b.recordPart(part)
	return nil
}

// recordPart adds part to the sorted list of stored parts, replacing any part with the same number.
func (b *testUpload) recordPart(part backend.Part) {
	b.parts = slices.DeleteFunc(b.parts, func(p backend.Part) bool { return p.Number == part.Number })
	b.parts = append(b.parts, part)
	slices.SortFunc(b.parts, func(a, b backend.Part) int { return a.Number - b.Number })
}

func (b *testUpload) store(t *testing.T, n int) {
	t.Helper()
	if err := b.tryStore(t, n); err != nil {
		t.Fatal(err)
	}
}

func (b *testUpload) storeAll(t *testing.T) {
	t.Helper()
	for n := range b.content {
		b.store(t, n)
	}
}

func (b *testUpload) complete(t *testing.T) backend.Info {
	t.Helper()
	return must(b.f.Store.Complete(t.Context(), b.up, b.parts, b.options()))(t)
}

func (b *testUpload) abort(t *testing.T) {
	t.Helper()
	if err := b.f.Store.Abort(t.Context(), b.up); err != nil {
		t.Fatal(err)
	}
}

func (b *testUpload) wantPublished(t *testing.T) {
	t.Helper()
	wantContent(t, b.f.Store, b.up.Name, 0, strings.Join(b.content, ""))
}

func wantContent(t *testing.T, store backend.PartWriter, name string, offset int64, want string) backend.Info {
	t.Helper()
	body, info, err := Open(t.Context(), store, name, offset)
	if err != nil {
		t.Fatal(err)
	}
	wantStream(t, body, want)
	return info
}

func wantStream(t *testing.T, body io.ReadCloser, want string) {
	t.Helper()
	got, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	if err := body.Close(); err != nil {
		t.Error(err)
	}
	if string(got) != want {
		t.Fatalf("read %d bytes that differ from the %d wanted", len(got), len(want))
	}
}

func wantParts(t *testing.T, got, want []backend.Part) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("parts %+v, want %+v", got, want)
	}
}

func wantNoLeftovers(t *testing.T, f ObjectFixture) {
	t.Helper()
	if left := f.Leftovers(t); len(left) > 0 {
		t.Fatalf("left behind: %q", left)
	}
}

// modTime returns a time that every file system and HTTP header can represent exactly.
func modTime() time.Time { return time.Date(2021, time.March, 4, 5, 6, 7, 0, time.UTC) }
