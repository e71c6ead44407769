package place

import (
	"regexp"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
)

// Patterns for query parameters. signatureTerms matches parameters that accompany a signature or token, such as an
// expiry time.
var (
	signatureParameter = lazyregexp.New(`(?i)^(sig|signature|hmac|x-(amz|goog)-signature)=`)
	tokenParameter     = lazyregexp.New(`(?i)^((access|auth)?_?token|auth|jwt)=`)
	signatureTerms     = lazyregexp.New(`(?i)^(x-(amz|goog)-[a-z-]+|exp(ires?|iry)?|ts|timestamp|nonce|policy|key-pair-id|` +
		`(awsaccesskey|googleaccess)id|s[eiprstv]|sip|spr|srt|sk([estv]|oid|tid))=`)
)

// WithoutSignature returns a URL without the parameters that change when it is signed again. Unlike [CutSignature], it
// keeps all other parameters, because they may select the file.
func WithoutSignature(url string) string { return withoutProof(url, signatureParameter()) }

// IsRenewal reports whether two URLs differ at most in a signature or an access token.
func IsRenewal(a, b string) bool {
	return withoutToken(WithoutSignature(a)) == withoutToken(WithoutSignature(b))
}

func withoutToken(url string) string {
	rest := withoutProof(url, tokenParameter())
	if !strings.Contains(rest, "?") && Nameless(rest) {
		return url // in download?token=1, the token must be what identifies the file
	}
	return rest
}

// withoutProof removes a signature or access token from a web URL. proof matches the query parameters that hold it. If
// there are any, accompanying parameters such as the expiry time are removed too; see signatureTerms.
func withoutProof(url string, proof *regexp.Regexp) string {
	path, query, _ := strings.Cut(url, "?")
	parameters := strings.Split(query, "&")
	if !SchemeOf(url).TakesHTTPOptions() || !slices.ContainsFunc(parameters, proof.MatchString) {
		return url
	}
	parameters = slices.DeleteFunc(parameters, proof.MatchString)
	parameters = slices.DeleteFunc(parameters, signatureTerms().MatchString)
	if len(parameters) == 0 {
		return path
	}
	return path + "?" + strings.Join(parameters, "&")
}
