package azure

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"godwit/storage/backend"
	"godwit/storage/backend/account"
)

// tokenTimeout is the timeout for obtaining a token, which may involve running an external program.
const tokenTimeout = time.Minute

// findToken gets a token from Azure's default credential chain.
func findToken(ctx context.Context) (account.Token, error) {
	chain, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return account.Token{}, tokenError(err)
	}
	return uncachedToken(ctx, chain)
}

// lastToken holds the token most recently returned by uncachedToken.
var lastToken atomic.Value

// uncachedToken gets a token, bypassing the SDK's process-wide cache for managed identities. The only way to bypass
// that cache is to include claims in the request. Other credential types reject claims, so they are sent only if a
// plain request returns the same token as last time.
func uncachedToken(ctx context.Context, credential azcore.TokenCredential) (account.Token, error) {
	token, err := getToken(ctx, credential, "")
	if err != nil {
		return token, err
	}
	if lastToken.Load() == token.Value {
		fresh, err := getToken(ctx, credential, "{}")
		switch {
		case err == nil:
			token = fresh
		case errors.Is(err, backend.ErrBusy):
			return account.Token{}, err
		}
	}
	lastToken.Store(token.Value)
	return token, nil
}

// tokens returns a token source for the service principal. Each lookup creates a new credential to bypass the
// credential's cache.
func (p principal) tokens(transport http.RoundTripper) *account.Tokens {
	opts := azidentity.ClientSecretCredentialOptions{DisableInstanceDiscovery: true}
	opts.Retry.MaxRetries = -1
	opts.Transport = sender(transport.RoundTrip)
	return account.NewTokens(func(ctx context.Context) (account.Token, error) {
		credential, err := azidentity.NewClientSecretCredential(p.Tenant, p.AppID, p.Password, &opts)
		if err != nil {
			return account.Token{}, err
		}
		return getToken(ctx, credential, "")
	})
}

// getToken requests a storage access token. Its errors are of type *account.TokenError.
func getToken(ctx context.Context, credential azcore.TokenCredential, claims string) (account.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	token, err := credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{"https://storage.azure.com/.default"}, Claims: claims})
	if err != nil {
		return account.Token{}, tokenError(cmp.Or(ctx.Err(), err))
	}
	return account.Token{Value: token.Token, Expires: token.ExpiresOn}, nil
}

// tokenError shortens an azidentity error, which spans many lines and includes the response body.
func tokenError(err error) *account.TokenError {
	failure, tried := errors.AsType[*azidentity.AuthenticationFailedError](err)
	code := regexp.MustCompile(`AADSTS\d+`).FindString(err.Error())
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return &account.TokenError{Message: "Microsoft Entra ID login timed out", Temporary: true}
	case tried && failure.RawResponse != nil && isTokenOutage(failure.RawResponse.StatusCode):
		return &account.TokenError{Message: "Microsoft Entra ID is unavailable", Temporary: true, Busy: true}
	case code != "", tried && failure.RawResponse != nil:
		return &account.TokenError{
			Message: "Microsoft Entra ID rejected the login (" + cmp.Or(code, "no code") + "); check the tenant, client ID and client secret, or run az login",
		}
	case tried:
		return &account.TokenError{Message: "Microsoft Entra ID login failed: " + strings.Join(strings.Fields(err.Error()), " "), Temporary: true}
	}
	return &account.TokenError{
		Message: "no Azure credentials found; set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, or run az login; " +
			"for a public container, pass --no-sign-request",
		Missing: true,
	}
}

// isTokenOutage reports whether status indicates a temporary token service failure. This includes 410, which a VM's
// token service returns while it is being updated.
func isTokenOutage(status int) bool { return isTransient(status) || status == http.StatusGone }
