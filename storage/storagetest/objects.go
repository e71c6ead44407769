package storagetest

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
)

// ObjectFixture describes a store implementation to be tested by [Objects].
type ObjectFixture struct {
	// Store is the store under test.
	Store backend.PartWriter
	// Second is a separate client for the same store, which simulates another process.
	Second backend.PartWriter
	// NewName returns an unused object name.
	NewName func(t *testing.T) string
	// Leftovers returns the names of unfinished uploads, partial files and journals.
	Leftovers func(t *testing.T) []string
	// BadNames are names the store must refuse with ErrInvalid.
	BadNames []string
	// Damage changes a stored part behind the store's back so that its checksum no longer matches.
	// It is nil if the test cannot do that.
	Damage func(t *testing.T, up backend.Upload, part backend.Part)
}

// Objects runs the conformance suite of [backend.PartWriter]. Each subtest
// calls open.
func Objects(t *testing.T, open func(t *testing.T) ObjectFixture) {
	for _, test := range []struct {
		name string
		run  func(t *testing.T, f ObjectFixture)
	}{
		{"limits", objectLimits},
		{"whole life", objectLifecycle},
		{"invisible until complete", objectInvisible},
		{"begin again", objectBeginAgain},
		{"begin beside another attempt", objectTwoAttempts},
		{"bad names", objectBadNames},
		{"ended context", objectEndedContext},
		{"parts in any order", objectAnyOrder},
		{"part written again", objectPartAgain},
		{"part continued", objectPartContinued},
		{"part from a failing source", objectFailingSource},
		{"part never over its room", objectPartRoom},
		{"part discarded", objectPartDiscarded},
		{"part committed twice", objectCommitTwice},
		{"part out of bounds", objectPartBounds},
		{"parts in parallel", objectParallel},
		{"list after reopening", objectListReopened},
		{"list without damaged parts", objectDamaged},
		{"read back", objectReadBack},
		{"unknown size", objectUnknownSize},
		{"nothing in it", objectEmpty},
		{"put", objectPut},
		{"put over another", objectPutExists},
		{"put race", objectPutRace},
		{"complete twice", objectCompleteTwice},
		{"complete on a second instance", objectCompleteElsewhere},
		{"complete over another", objectExists},
		{"complete replacing", objectReplace},
		{"complete with wrong facts", objectWrongFacts},
		{"complete without a part", objectPartMissing},
		{"complete with a stale part", objectPartStale},
		{"complete race", objectCompleteRace},
		{"abort", objectAbort},
		{"abort after complete", objectAbortCompleted},
		{"no upload", objectNoUpload},
		{"stat and open", objectOpen},
		{"delete", objectDelete},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, open(t)) })
	}
}

func objectLimits(t *testing.T, f ObjectFixture) {
	limits := f.Store.Limits()
	if limits.MinPart < 1 || limits.Preferred < limits.MinPart || limits.MaxPart < limits.Preferred {
		t.Errorf("part sizes make no sense: %+v", limits)
	}
	if limits.MaxParts < 1 || limits.Checkpoint <= 0 {
		t.Errorf("limits make no sense: %+v", limits)
	}
}

func objectLifecycle(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 3)
	b.storeAll(t)
	if err := f.Store.Sync(t.Context(), b.up); err != nil {
		t.Fatal(err)
	}
	wantParts(t, must(f.Store.ListParts(t.Context(), b.up))(t), b.parts)
	info := b.complete(t)
	if info.Size != b.size() || (info.HasCRC64 && info.CRC64 != b.crc()) {
		t.Fatalf("completed as %+v", info)
	}
	if info.Token != "" && info.Token != b.token {
		t.Fatalf("token %q, want %q", info.Token, b.token)
	}
	b.wantPublished(t)
	wantNoLeftovers(t, f)
}

func objectInvisible(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	invisible := func() {
		t.Helper()
		for _, store := range []backend.PartWriter{f.Store, f.Second} {
			_, err := store.Stat(t.Context(), At(b.up.Name))
			wantKind(t, err, storage.ErrNotFound)
			_, _, err = Open(t.Context(), store, b.up.Name, 0)
			wantKind(t, err, storage.ErrNotFound)
		}
	}
	invisible()
	for n := range b.content {
		b.store(t, n)
		invisible()
	}
	b.complete(t)
	b.wantPublished(t)
}

// Retrying a Begin whose outcome is unknown, on the same node or another one, must leave a single working upload.
func objectBeginAgain(t *testing.T, f ObjectFixture) {
	since := time.Now().Add(-time.Second)
	b := begin(t, f, 1)
	// The upload has no parts yet, because a caller that never got the response to Begin does not have the upload ID
	// needed to store any.
	for _, store := range []backend.PartWriter{f.Store, f.Second} {
		b.up = must(store.Begin(t.Context(), At(b.up.Name), backend.BeginOptions{
			Token: b.token,
			Size:  b.size(),
			Retry: true,
			Since: since,
		}))(t)
	}
	b.parts = nil
	b.storeAll(t)
	b.complete(t)
	b.wantPublished(t)
	wantNoLeftovers(t, f)

	// Setting Retry without an earlier Begin simply starts a new upload.
	fresh := newTestUpload(f, f.NewName(t), 1)
	fresh.up = must(f.Store.Begin(t.Context(), At(fresh.up.Name), backend.BeginOptions{
		Token: fresh.token,
		Size:  fresh.size(),
		Retry: true,
		Since: since,
	}))(t)
	fresh.storeAll(t)
	fresh.complete(t)
	fresh.wantPublished(t)
	wantNoLeftovers(t, f)
}

// Two uploads to the same name must stay independent, and retrying Begin for one must not affect the other.
func objectTwoAttempts(t *testing.T, f ObjectFixture) {
	first := begin(t, f, 2)
	first.store(t, 0)
	second := newTestUpload(f, first.up.Name, 2)
	second.begin(t)
	second.storeAll(t)
	third := newTestUpload(f, first.up.Name, 1)
	third.up = must(f.Store.Begin(t.Context(), At(first.up.Name), backend.BeginOptions{
		Token: third.token,
		Size:  third.size(),
		Retry: true,
		Since: time.Now(),
	}))(t)
	first.store(t, 1)
	wantParts(t, must(f.Store.ListParts(t.Context(), first.up))(t), first.parts)
	wantParts(t, must(f.Store.ListParts(t.Context(), second.up))(t), second.parts)
	second.complete(t)
	second.wantPublished(t)
	first.abort(t)
	third.abort(t)
	second.wantPublished(t)
	wantNoLeftovers(t, f)
}

func objectBadNames(t *testing.T, f ObjectFixture) {
	for _, name := range f.BadNames {
		_, err := f.Store.Begin(t.Context(), At(name), backend.BeginOptions{Token: rand.Text(), Size: 1})
		wantKind(t, err, storage.ErrInvalid)
		_, err = f.Store.Stat(t.Context(), At(name))
		wantKind(t, err, storage.ErrInvalid)
		_, _, err = Open(t.Context(), f.Store, name, 0)
		wantKind(t, err, storage.ErrInvalid)
	}
	wantNoLeftovers(t, f)
}

func objectEndedContext(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 1)
	b.storeAll(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := f.Store.OpenPart(ctx, b.up, 1, 0, b.size())
	wantKind(t, err, storage.ErrUnavailable)
	_, err = f.Store.Begin(ctx, At(f.NewName(t)), backend.BeginOptions{Token: rand.Text(), Size: 1})
	if err == nil {
		t.Error("began after the context ended")
	}
	_, err = f.Store.Complete(ctx, b.up, b.parts, b.options())
	if kind := storage.KindOf(err); kind != storage.ErrUnknown && kind != storage.ErrUnavailable {
		t.Errorf("complete after the context ended: %v", err)
	}
	b.complete(t)
	b.wantPublished(t)
}

func objectAbort(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	b.store(t, 0)
	for range 2 {
		b.abort(t)
	}
	if err := f.Second.Abort(t.Context(), b.up); err != nil {
		t.Fatalf("abort on a second instance: %v", err)
	}
	_, err := f.Store.Stat(t.Context(), At(b.up.Name))
	wantKind(t, err, storage.ErrNotFound)
	wantNoLeftovers(t, f)
}

func objectAbortCompleted(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	b.storeAll(t)
	b.complete(t)
	for range 2 {
		b.abort(t)
	}
	b.wantPublished(t)
	wantNoLeftovers(t, f)
}

func objectNoUpload(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 1)
	b.storeAll(t)
	b.abort(t)
	_, err := f.Store.ListParts(t.Context(), b.up)
	wantKind(t, err, backend.ErrNoUpload)
	_, err = f.Store.Complete(t.Context(), b.up, b.parts, b.options())
	wantKind(t, err, backend.ErrNoUpload)
	wantKind(t, b.tryStore(t, 0), backend.ErrNoUpload)
	if _, err = f.Store.ReadBack(t.Context(), b.up, 1); storage.KindOf(err) != storage.ErrUnsupported {
		wantKind(t, err, backend.ErrNoUpload)
	}
	wantNoLeftovers(t, f)

	// An object with the same name from a different upload must not make this upload look
	// completed.
	other := newTestUpload(f, b.up.Name, 1)
	other.begin(t)
	other.storeAll(t)
	other.complete(t)
	_, err = f.Store.Complete(t.Context(), b.up, b.parts, b.options())
	wantKind(t, err, backend.ErrNoUpload)
	other.wantPublished(t)
}

func objectOpen(t *testing.T, f ObjectFixture) {
	_, err := f.Store.Stat(t.Context(), At(f.NewName(t)))
	wantKind(t, err, storage.ErrNotFound)
	_, _, err = Open(t.Context(), f.Store, f.NewName(t), 0)
	wantKind(t, err, storage.ErrNotFound)

	b := begin(t, f, 2)
	b.storeAll(t)
	completed := b.complete(t)
	stat := must(f.Second.Stat(t.Context(), At(b.up.Name)))(t)
	if stat.Size != b.size() || stat.ETag == "" || stat.ETag != completed.ETag || stat.Token != completed.Token {
		t.Fatalf("stat %+v after completing %+v", stat, completed)
	}
	whole := strings.Join(b.content, "")
	for _, offset := range []int64{0, 1, int64(len(b.content[0])), b.size() - 1, b.size()} {
		info := wantContent(t, f.Second, b.up.Name, offset, whole[offset:])
		if info.Size != b.size() || info.ETag != stat.ETag {
			t.Errorf("open at %d says %+v, stat %+v", offset, info, stat)
		}
	}
	_, _, err = Open(t.Context(), f.Store, b.up.Name, -1)
	wantKind(t, err, storage.ErrInvalid)
	_, _, err = Open(t.Context(), f.Store, b.up.Name, b.size()+1)
	wantKind(t, err, storage.ErrInvalid)
}

// objectDelete deletes an object twice, using two clients, and checks that nothing else is removed and that the name
// can be reused.
func objectDelete(t *testing.T, f ObjectFixture) {
	b := begin(t, f, 2)
	b.storeAll(t)
	b.complete(t)
	other := newTestUpload(f, f.NewName(t), 1)
	other.begin(t)
	other.storeAll(t)
	other.complete(t)
	for _, store := range []backend.PartWriter{f.Store, f.Second} {
		if err := store.Remove(t.Context(), At(b.up.Name)); err != nil {
			t.Fatal(err)
		}
		_, err := store.Stat(t.Context(), At(b.up.Name))
		wantKind(t, err, storage.ErrNotFound)
	}
	other.wantPublished(t)
	if err := f.Store.Remove(t.Context(), At(f.NewName(t))); err != nil {
		t.Errorf("delete what never was: %v", err)
	}
	again := newTestUpload(f, b.up.Name, 1)
	again.begin(t)
	again.storeAll(t)
	again.complete(t)
	again.wantPublished(t)
	wantNoLeftovers(t, f)
}
