package auth

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/golang-jwt/jwt/v5"

	"godwit/node/config"
	"godwit/transfer/errcode"
)

// signer is a key of an issuer.
type signer struct{ ed25519.PrivateKey }

func newSigner(seed byte) signer {
	return signer{ed25519.NewKeyFromSeed(slices.Repeat([]byte{seed}, ed25519.SeedSize))}
}

func (s signer) keys() []byte {
	return must(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: s.Public()}}}))
}

// token returns a token with the claims of a Kubernetes service account.
func (s signer) token(issuer string) string {
	return must(jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"iss": issuer, "aud": []string{"godwit"}, "sub": "system:serviceaccount:ml:train", "exp": time.Now().Add(time.Hour).Unix(), "nbf": time.Now().Unix(),
		"kubernetes.io": map[string]any{"namespace": "ml", "serviceaccount": map[string]string{"name": "train"}},
	}).SignedString(s.PrivateKey))
}

func write(t testing.TB, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func newSet(cfg config.Issuer) Issuers {
	cfg.Audience = config.Audiences{"godwit"}
	return must(NewIssuers(map[string]config.Issuer{"k8s": cfg}, slog.New(slog.DiscardHandler)))
}

func TestDiscoveryWithACAAndAToken(t *testing.T) {
	key := newSigner(1)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer of-the-node":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/openid/v1/jwks":
			_, _ = w.Write(key.keys())
		default:
			fmt.Fprintf(w, `{"issuer":"https://%[1]s","jwks_uri":"https://%[1]s/openid/v1/jwks"}`, r.Host)
		}
	}))
	defer server.Close()
	cfg := config.Issuer{URL: server.URL, CAFile: write(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))}
	if _, err := newSet(cfg).Verify(t.Context(), key.token(server.URL)); !errors.Is(err, &errcode.Error{Code: errcode.AuthUnavailable}) {
		t.Errorf("without the token: %v", err)
	}
	cfg.TokenFile = write(t, []byte("of-the-node\n"))
	if claims, err := newSet(cfg).Verify(t.Context(), key.token(server.URL)); err != nil || claims.Subject != "system:serviceaccount:ml:train" {
		t.Errorf("Verify with the CA and the token = %+v, %v; want the subject system:serviceaccount:ml:train, nil", claims, err)
	}
}

func TestKeysAreReplacedButNotFetchedForEveryToken(t *testing.T) {
	first := newSigner(1)
	second := newSigner(2)
	third := newSigner(3)
	file := write(t, first.keys())
	synctest.Test(t, func(t *testing.T) {
		set := newSet(config.Issuer{URL: "k8s", KeysFile: file})
		published := first.keys()
		fetches := 0
		set.issuers[0].keys.read = func(context.Context) ([]byte, error) {
			fetches++
			return published, nil
		}
		expect := func(when string, key signer, accepted bool, total int) {
			t.Helper()
			for range 3 {
				if _, err := set.Verify(t.Context(), key.token("k8s")); (err == nil) != accepted || fetches != total {
					t.Fatalf("%s: %v after %d fetches", when, err, fetches)
				}
			}
		}
		expect("at first", first, true, 1)
		expect("an unknown key", second, false, 1)
		published = second.keys()
		time.Sleep(keysMinAge)
		expect("a new key", second, true, 2)
		published = nil
		time.Sleep(keysMaxAge)
		expect("during an outage", second, true, 3)
		published = third.keys()
		time.Sleep(keysMaxAge)
		expect("a withdrawn key", second, false, 4)
	})
}

func TestKeysFileMustHaveAPublicKey(t *testing.T) {
	for _, content := range []string{"", "{}", `{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}`} {
		_, err := NewIssuers(map[string]config.Issuer{"k8s": {URL: "k8s", KeysFile: write(t, []byte(content))}}, slog.New(slog.DiscardHandler))
		if _, ok := errors.AsType[*config.Error](err); !ok {
			t.Errorf("NewIssuers with the keys file %q: %v, want a *config.Error", content, err)
		}
	}
}

func FuzzVerify(f *testing.F) {
	set := newSet(config.Issuer{URL: "k8s", KeysFile: write(f, newSigner(1).keys())})
	for _, seed := range []string{"..", "eyJhbGciOiJub25lIn0.e30.", newSigner(2).token("k8s")} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, token string) {
		if _, err := set.Verify(t.Context(), token); !errors.Is(err, &errcode.Error{Code: errcode.Auth}) {
			t.Errorf("got %v", err)
		}
	})
}

func FuzzParseKeys(f *testing.F) {
	f.Add(newSigner(1).keys())
	f.Add([]byte(`{"keys":[null,{"kty":"RSA"}]}`))
	f.Fuzz(func(t *testing.T, document []byte) {
		if keys, err := parseKeys(document); (err == nil) != (len(keys) > 0) {
			t.Errorf("%d keys, %v", len(keys), err)
		}
	})
}
