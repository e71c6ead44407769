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

// tokenTimeout bounds the search for a token, which may run a program.
const tokenTimeout = time.Minute

// findToken runs Azure's credential chain.
func findToken(ctx context.Context) (account.Token, error) {
	chain, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return account.Token{}, tokenError(err)
	}
	return uncachedToken(ctx, chain)
}

// lastToken holds the value of the last result of uncachedToken.
var lastToken atomic.Value

// uncachedToken passes by the cache for managed identities, which the library keeps for the whole process. Only a
// request with claims does that. Other credentials refuse such a request, so it is made only for a repeated token.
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

// tokens returns the tokens of a principal. Each search has a new credential, because a credential has a cache.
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

// getToken returns errors of type *account.TokenError.
func getToken(ctx context.Context, credential azcore.TokenCredential, claims string) (account.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	token, err := credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{"https://storage.azure.com/.default"}, Claims: claims})
	if err != nil {
		return account.Token{}, tokenError(cmp.Or(ctx.Err(), err))
	}
	return account.Token{Value: token.Token, Expires: token.ExpiresOn}, nil
}

// tokenError shortens an error of azidentity, which has many lines and the body of the response.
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

// isTokenOutage includes 410, with which the token service of a machine responds while it is updated.
func isTokenOutage(status int) bool { return isTransient(status) || status == http.StatusGone }
