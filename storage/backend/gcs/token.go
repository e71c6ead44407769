package gcs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"time"

	"cloud.google.com/go/compute/metadata"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"

	"godwit/internal/network"
	"godwit/internal/textfile"
	"godwit/storage/backend/account"
)

// loginFile is the file in gcloud's config folder that "gcloud auth application-default login" writes.
const loginFile = "application_default_credentials.json"

// signWith returns a source of self-signed service account tokens (AIP-4111). Signing is local, so URLs in the key are
// never contacted. The scope matches the one that Google's C++ client uses for this service.
func signWith(key string) (*account.Tokens, error) {
	sign := func(context.Context) (account.Token, error) {
		source, err := google.JWTAccessTokenSourceWithScope([]byte(key), scope)
		if err != nil {
			return account.Token{}, err
		}
		t, err := source.Token()
		if err != nil {
			return account.Token{}, err
		}
		return account.Token{Value: t.AccessToken, Expires: t.Expiry}, nil
	}
	tokens := account.NewTokens(sign)
	if _, err := tokens.Get(context.Background()); err != nil {
		return nil, errors.New("invalid service account private key")
	}
	return tokens, nil
}

// findToken gets a token from the Application Default Credentials. It does not use the library's lookup, which ignores
// CLOUDSDK_CONFIG and checks only once per process for a metadata server, which may still be starting in a new pod.
func findToken(ctx context.Context) (account.Token, error) {
	credentials, err := readCredentials()
	switch {
	case err != nil:
		return account.Token{}, noCredentials(err.Error())
	case credentials != nil:
		return exchangeCredentials(ctx, credentials)
	}
	return machineToken(ctx, metadata.NewClient(nil))
}

func noCredentials(cause string) *account.TokenError {
	return &account.TokenError{Message: "no usable Google credentials; set GOOGLE_APPLICATION_CREDENTIALS, " +
		"run 'gcloud auth application-default login', or pass --no-sign-request for a public bucket (" + oneLine(cause) + ")"}
}

// readCredentials returns the content of the credential file, or nil if the user has none.
func readCredentials() ([]byte, error) {
	if name := os.Getenv("GOOGLE_APPLICATION_CREDENTIALS"); name != "" {
		return textfile.ReadFile(name)
	}
	if folder := os.Getenv("CLOUDSDK_CONFIG"); folder != "" {
		if data, err := textfile.ReadFile(filepath.Join(folder, loginFile)); !errors.Is(err, fs.ErrNotExist) {
			return data, err
		}
	}
	home := homeFolder()
	if home == "" {
		return nil, nil
	}
	data, _ := textfile.ReadFile(filepath.Join(home, ".config", "gcloud", loginFile)) // a service may not be able to read its home folder
	return data, nil
}

func homeFolder() string {
	if home, err := os.UserHomeDir(); err == nil {
		return home
	}
	if current, err := user.Current(); err == nil {
		return current.HomeDir
	}
	return ""
}

// exchangeCredentials exchanges the contents of a credential file for an access token.
func exchangeCredentials(ctx context.Context, credentials []byte) (account.Token, error) {
	var file credentialFile
	if json.Unmarshal(credentials, &file) == nil && file.Type == "" {
		return account.Token{}, &account.TokenError{Message: "Google credential file is for an OAuth client; use a service account key"}
	}
	server := &tokenServer{}
	ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: server, Timeout: tokenTimeout})
	found, err := google.CredentialsFromJSONWithType(ctx, credentials, file.Type, scope)
	if err != nil {
		return account.Token{}, noCredentials("invalid credential file: " + err.Error())
	}
	t, err := found.TokenSource.Token()
	if err != nil {
		return account.Token{}, &account.TokenError{
			Message:   "failed to get a Google access token: " + oneLine(err.Error()) + grantAdvice(err, file.Type),
			Temporary: server.unreachable || server.busy,
			Busy:      server.busy,
		}
	}
	return account.Token{Value: t.AccessToken, Expires: t.Expiry, QuotaProject: cmp.Or(file.QuotaProject, found.ProjectID)}, nil
}

// grantAdvice returns a hint for fixing credentials that the token service rejected, or "".
func grantAdvice(err error, kind google.CredentialsType) string {
	switch {
	case !strings.Contains(err.Error(), "invalid_grant"): // the library parses the error code only for some credential types
	case kind == google.ServiceAccount:
		return "; check the system clock, and that the service account and its key still exist"
	case kind == google.AuthorizedUser:
		return "; run 'gcloud auth application-default login' again"
	}
	return ""
}

// tokenServer is a transport that records whether the token service was unreachable or busy. The library's errors do
// not distinguish that from rejected credentials.
type tokenServer struct{ unreachable, busy bool }

func (s *tokenServer) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(r)
	s.unreachable = err != nil
	s.busy = err == nil && network.IsTemporaryStatus(resp.StatusCode)
	return resp, err
}

// machineToken gets a token for the service account of a machine or a pod.
func machineToken(ctx context.Context, server *metadata.Client) (account.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	if !server.OnGCEWithContext(ctx) {
		e := noCredentials("no credential file found and no response from the metadata server")
		e.Missing = true
		return account.Token{}, e
	}
	body, err := server.GetWithContext(ctx, "instance/service-accounts/default/token?scopes="+url.QueryEscape(scope))
	if err != nil {
		return account.Token{}, machineError(err)
	}
	var t oauth2.Token
	if json.Unmarshal([]byte(body), &t) != nil || t.AccessToken == "" {
		return account.Token{}, noCredentials("metadata server response has no token")
	}
	expires := time.Now().Add(time.Duration(t.ExpiresIn) * time.Second)
	project, _ := server.GetWithContext(ctx, "project/project-id") // optional: few requests need a project
	return account.Token{Value: t.AccessToken, Expires: expires, QuotaProject: strings.TrimSpace(project)}, nil
}

func machineError(err error) *account.TokenError {
	if _, ok := errors.AsType[metadata.NotDefinedError](err); ok {
		return noCredentials("this machine has no service account")
	}
	response, responded := errors.AsType[*metadata.Error](err)
	busy := responded && network.IsTemporaryStatus(response.Code)
	return &account.TokenError{
		Message:   "failed to get an access token from the Google metadata server: " + oneLine(err.Error()),
		Temporary: busy || !responded,
		Busy:      busy,
	}
}
