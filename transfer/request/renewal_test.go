package request

import (
	"encoding/base64"
	"reflect"
	"testing"

	"godwit/transfer/place"
)

func jwt(claims string) string {
	return "Bearer e30." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
}

func TestRenewedBy(t *testing.T) {
	query := func(q string) Spec { return Spec{Source: place.EndAt("https://example.com/a.zip?" + q)} }
	header := func(name, value string) Spec {
		return Spec{Destination: place.End{Headers: []place.Header{{Name: name, Value: value}}}}
	}
	auth := func(value string) Spec { return header("Authorization", value) }
	login := func(login string) Spec { return auth(place.LoginHeader(login).Value) }
	colleague := auth("Bearer 2")
	colleague.CreatedBy = "bob"
	for name, tt := range map[string]struct {
		first, second Spec
		renews        bool
	}{
		"token":         {auth("Bearer 1"), auth("Bearer 2"), true},
		"JWT":           {auth(jwt(`{"sub":"ann","exp":1}`)), auth(jwt(`{"sub":"ann","exp":2}`)), true},
		"password":      {login("ann:1"), login("ann:2"), true},
		"API key":       {header("X-Api-Key", "1"), header("X-Api-Key", "2"), true},
		"signature":     {query("day=1&Expires=1&Signature=1"), query("day=1&Expires=2&Signature=2"), true},
		"other query":   {query("day=1&Signature=1"), query("day=2&Signature=2"), false},
		"other user":    {login("ann:1"), login("bob:1"), false},
		"other subject": {auth(jwt(`{"sub":"ann"}`)), auth(jwt(`{"sub":"bob"}`)), false},
		"other caller":  {auth("Bearer 1"), colleague, false},
		"user header":   {header("X-Auth-User", "ann"), header("X-Auth-User", "bob"), false},
		"anonymous":     {auth("Bearer 1"), Spec{}, false},
	} {
		want := tt.first
		if tt.renews {
			want = tt.second
		}
		if got := tt.first.RenewedBy(&tt.second); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v and %v, want renewal: %t", name, got.Source, got.Destination.Headers, tt.renews)
		}
	}
}

func FuzzTokenSubject(f *testing.F) {
	f.Add(jwt(`{"sub":"ann"}`))
	f.Fuzz(func(t *testing.T, token string) {
		got := tokenSubject(token)
		if resigned := tokenSubject(token + "x"); got != resigned {
			t.Errorf("another signature changes the subject from %q to %q", got, resigned)
		}
	})
}
