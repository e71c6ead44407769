package storagetest

import (
	"errors"
	"sync"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
)

func objectEmpty(t *testing.T, f ObjectFixture) {
	b := newTestUpload(f, f.NewName(t), 1)
	b.content = nil
	b.begin(t)
	info := b.complete(t)
	if info.Size != 0 {
		t.Fatalf("completed as %+v", info)
	}
	b.wantPublished(t)
	if again := b.complete(t); again.Size != 0 || again.ETag != info.ETag {
		t.Fatalf("completed as %+v, then %+v", info, again)
	}
	wantNoLeftovers(t, f)
}

func objectCompleteTwice(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	b.storeAll(t)
	first := b.complete(t)
	for range 2 {
		if again := b.complete(t); again.ETag != first.ETag || again.Size != first.Size || again.Token != first.Token {
			t.Fatalf("completed as %+v, then %+v", first, again)
		}
	}
	b.wantPublished(t)
	wantNoLeftovers(t, f)
}

// A node crashes after completing an upload, and the node that takes over completes it again.
func objectCompleteElsewhere(t *testing.T, f ObjectFixture) {
	for _, replace := range []bool{false, true} {
		b := begin(t, f, 2)
		b.storeAll(t)
		opts := b.options()
		opts.Replace = replace
		opts.Metadata.ModTime = modTime()
		first := must(f.Store.Complete(t.Context(), b.up, b.parts, opts))(t)
		again := must(f.Second.Complete(t.Context(), b.up, b.parts, opts))(t)
		if again.ETag != first.ETag || again.Size != first.Size || !again.ModTime.Equal(first.ModTime) {
			t.Fatalf("completed as %+v, then elsewhere %+v", first, again)
		}
		b.wantPublished(t)
	}
	wantNoLeftovers(t, f)
}

func objectExists(t *testing.T, f ObjectFixture) {
	old := begin(t, f, 1)
	old.storeAll(t)
	b := newTestUpload(f, old.up.Name, 2)
	b.begin(t)
	b.storeAll(t)
	old.complete(t)

	for range 2 {
		_, err := f.Store.Complete(t.Context(), b.up, b.parts, b.options())
		wantKind(t, err, storage.ErrExists)
		old.wantPublished(t)
	}
	// The parts still exist, and can be published with Replace.
	wantParts(t, must(f.Store.ListParts(t.Context(), b.up))(t), b.parts)
	b.abort(t)
	old.wantPublished(t)
	wantNoLeftovers(t, f)
}

func objectReplace(t *testing.T, f ObjectFixture) {
	old := begin(t, f, 1)
	old.storeAll(t)
	before := old.complete(t)
	b := newTestUpload(f, old.up.Name, 2)
	b.begin(t)
	b.storeAll(t)
	old.wantPublished(t)
	opts := b.options()
	opts.Replace = true
	info := must(f.Store.Complete(t.Context(), b.up, b.parts, opts))(t)
	if info.ETag == before.ETag {
		t.Fatalf("other content has the same ETag %q", info.ETag)
	}
	b.wantPublished(t)
	wantNoLeftovers(t, f)
}

// Completing an upload fails with the wrong options, and then succeeds with the right ones.
func objectWrongFacts(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	b.storeAll(t)
	for name, change := range map[string]func(*backend.CompleteOptions){
		"checksum": func(o *backend.CompleteOptions) { o.CRC64 ^= 1 },
		"longer":   func(o *backend.CompleteOptions) { o.Size++ },
		"shorter":  func(o *backend.CompleteOptions) { o.Size-- },
		"nothing": func(o *backend.CompleteOptions) {
			o.Size = 0
			o.CRC64 = 0
		},
	} {
		opts := b.options()
		change(&opts)
		_, err := f.Store.Complete(t.Context(), b.up, b.parts, opts)
		if !errors.Is(err, storage.ErrCorrupt) {
			t.Fatalf("wrong facts (%s): %v", name, err)
		}
		_, err = f.Store.Stat(t.Context(), At(b.up.Name))
		wantKind(t, err, storage.ErrNotFound)
	}
	b.complete(t)
	b.wantPublished(t)
	wantNoLeftovers(t, f)
}

func objectPartMissing(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 3)
	b.store(t, 0)
	b.store(t, 1)
	fabricated := b.parts[1]
	fabricated.Number = 3
	fabricated.Offset = b.offset(2)
	fabricated.Size = int64(len(b.content[2]))
	opts := b.options()
	parts := append(b.parts[:2:2], fabricated)
	opts.CRC64 = wholeCRC(parts)
	_, err := f.Store.Complete(t.Context(), b.up, parts, opts)
	wantKind(t, err, backend.ErrPartLost)
	_, err = f.Store.Stat(t.Context(), At(b.up.Name))
	wantKind(t, err, storage.ErrNotFound)
	b.store(t, 2)
	b.complete(t)
	b.wantPublished(t)
}

func wholeCRC(parts []backend.Part) uint64 {
	var crc uint64
	for _, part := range parts {
		crc = backend.CombineCRC64(crc, part.CRC64, part.Size)
	}
	return crc
}

// A part is overwritten, so completing the upload with the old part list must fail.
func objectPartStale(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	b.storeAll(t)
	stale := append([]backend.Part(nil), b.parts...)
	opts := b.options()
	b.content[0] = pattern(len(b.content[0]))
	b.store(t, 0)
	_, err := f.Store.Complete(t.Context(), b.up, stale, opts)
	wantKind(t, err, backend.ErrPartLost)
	_, err = f.Store.Stat(t.Context(), At(b.up.Name))
	wantKind(t, err, storage.ErrNotFound)
	b.complete(t)
	b.wantPublished(t)
}

// Several attempts for one name complete concurrently. Exactly one object remains, intact.
func objectCompleteRace(t *testing.T, f ObjectFixture) {
	name := f.NewName(t)
	builds := make([]*testUpload, 4)
	for i := range builds {
		builds[i] = newTestUpload(f, name, 1)
		builds[i].begin(t)
		builds[i].storeAll(t)
	}
	errs := make([]error, len(builds))
	var wg sync.WaitGroup
	for i, b := range builds {
		wg.Go(func() {
			_, errs[i] = f.Store.Complete(t.Context(), b.up, b.parts, b.options())
		})
	}
	wg.Wait()
	won := 0
	for i, b := range builds {
		if errs[i] != nil {
			wantKind(t, errs[i], storage.ErrExists)
		} else {
			won++
			b.wantPublished(t)
		}
		b.abort(t)
	}
	if won != 1 {
		t.Fatalf("%d of %d attempts completed", won, len(builds))
	}
	wantNoLeftovers(t, f)
}
