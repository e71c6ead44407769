package gcs

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs/gcstest"
)

func TestSecretNamesNothingToRun(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"external_account", "impersonated_service_account", "authorized_user", ""} {
		if _, err := complete(account.Settings{Secret: `{"type": "` + kind + `"}`}); err == nil {
			t.Errorf("the type %q is accepted", kind)
		}
	}
	_, trap := behind(t, func(*gcstest.Fake, http.ResponseWriter, *http.Request) { t.Error("the token URL was used") })
	fake := gcstest.Start(t)
	fake.SetBucket("bucket", gcstest.Policy{Private: true})
	secret := strings.Replace(fake.Secret(), fake.URL, trap.Endpoint, 1)
	put(t, open(t, account.Settings{Endpoint: fake.URL, Secret: secret}), "bucket/file", []byte{})
}

func TestDefaultCredentials(t *testing.T) {
	speedtest.Slow(t)
	fake := gcstest.Start(t)
	fake.SetBucket("bucket", gcstest.Policy{Private: true, RequesterPays: true})
	file := filepath.Join(t.TempDir(), "key.json")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", file) // the search ends there
	settings := account.Settings{Endpoint: fake.URL}
	wantError(t, listError(t, open(t, settings), "bucket/"), storage.ErrDenied, "key.json")
	_, outage := behind(t, func(_ *gcstest.Fake, w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	for _, c := range []struct {
		key   string
		cause error
		text  string
	}{
		{fake.WrongSecret(), storage.ErrDenied, "Invalid JWT Signature"},
		{`{"installed": {"redirect_uris": ["x"]}}`, storage.ErrDenied, "OAuth client"},
		{strings.Replace(fake.Secret(), fake.URL, outage.Endpoint, 1), storage.ErrUnavailable, "502"},
	} {
		must(t, os.WriteFile(file, []byte(c.key), 0o600))
		wantError(t, listError(t, open(t, settings), "bucket/"), c.cause, c.text)
	}

	must(t, os.WriteFile(file, []byte(fake.Secret()), 0o600))
	paying := at("bucket/")
	paying.Account.S3.RequesterPays = true
	b, err := Provider.DriverWith(settings, backend.NewBufferPool(1))(paying, backend.Guard{})
	must(t, err)
	put(t, b.(*Backend), "bucket/file", []byte{})
	if buckets, err := b.(*Backend).ListBuckets(t.Context(), at("")); err != nil || len(buckets) != 1 || buckets[0].Path != "bucket/" {
		t.Errorf("got %+v, %v", buckets, err)
	}
}

func TestEmulatorHost(t *testing.T) {
	for value, want := range map[string]string{
		"":                                defaultEndpoint,
		"127.0.0.1:1":                     "http://127.0.0.1:1",
		"https://127.0.0.1:1/storage/v1/": "https://127.0.0.1:1",
	} {
		t.Setenv("STORAGE_EMULATOR_HOST", value)
		s, _ := fromEnvironment()
		if s, err := complete(s); err != nil || s.Endpoint != want || s.Anonymous != (value != "") {
			t.Errorf("%q: got %+v, %v", value, s, err)
		}
	}
}

func TestTokenNeedsTLS(t *testing.T) {
	t.Parallel()
	errDial := errors.New("this transport never connects")
	var c client
	c.Transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return nil, errDial }}
	for _, test := range []struct {
		endpoint, token string
		want            error
	}{
		{"http://store.invalid", "token", storage.ErrInvalid},
		{"http://store.invalid", "", errDial},
		{"https://store.invalid", "token", errDial},
		{"http://127.0.0.1", "token", errDial},
	} {
		c.Endpoint = test.endpoint
		c.Tokens = account.NewTokens(func(context.Context) (account.Token, error) { return account.Token{Value: test.token}, nil })
		_, err := c.exchange(t.Context(), objectRequest("stat", http.MethodGet, "bucket/file"), nil)
		wantError(t, err, test.want, "")
	}
}
