package auth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"godwit/internal/textfile"
	"godwit/node/config"
)

const (
	// discoveryTimeout is the combined timeout for the discovery and key requests.
	discoveryTimeout = 5 * time.Second
	// maxDocument is the maximum size of an issuer's response in bytes.
	maxDocument = 1 << 20
)

// discovery returns a function that fetches an issuer's key set through OIDC discovery.
func discovery(cfg config.Issuer) (func(context.Context) ([]byte, error), error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	if cfg.CAFile != "" {
		certificates, err := textfile.ReadFile(cfg.CAFile)
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(textfile.PEM(certificates)) {
			return nil, errors.New("ca-file contains no PEM certificate")
		}
	}
	client := &http.Client{
		Transport: issuerTransport{transport, cfg.TokenFile},
		// Do not follow redirects, which could leak the bearer token to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return func(ctx context.Context) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
		defer cancel()
		provider, err := oidc.NewProvider(oidc.ClientContext(ctx, client), cfg.URL)
		if err != nil {
			return nil, fmt.Errorf("discovery: %.300s", err.Error()) // the error may quote a whole response
		}
		var metadata struct {
			Keys string `json:"jwks_uri"`
		}
		if provider.Claims(&metadata) != nil || !config.IsProtectedURL(metadata.Keys) {
			return nil, errors.New("discovery: jwks_uri is not an https URL")
		}
		return download(ctx, client, metadata.Keys)
	}, nil
}

func download(ctx context.Context, client *http.Client, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("key request failed with status %d", res.StatusCode)
	}
	return io.ReadAll(res.Body)
}

// issuerTransport limits the response size and sends the bearer token from tokenFile. It reads the file for each
// request, because the file may be replaced at any time.
type issuerTransport struct {
	next      http.RoundTripper
	tokenFile string
}

// RoundTrip implements [http.RoundTripper].
func (t issuerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.tokenFile != "" {
		token, err := textfile.ReadFile(t.tokenFile)
		if err != nil {
			return nil, err
		}
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	}
	res, err := t.next.RoundTrip(r)
	if err == nil {
		res.Body = http.MaxBytesReader(nil, res.Body, maxDocument)
	}
	return res, err
}
