package attach

import (
	"context"
	"testing"

	"godwit/storage/backend"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestWhoseSettingsATransferGets(t *testing.T) {
	users := map[*backend.Resolver]string{}
	storesOf := func(user string) *backend.Resolver {
		stores := &backend.Resolver{}
		users[stores] = user
		return stores
	}
	r := NewRegistry(func(s Settings, _ Secrets) (*backend.Resolver, error) {
		return storesOf(s.SSH.User), nil
	}, storesOf("nobody"))
	attach := func(user string) (*caller, func()) {
		id, detach, err := r.Attach(Settings{SSH: SSH{User: user}}, Secrets{})
		if err != nil {
			t.Fatal(err)
		}
		return callerOf(r.withCaller(context.Background(), id)), detach
	}
	spec := &request.Spec{ID: "a", Destination: place.EndAt("sftp://127.0.0.1/f")}
	spec.Settings = (&Settings{SSH: SSH{User: "alice"}}).fingerprint(spec)
	want := func(when, name string) {
		t.Helper()
		stores, found := r.OfTransfer(spec)
		if got := users[stores]; got != name || found != (name != "nobody") {
			t.Errorf("%s: %s, %v, want %s", when, got, found, name)
		}
	}
	bob, endBob := attach("bob")
	want("an unrelated command runs the node", "nobody")
	alice, endAlice := attach("alice")
	want("a command has the recorded settings", "alice")
	r.assign(alice, "a", true)
	r.assign(bob, "a", false)
	want("a second command follows", "alice")
	r.assign(bob, "a", true)
	want("the second command resumes", "bob")
	endBob()
	want("the second command has ended", "alice")
	endAlice()
	attach("carol")
	want("both have ended", "bob")
}
