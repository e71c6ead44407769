package apigate

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/actors/record"
	"godwit/node/api/auth"
	pb "godwit/protos/godwit/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

type noMeter struct{}

func (noMeter) Fenced()                                  {}
func (noMeter) StateWrite(string, string, time.Duration) {}

// newGuard returns the guard of a node whose messages to other nodes are lost.
func newGuard(t *testing.T, records storage.RecordStore) Guard {
	t.Helper()
	registry := auth.NewRegistry(auth.RegistryConfig{
		Logger:   slog.New(slog.DiscardHandler),
		Announce: func(context.Context) error { return nil },
		Owned:    func(context.Context, string) ([]string, error) { return nil, nil },
	})
	t.Cleanup(registry.Close)
	tokens, err := auth.NewFileTokens([]byte("the token of the test"))
	if err = errors.Join(err, registry.Open(t.Context(), &record.Store{Records: records, Meter: noMeter{}})); err != nil {
		t.Fatal(err)
	}
	return Guard{Tokens: tokens, Teams: registry}
}

// watch makes a call that lasts until its context ends, and sends why it ended.
func watch(t *testing.T, g Guard, token string) <-chan error {
	ended := make(chan error, 1)
	handler := g.Authenticate(g.Authorize("TransferService/WatchTransfers", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
		ended <- Revoked(r.Context())
	})))
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil)
	r.Header.Set("Authorization", "Bearer "+token)
	go handler.ServeHTTP(httptest.NewRecorder(), r)
	return ended
}

func TestStreamsEndAtANodeThatWasNotTold(t *testing.T) {
	for offset := time.Duration(0); offset < 5*time.Second; offset += 300 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			store := storagetest.NewMemory()
			slow := storagetest.NewFaults(t, storagetest.FailOps(storagetest.Fault{Delay: time.Second}, storagetest.OpGet))
			first := newGuard(t, store)
			second := newGuard(t, slow.Records(store))
			token, err := first.Teams.CreateToken(t.Context(), "default", "root", &pb.CreateTokenRequest{Name: "ci", Role: "viewer"})
			if err != nil {
				t.Fatal(err)
			}
			ended := watch(t, second, token.GetSecret())
			time.Sleep(time.Minute + offset)
			if len(ended) > 0 {
				t.Fatalf("the stream ended early: %v", <-ended)
			}
			if err := first.Teams.RevokeToken(t.Context(), auth.Scope{Namespace: "default"}, "ci"); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			select {
			case err := <-ended:
				t.Logf("ended after %s", time.Since(began))
				if !errors.Is(err, &errcode.Error{Code: errcode.AuthExpired}) {
					t.Errorf("the stream ended with %v", err)
				}
			case <-time.After(10 * time.Second):
				t.Error("the stream is open 10 s after the revocation")
			}
		})
	}
}

func TestAStreamEndsWhenItsTokenExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuard(t, storagetest.NewMemory())
		token, err := g.Teams.CreateToken(t.Context(), "default", "root", &pb.CreateTokenRequest{Name: "ci", Role: "viewer", Ttl: durationpb.New(time.Minute)})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := <-watch(t, g, token.GetSecret()); !errors.Is(err, &errcode.Error{Code: errcode.AuthExpired}) || time.Since(began) != time.Minute {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
		if _, err := g.identify(t.Context(), token.GetSecret()); !errors.Is(err, &errcode.Error{Code: errcode.Auth}) {
			t.Errorf("a new call: %v", err)
		}
	})
}

func TestNobodyMayUseARouteWithoutARule(t *testing.T) {
	_, err := Guard{}.decide(t.Context(), auth.Identity{Grants: []auth.Grant{{Role: auth.Root}}}, nil, "TransferService/New")
	if !errors.Is(err, &errcode.Error{Code: errcode.Denied}) {
		t.Errorf("got %v", err)
	}
}

func TestSeveralGrants(t *testing.T) {
	g := newGuard(t, storagetest.NewMemory())
	for _, name := range []string{"a", "b", "c"} {
		if _, err := g.Teams.CreateNamespace(t.Context(), &pb.Namespace{Name: name}); err != nil {
			t.Fatal(err)
		}
	}
	who := auth.Identity{Grants: []auth.Grant{{Namespace: "a", Role: auth.Admin}, {Namespace: "b", Role: auth.Viewer}, {Role: auth.Monitor}}}
	for _, tc := range []struct {
		ns, route string
		want      errcode.Code
	}{
		{"a", Content, ""},
		{"b", Content, errcode.Denied},
		{"c", Content, errcode.Denied},
		{"d", Content, errcode.NamespaceNotFound},
		{"", Content, errcode.NamespaceInvalid},
		{"A", Content, errcode.ID},
		{"", Metrics, ""},
		{"", "TeamService/GetCaller", ""},
	} {
		_, err := g.decide(t.Context(), who, []string{tc.ns}, tc.route)
		if (err == nil) != (tc.want == "") || (err != nil && !errors.Is(err, &errcode.Error{Code: tc.want})) {
			t.Errorf("decide(%q, %s) = %v, want the error code %q", tc.ns, tc.route, err, tc.want)
		}
	}
}
