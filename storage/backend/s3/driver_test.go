package s3_test

import (
	"testing"

	"godwit/storage/backend"
	s3backend "godwit/storage/backend/s3"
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
