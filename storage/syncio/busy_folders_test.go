package syncio

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"

	"godwit/storage/backend"
	"godwit/storage/filetree"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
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

func TestRemovalOfAFolderWaitsForABusyServer(t *testing.T) {
	for refusals, want := range map[int]bool{3: true, 4: false} {
		synctest.Test(t, func(t *testing.T) {
			store := &busyStore{refusals: refusals}
			var root backend.Location
			root.Place = place.Of("s3://bucket/top/")
			x := &side{Tree: &filetree.Tree{Backend: store, Root: root, Scheme: root.Scheme()}}
			p := &pair{spec: &syncs.Spec{}}
			p.spec.Template.Retries = 3
			err := p.removeEmpty(t.Context(), x, "d/")
			if store.removed != want || backend.IsBusy(err) == want {
				t.Errorf("after %d refusals: got removed = %v and %v, want removed = %v", refusals, store.removed, err, want)
			}
		})
	}
}
