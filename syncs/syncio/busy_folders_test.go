package syncio

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// busyStore refuses its first removals.
type busyStore struct {
	backend.Backend
	refusals int
	removed  bool
}

func (b *busyStore) RemoveFolder(context.Context, backend.Location) error {
	if b.refusals > 0 {
		b.refusals--
		return &errcode.Error{Code: errcode.StatusRetry, Status: http.StatusServiceUnavailable}
	}
	b.removed = true
	return nil
}

func (*busyStore) KeepsFolders(context.Context, backend.Location) bool { return true }

func TestRemovalOfAFolderWaitsForABusyServer(t *testing.T) {
	for refusals, want := range map[int]bool{3: true, 4: false} {
		synctest.Test(t, func(t *testing.T) {
			store := &busyStore{refusals: refusals}
			var root backend.Location
			root.Place = place.Of("s3://bucket/top/")
			x := &side{Tree: &filetree.Tree{Backend: store, Root: root, Scheme: root.Scheme()}}
			p := &pair{spec: &plan.Spec{}}
			p.spec.Template.Retries = 3
			err := p.removeEmpty(t.Context(), x, "d/", nil)
			if store.removed != want || backend.IsBusy(err) == want {
				t.Errorf("after %d refusals: got removed = %v and %v, want removed = %v", refusals, store.removed, err, want)
			}
		})
	}
}

func TestBusyFolderIsShownAndDoesNotKeepTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &busyStore{refusals: 2}
		var root backend.Location
		root.Place = place.Of("s3://bucket/top/")
		x := &side{Tree: &filetree.Tree{Backend: store, Root: root, Scheme: root.Scheme()}}
		s := &Syncer{pair: &pair{spec: &plan.Spec{}, source: x, destination: x}, pool: &filework.Pool{}}
		s.spec.Template.Retries = 1
		var shown []string
		hooks := Hooks{Waiting: func(path string, _ *errcode.Error) { shown = append(shown, path) }}
		deleted := []plan.Entry{{Path: "a/f", Outcome: plan.Deleted}, {Path: "b/f", Outcome: plan.Deleted}}
		if err := s.removeEmptied(t.Context(), deleted, hooks); err != nil || !store.removed || !slices.Equal(shown, []string{"b/"}) {
			t.Errorf("got %v, removed = %v and waits for %q, want a/ removed after a wait for b/", err, store.removed, shown)
		}
	})
}
