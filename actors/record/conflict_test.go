package record_test

import (
	"context"
	"testing"

	"godwit/actors/actorstest"
	"godwit/storage"
	"godwit/transfer/remote"
)

// conflicting refuses every other write, as S3 does with status 409.
type conflicting struct {
	storage.RecordStore
	writes int
}

func (c *conflicting) conflict() error {
	c.writes++
	if c.writes%2 == 1 {
		return &storage.Error{Op: "write", Kind: storage.ErrConflict}
	}
	return nil
}

func (c *conflicting) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	if err := c.conflict(); err != nil {
		return "", err
	}
	return c.RecordStore.Create(ctx, key, body)
}

func (c *conflicting) Delete(ctx context.Context, key string, version storage.Version) error {
	if err := c.conflict(); err != nil {
		return err
	}
	return c.RecordStore.Delete(ctx, key, version)
}

func TestRemotesAreWrittenAgainAfterAConflict(t *testing.T) {
	store := actorstest.Records()
	store.Records = &conflicting{RecordStore: store.Records}
	_, err := store.ChangeRemote(t.Context(), "r", func(r *remote.Remote) error {
		r.Name = "r"
		r.Root = "https://origin.example/"
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := store.DeleteRemote(t.Context(), "r"); err != nil {
		t.Fatal(err)
	}
}
