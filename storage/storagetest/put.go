package storagetest

import (
	"sync"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
)

// put uploads the content of a single-part test object with one call to Put.
func (b *testUpload) put(t *testing.T, store backend.PartWriter, opts backend.CompleteOptions) (backend.Info, error) {
	t.Helper()
	return store.Put(t.Context(), At(b.up.Name), []byte(b.content[0]), opts)
}

// objectPut checks that Put can be retried, both by the same client, as after a lost response, and by another client
// that may no longer have the content, as after a crash.
func objectPut(t *testing.T, f ObjectFixture) {
	b := newTestUpload(f, f.NewName(t), 1)
	opts := b.options()
	opts.Metadata.ModTime = modTime()
	_, err := f.Store.Put(t.Context(), At(b.up.Name), nil, opts)
	wantKind(t, err, backend.ErrNoUpload)
	for _, store := range []backend.PartWriter{f.Store, f.Store, f.Second} {
		info := must(b.put(t, store, opts))(t)
		if info.Size != b.size() {
			t.Fatalf("put as %+v", info)
		}
		if stat := must(store.Stat(t.Context(), At(b.up.Name)))(t); stat.Size != b.size() || stat.Token != b.token {
			t.Fatalf("put as %+v", stat)
		}
		b.wantPublished(t)
		if info := must(store.Put(t.Context(), At(b.up.Name), nil, opts))(t); info.Size != b.size() {
			t.Fatalf("confirmed as %+v", info)
		}
	}
	wantNoLeftovers(t, f)
}

func objectPutExists(t *testing.T, f ObjectFixture) {
	old := newTestUpload(f, f.NewName(t), 1)
	must(old.put(t, f.Store, old.options()))(t)
	b := newTestUpload(f, old.up.Name, 1)
	_, err := b.put(t, f.Store, b.options())
	wantKind(t, err, storage.ErrExists)
	_, err = f.Store.Put(t.Context(), At(b.up.Name), nil, b.options())
	wantKind(t, err, backend.ErrNoUpload)
	old.wantPublished(t)
	wantNoLeftovers(t, f)
	opts := b.options()
	opts.Replace = true
	must(b.put(t, f.Store, opts))(t)
	b.wantPublished(t)
	wantNoLeftovers(t, f)
}

// objectPutRace writes several objects to the same name concurrently, and checks that exactly one remains, intact.
func objectPutRace(t *testing.T, f ObjectFixture) {
	name := f.NewName(t)
	objects := make([]*testUpload, 4)
	errs := make([]error, len(objects))
	var wg sync.WaitGroup
	for i := range objects {
		objects[i] = newTestUpload(f, name, 1)
		wg.Go(func() { _, errs[i] = objects[i].put(t, f.Store, objects[i].options()) })
	}
	wg.Wait()
	won := 0
	for i, b := range objects {
		if errs[i] == nil {
			won++
			b.wantPublished(t)
		} else {
			wantKind(t, errs[i], storage.ErrExists)
		}
	}
	if won != 1 {
		t.Fatalf("%d of %d were put", won, len(objects))
	}
	wantNoLeftovers(t, f)
}
