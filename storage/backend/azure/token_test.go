package azure

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
)

// withTokens returns a scene that logs in with the tokens of issue.
func withTokens(t *testing.T, endpoint string, issue func() string) scene {
	provider := Provider
	provider.FindToken = func(context.Context) (account.Token, error) {
		return account.Token{Value: issue(), Expires: time.Now().Add(time.Hour)}, nil
	}
	driver := provider.DriverWith(account.Settings{Endpoint: endpoint}, backend.NewBufferPool(1<<20))
	b, err := driver(backend.Location{}, backend.Guard{})
	must(t, err)
	return scene{b: b.(*Backend), root: "az://box/"}
}

func TestRevokedTokenIsRenewed(t *testing.T) {
	fake, _ := newScene(t)
	s := withTokens(t, fake.Endpoint, fake.Token)
	must(t, s.put(t, "first", "x", optionsFor("x")))
	fake.RevokeTokens()
	must(t, s.put(t, "second", "y", optionsFor("y")))
	if got, _ := fake.Get("box/second"); string(got.Data) != "y" {
		t.Errorf("the blob has %q", got.Data)
	}
}

func TestWrongTokenIsRenewedOnce(t *testing.T) {
	fake, _ := newScene(t)
	issued := 0
	s := withTokens(t, fake.Endpoint, func() string {
		issued++
		return fmt.Sprint(issued)
	})
	expectError(t, s.put(t, "f", "x", optionsFor("x")), storage.ErrDenied)
	if issued != 2 {
		t.Errorf("%d tokens were issued", issued)
	}
}

func TestManagedIdentityIsAskedAgain(t *testing.T) {
	t.Setenv("IDENTITY_ENDPOINT", "http://127.0.0.1:1")
	t.Setenv("IDENTITY_HEADER", "test")
	var current string
	status := http.StatusOK
	var opts azidentity.ManagedIdentityCredentialOptions
	opts.Retry.MaxRetries = -1
	opts.Transport = sender(func(r *http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"access_token": %q, "expires_in": 3600, "token_type": "Bearer"}`, current)
		resp := w.Result()
		resp.Request = r
		return resp, nil
	})
	credential, err := azidentity.NewManagedIdentityCredential(&opts)
	must(t, err)
	for _, current = range []string{"first", "second"} {
		if token, err := uncachedToken(t.Context(), credential); err != nil || token.Value != current {
			t.Errorf("got %q, %v, want %q", token.Value, err, current)
		}
	}
	for _, status = range []int{http.StatusServiceUnavailable, http.StatusGone} {
		expectError(t, errorOf(uncachedToken(t.Context(), credential)), backend.ErrBusy)
	}
}
