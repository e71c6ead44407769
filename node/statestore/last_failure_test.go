package statestore

import (
	"errors"
	"testing"

	"godwit/storage"
)

type blockedStore struct {
	storage.RecordStore
	blocker string
}

func (s blockedStore) Blocker() string { return s.blocker }

func TestBlockerReplacesEarlierFailure(t *testing.T) {
	for _, c := range []struct {
		kind                   storage.Kind
		failure, blocker, want string
	}{
		{storage.ErrUnavailable, "read-only", "", "read-only"},
		{storage.ErrUnavailable, "read-only", "no standby", "no standby"},
		{storage.ErrFull, "no space", "locked", "no space"},
	} {
		client := NewClient(blockedStore{blocker: c.blocker})
		client.noteFailure(t.Context(), &storage.Error{Kind: c.kind, Err: errors.New(c.failure)})
		if _, got := client.LastFailure(); got != c.want {
			t.Errorf("after %q with blocker %q: got %q, want %q", c.failure, c.blocker, got, c.want)
		}
	}
}
