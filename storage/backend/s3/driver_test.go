package s3_test

import (
	"context"
	"errors"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/remote"
)

// TestSiteDoesNotDependOnTheIdentity checks that a store's site, which identifies its server, is
// the same with any credentials. A new transfer records the site without using an account, and
// later accesses that site with the key of its remote.
func TestSiteDoesNotDependOnTheIdentity(t *testing.T) {
	store, err := s3backend.New(s3backend.Config{
		Pool: backend.NewBufferPool(1 << 20), Keys: s3backend.Keys{ID: "node", Secret: "secret"},
		Endpoint: "http://127.0.0.1:1", Region: "here", Addressing: s3backend.AddressPath,
	})
	if err != nil {
		t.Fatal(err)
	}
	b, err := s3backend.Driver(s3backend.DriverConfig{Store: store, NoIdentity: true})(backend.At("s3://bucket/key"), backend.Guard{})
	if err != nil {
		t.Fatal(err)
	}
	if got := b.(backend.PartWriter).Site(); got != store.Site() {
		t.Errorf("the site is %q, want %q", got, store.Site())
	}
}

// cachedRemote is a remote whose record must not be read.
type cachedRemote struct {
	*testing.T
	remote.Remote
}

func (r *cachedRemote) Cached(context.Context, string) (*remote.Remote, error) { return &r.Remote, nil }

func (r *cachedRemote) Current(context.Context, string) (*remote.Remote, error) {
	r.Error("the state store was asked for a key that no server has refused")
	return &r.Remote, nil
}

// The client looks up keys under a lock, in which other requests wait without regard to their contexts.
func TestKeysOfARemoteNeedNoStateStore(t *testing.T) {
	store, err := s3backend.New(s3backend.Config{Pool: backend.NewBufferPool(1 << 20), Endpoint: s3test.NewFake(t).Endpoint})
	if err != nil {
		t.Fatal(err)
	}
	remotes := &cachedRemote{t, remote.Remote{Name: "r", Root: "s3://bucket/", Secret: remote.Secret{AccessKeyID: "id", SecretAccessKey: "secret"}}}
	resolver := &backend.Resolver{Remotes: remotes}
	resolver.Register(s3backend.Driver(s3backend.DriverConfig{Store: store, Remotes: remotes}), "s3")
	at := backend.At("s3://bucket/key")
	at.Account.Remote = "r"
	b, err := resolver.Resolve(at)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.Stat(t.Context(), at); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("got %v", err)
	}
}
