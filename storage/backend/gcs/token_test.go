package gcs

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cloud.google.com/go/compute/metadata"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs/gcstest"
)

func writeLogin(t *testing.T, folder, text string) string {
	t.Helper()
	name := filepath.Join(folder, loginFile)
	must(t, os.MkdirAll(folder, 0o700))
	must(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func TestRevokedTokenIsRenewed(t *testing.T) {
	fake := gcstest.Start(t, "bucket")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", writeLogin(t, t.TempDir(), fake.Secret()))
	b := open(t, account.Settings{Endpoint: fake.URL})
	up, parts := beginWithParts(t, b, "bucket/file", large)
	fake.RevokeTokens()
	_, err := b.Complete(t.Context(), up, parts, optionsFor(large))
	must(t, err)
	wantContent(t, b, "bucket/file", large)
}

func TestRefusedGrantHasAdvice(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error": "invalid_grant"}`, http.StatusBadRequest)
	}))
	defer server.Close()
	fake := gcstest.Start(t, "bucket")
	for want, credentials := range map[string]string{
		"the system clock": strings.ReplaceAll(fake.Secret(), fake.URL, server.URL),
		"gcloud auth":      `{"type": "authorized_user", "refresh_token": "old", "token_uri": "` + server.URL + `"}`,
	} {
		if _, err := exchangeCredentials(t.Context(), []byte(credentials)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOrderOfCredentialFiles(t *testing.T) {
	home := t.TempDir()
	config := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("CLOUDSDK_CONFIG", config)
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "")
	expect := func(want string) {
		t.Helper()
		if got, err := readCredentials(); string(got) != want || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
	expect("")
	writeLogin(t, filepath.Join(home, ".config", "gcloud"), "home")
	expect("home")
	writeLogin(t, config, "config")
	expect("config")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", writeLogin(t, t.TempDir(), "named"))
	expect("named")
}

// machineServer is a transport that responds with its status, or fails if that is 0.
type machineServer int

func (status machineServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if status == 0 {
		return nil, io.ErrClosedPipe
	}
	w := httptest.NewRecorder()
	w.WriteHeader(int(status))
	if strings.HasSuffix(r.URL.Path, "/token") {
		w.WriteString(`{"access_token": "machine", "expires_in": 3600}`)
	} else {
		w.WriteString(gcstest.Project)
	}
	return w.Result(), nil
}

func TestMachineToken(t *testing.T) {
	t.Setenv("GCE_METADATA_HOST", "127.0.0.1:1")
	synctest.Test(t, func(t *testing.T) {
		for status, want := range map[machineServer]error{
			0:                             storage.ErrUnavailable,
			http.StatusOK:                 nil,
			http.StatusForbidden:          storage.ErrDenied,
			http.StatusNotFound:           storage.ErrDenied,
			http.StatusTooManyRequests:    backend.ErrBusy,
			http.StatusServiceUnavailable: storage.ErrUnavailable,
		} {
			server := metadata.NewClient(&http.Client{Transport: status})
			tokens := account.NewTokens(func(ctx context.Context) (account.Token, error) { return machineToken(ctx, server) })
			token, err := tokens.Get(t.Context())
			if !errors.Is(err, want) {
				t.Errorf("status %d: got %v, want %v", status, err, want)
			}
			if err == nil && (token.Value != "machine" || token.QuotaProject != gcstest.Project || time.Until(token.Expires) != time.Hour) {
				t.Errorf("got %+v", token)
			}
		}
	})
}
