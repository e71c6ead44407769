package attach

import (
	"context"
	"testing"

	"godwit/actors/record"
	"godwit/node/api"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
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

// waitingEngine has one queued transfer.
type waitingEngine struct {
	api.Engine
	err *errcode.Error
}

func (e waitingEngine) Get(context.Context, string) (*record.View, error) {
	return &record.View{State: transfer.State{Phase: transfer.PhaseQueued, Err: e.err}}, nil
}

func (e waitingEngine) Command(ctx context.Context, id string, _ transfer.Event, _ string) (*record.View, error) {
	return e.Get(ctx, id)
}

func TestResumeReplacesOnlyALapsedLogin(t *testing.T) {
	for reason, wantNew := range map[errcode.Reason]bool{errcode.Lapsed: true, "": false} {
		r := NewRegistry(func(Settings, Secrets) (*backend.Resolver, error) { return &backend.Resolver{}, nil }, nil)
		engine := r.Engine(waitingEngine{err: &errcode.Error{Code: errcode.StoreDenied, Reason: reason}})
		var last *caller
		for range 2 {
			id, _, _ := r.Attach(Settings{}, Secrets{})
			ctx := r.withCaller(t.Context(), id)
			last = callerOf(ctx)
			if _, err := engine.Command(ctx, "a", transfer.Resume{}, ""); err != nil {
				t.Fatal(err)
			}
		}
		if got, _ := r.OfTransfer(&request.Spec{ID: "a"}); (got == last.backends) != wantNew {
			t.Errorf("with the reason %q, want the settings of the last command: %t", reason, wantNew)
		}
	}
}
