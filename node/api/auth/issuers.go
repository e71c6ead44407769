package auth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"godwit/node/config"
	"godwit/transfer/errcode"
)

// algorithms are the accepted signature algorithms. All use public keys, because with HMAC anyone
// who can verify a token could also sign one.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// maxSubject is the maximum length of the "sub" claim in bytes.
const maxSubject = 512

// Issuers verifies OIDC tokens. It is safe for concurrent use. The zero value has no issuers.
type Issuers struct {
	issuers []*issuer
}

type issuer struct {
	name     string
	cfg      config.Issuer
	keys     *keySet
	verifier *oidc.IDTokenVerifier
}

// NewIssuers creates the issuers from a validated configuration. It reads the configured files but does not contact any
// issuer. Errors are of type *[config.Error].
func NewIssuers(configured map[string]config.Issuer, log *slog.Logger) (Issuers, error) {
	var accepted []string
	for _, algorithm := range algorithms {
		accepted = append(accepted, string(algorithm))
	}
	var s Issuers
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		cfg := configured[name]
		keys, err := newKeySet(cfg, log.With(slog.String("issuer", name)))
		if err != nil {
			return Issuers{}, &config.Error{Key: "issuers." + name, Message: "invalid issuer configuration", Err: err}
		}
		verifier := oidc.NewVerifier(cfg.URL, keys, &oidc.Config{
			SkipClientIDCheck:    true, // Verify checks the audience
			SupportedSigningAlgs: accepted,
		})
		s.issuers = append(s.issuers, &issuer{name, cfg, keys, verifier})
	}
	return s, nil
}

// Has reports whether an issuer with the given name is configured.
func (s Issuers) Has(name string) bool {
	return slices.ContainsFunc(s.issuers, func(i *issuer) bool { return i.name == name })
}

// Check fetches the keys of each issuer, and calls report with the result.
func (s Issuers) Check(ctx context.Context, report func(name string, err error)) {
	for _, i := range s.issuers {
		_, err := i.keys.fetch(ctx)
		report(i.name, err)
	}
}

// IsJWT reports whether a bearer token has the form of a JSON Web Token.
func IsJWT(token string) bool { return strings.Count(token, ".") == 2 }

// Verify verifies a token. It fails with auth.required if the token is invalid, or with auth.unavailable if the
// issuer's keys cannot be fetched.
func (s Issuers) Verify(ctx context.Context, raw string) (Claims, error) {
	i, err := s.issuerOf(raw)
	if err != nil {
		return Claims{}, err
	}
	if len(i.keys.get(ctx, keysMaxAge)) == 0 {
		return Claims{}, errcode.Errorf(errcode.AuthUnavailable, "failed to fetch signing keys for issuer %s; see the node's log", i.name)
	}
	token, err := i.verifier.Verify(ctx, raw)
	if expired, ok := errors.AsType[*oidc.TokenExpiredError](err); ok {
		return Claims{}, refusedToken("expired at %s", expired.Expiry.UTC().Format(time.RFC3339))
	}
	if err != nil {
		return Claims{}, refusedToken("%.300s", strings.TrimPrefix(err.Error(), "oidc: "))
	}
	if !slices.ContainsFunc(token.Audience, func(audience string) bool { return slices.Contains(i.cfg.Audience, audience) }) {
		return Claims{}, refusedToken("expected audience %q, got %.200s", i.cfg.Audience, fmt.Sprintf("%q", token.Audience))
	}
	var claims claimSet
	validSubject := token.Subject != "" && len(token.Subject) <= maxSubject
	if !validSubject || token.Claims(&claims) != nil {
		return Claims{}, refusedToken("subject must be 1 to %d bytes long", maxSubject)
	}
	valid := claims.read(token.Subject, i.cfg.GroupsClaim)
	valid.Issuer = i.name
	valid.Expires = token.Expiry
	return valid, nil
}

// issuerOf returns the issuer that a token claims to come from.
func (s Issuers) issuerOf(raw string) (*issuer, error) {
	signed, err := jose.ParseSignedCompact(raw, algorithms)
	if other, ok := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); ok {
		return nil, refusedToken("unsupported signature algorithm %.20q", other.Got)
	}
	var claims struct {
		Issuer string `json:"iss"`
	}
	if err != nil || json.Unmarshal(signed.UnsafePayloadWithoutVerification(), &claims) != nil {
		return nil, refusedToken("malformed JWT")
	}
	for _, i := range s.issuers {
		if i.cfg.URL == claims.Issuer {
			return i, nil
		}
	}
	return nil, refusedToken("unknown issuer %.200q", claims.Issuer)
}

func refusedToken(format string, args ...any) error {
	return errcode.Errorf(errcode.Auth, "invalid OIDC token: "+format, args...)
}
