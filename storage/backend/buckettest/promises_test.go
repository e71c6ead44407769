package buckettest

import (
	"bytes"
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
)

// The checks in this file concern what emulators are most likely to do differently from the services.

func optionsFor(content []byte) backend.CompleteOptions {
	return backend.CompleteOptions{Token: rand.Text(), Size: int64(len(content)), CRC64: crc64nvme.Checksum(content)}
}

func (f *folder) expect(t *testing.T, name string, want []byte) {
	t.Helper()
	if got, _ := f.Get(t, name); !bytes.Equal(got, want) {
		t.Errorf("%s has %d bytes that are not the %d expected ones", name, len(got), len(want))
	}
}

// checkConditions checks that the server itself protects the objects of other writers.
func (f *folder) checkConditions(t *testing.T) {
	const name = "conditions"
	f.Put(t, name, []byte("first"), time.Time{})
	first, err := f.store.Stat(t.Context(), f.at(name))
	must(t, err)
	f.Put(t, name, []byte("second"), time.Time{})

	late := []byte("late")
	opts := optionsFor(late)
	opts.OnlyCondition = true
	if _, err := f.store.Put(t.Context(), f.at(name), late, opts); !errors.Is(err, storage.ErrExists) {
		t.Errorf("a name that is taken: got %v, want %v", err, storage.ErrExists)
	}
	opts.Replace = true
	opts.ReplaceETag = first.ETag
	if _, err := f.store.Put(t.Context(), f.at(name), late, opts); !errors.Is(err, storage.ErrMismatch) {
		t.Errorf("an outdated version: got %v, want %v", err, storage.ErrMismatch)
	}
	f.expect(t, name, []byte("second"))
}

// checkTakeover checks that another client finishes an upload, and may repeat a part and the completion.
func (f *folder) checkTakeover(t *testing.T) {
	const name = "takeover"
	ctx := t.Context()
	partSize := max(int(f.store.Limits().MinPart), 1000)
	pieces := [][]byte{bytes.Repeat([]byte("a"), partSize), bytes.Repeat([]byte("b"), partSize), []byte("end")}
	content := slices.Concat(pieces...)
	opts := optionsFor(content)
	up, err := f.store.Begin(ctx, f.at(name), backend.BeginOptions{Token: opts.Token, Size: opts.Size})
	must(t, err)
	parts := make([]backend.Part, len(pieces))
	send := func(store objectStore, i int) {
		sink, err := store.OpenPart(ctx, up, i+1, int64(i*partSize), int64(len(pieces[i])))
		must(t, err)
		defer sink.Discard()
		_, err = sink.ReadFrom(bytes.NewReader(pieces[i]))
		must(t, err)
		parts[i], err = sink.Commit(ctx)
		must(t, err)
	}
	send(f.store, 0)
	send(f.store, 1)
	next := open(t, f.root.URL()).store
	send(next, 1)
	send(next, 2)
	for range 2 {
		_, err = next.Complete(ctx, up, parts, opts)
		must(t, err)
	}
	must(t, f.store.Abort(ctx, up))
	f.expect(t, name, content)
}
