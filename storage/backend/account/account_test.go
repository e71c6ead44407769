package account

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
)

var example = Provider{Complete: func(s Settings) (Settings, error) {
	s.Endpoint = cmp.Or(s.Endpoint, "https://"+s.User+".example")
	return s, nil
}}

func TestWhoseCredentialsAreUsed(t *testing.T) {
	env := &Environment{Settings: Settings{Endpoint: "home", Secret: "key"}}
	command := Config{Environment: env, Personal: true}
	service := Config{Environment: env}
	team := Config{Environment: env, NoIdentity: true}
	nobody := Config{Personal: true}
	at := func(endpoint, secret string) wish {
		return wish{Settings: Settings{Endpoint: endpoint, Secret: secret}}
	}
	for i, tc := range []struct {
		cfg  Config
		wish wish
		want string
	}{
		{command, wish{}, "key at home, free"},
		{command, wish{site: "home"}, "key at home, free"},
		{command, wish{site: "far"}, "created for far"},
		{command, at("home", ""), "key at home, free"},
		{command, at("far", ""), "chain at far, free"},
		{command, at("far", "own"), "own at far, free"},
		{service, wish{}, "key at home, free"},
		{service, wish{site: (&Environment{}).Site()}, "created for no account"},
		{service, at("home", ""), "key at home, restricted"},
		{service, wish{Settings: Settings{Endpoint: "home"}, authorities: "CA"}, "anonymous at home, restricted"},
		{service, at("far", ""), "anonymous at far, restricted"},
		{team, wish{}, "available only in the default namespace"},
		{team, wish{Settings: Settings{Anonymous: true}}, "anonymous at home, free"},
		{team, at("home", ""), "anonymous at home, restricted"},
		{team, at("", "own"), "own at home, restricted"},
		{nobody, wish{}, "not available from any running command"},
		{nobody, at("far", ""), "not available from any running command"},
		{nobody, at("far", "own"), "own at far, free"},
		{Config{Environment: &Environment{Problem: "set ACCOUNT"}}, wish{}, "set ACCOUNT"},
	} {
		tc.cfg.Provider = example
		chosen, err := tc.cfg.choose(tc.wish)
		login := cmp.Or(chosen.Secret, map[bool]string{true: "anonymous", false: "chain"}[chosen.Anonymous])
		got := fmt.Sprintf("%s at %s, %s", login, chosen.Endpoint, map[bool]string{true: "restricted", false: "free"}[chosen.restricted])
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("case %d: %q, want %q", i, got, tc.want)
		}
	}
}

func TestRestrictedTransportObeysTheEgressRules(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	for _, restricted := range []bool{false, true} {
		transport, err := new(Config).transport(restricted, "")
		if err != nil {
			t.Fatal(err)
		}
		response, err := (&http.Client{Transport: transport}).Get(server.URL)
		if err == nil {
			response.Body.Close()
		}
		if (err != nil) != restricted || errcode.Has(err, errcode.Egress) != restricted {
			t.Errorf("restricted = %t: %v", restricted, err)
		}
	}
}

func TestTokensAreSharedAndRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		searches := 0
		var failure error
		cache := NewTokens(func(context.Context) (Token, error) {
			searches++
			return Token{Value: fmt.Sprint(searches), Expires: time.Now().Add(time.Hour)}, failure
		})
		outage := &TokenError{Temporary: true}
		for i, step := range []struct {
			after   time.Duration
			failure error
			token   string
			kind    storage.Kind
		}{
			{0, nil, "1", ""},
			{50 * time.Minute, nil, "1", ""},
			{9 * time.Minute, outage, "1", ""},
			{time.Minute, outage, "", storage.ErrUnavailable},
			{time.Second, nil, "", storage.ErrUnavailable},
			{time.Minute, &TokenError{}, "", storage.ErrDenied},
			{time.Minute, nil, "5", ""},
			{time.Hour, &TokenError{Missing: true}, "", storage.ErrUnavailable},
		} {
			time.Sleep(step.after)
			failure = step.failure
			if token, err := cache.Get(t.Context()); token.Value != step.token || storage.KindOf(err) != step.kind {
				t.Errorf("step %d: token %q, %v", i, token.Value, err)
			}
		}
	})
}

func TestOnlyADerivedEndpointFollowsTheUser(t *testing.T) {
	for given, want := range map[string]string{"": "https://b.example", "https://own.example": "https://own.example"} {
		r := remote.Remote{Name: "r", Root: "az://", User: "a"}
		r.S3.Endpoint = given
		r, _ = example.CompleteRemote(r)
		r, e := example.CompleteRemote(example.ChangeRemote(r, func(r *remote.Remote) { r.User = "b" }))
		if e != nil || r.S3.Endpoint != want {
			t.Errorf("with the given endpoint %q, CompleteRemote after a change of the user gives %q, %v; want %q, nil",
				given, r.S3.Endpoint, e, want)
		}
	}
}

func TestMissingCredentialsAreNoOutage(t *testing.T) {
	cache := NewTokens(func(context.Context) (Token, error) { return Token{}, &TokenError{Missing: true} })
	if _, err := cache.Get(t.Context()); storage.KindOf(err) != storage.ErrDenied {
		t.Errorf("got %v", err)
	}
}

func TestRefusedTokensAreRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		issued := "a"
		var failure error
		cache := NewTokens(func(context.Context) (Token, error) {
			return Token{Value: issued, Expires: time.Now().Add(time.Hour)}, failure
		})
		cache.Get(t.Context())
		for _, step := range []struct {
			name                  string
			after                 time.Duration
			refused, issued, want string
			failure               error
			kind                  storage.Kind
		}{
			{name: "first refusal", refused: "a", issued: "b", want: "b"},
			{name: "every token is refused", refused: "b", issued: "c", want: "b"},
			{name: "late refusal", after: time.Minute, refused: "a", issued: "c", want: "b"},
			{name: "no other token", refused: "b", issued: "b", want: "b"},
			{name: "outage", after: time.Minute, refused: "b", want: "b", failure: &TokenError{Temporary: true}, kind: storage.ErrUnavailable},
			{name: "soon after the outage", refused: "b", issued: "c", want: "b", kind: storage.ErrUnavailable},
			{name: "recovery", after: searchInterval, refused: "b", issued: "c", want: "c"},
		} {
			time.Sleep(step.after)
			issued = step.issued
			failure = step.failure
			renewed, err := cache.Renew(t.Context(), step.refused)
			token, _ := cache.Get(t.Context())
			if token.Value != step.want || renewed != (step.want != step.refused) || storage.KindOf(err) != step.kind {
				t.Errorf("%s: token %q, renewed %v, %v", step.name, token.Value, renewed, err)
			}
		}
	})
}

func TestOnlyLoginThatWorkedIsKnownToLapse(t *testing.T) {
	for hasWorked, want := range map[bool]errcode.Reason{true: errcode.Lapsed, false: errcode.MaybeLapsed} {
		synctest.Test(t, func(t *testing.T) {
			valid := hasWorked
			tokens := NewTokens(func(context.Context) (Token, error) {
				if !valid {
					return Token{}, &TokenError{Message: "invalid_grant"}
				}
				return Token{Value: "token", Expires: time.Now().Add(time.Hour)}, nil
			})
			_, _ = tokens.Get(t.Context())
			valid = false
			time.Sleep(2 * time.Hour)
			_, err := tokens.Get(t.Context())
			if e := backend.StoreError(err); e.Code != errcode.StoreDenied || e.Reason != want {
				t.Errorf("got %v with reason %q, want store.denied with %q", e, e.Reason, want)
			}
		})
	}
}
