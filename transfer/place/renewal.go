package place

import (
	"regexp"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
)

// Patterns for query parameters. signatureTerms matches parameters that accompany a signature or token, such as an
// expiry time. hashParameter matches those that hold a token if the URL has an expiry, as with nginx's secure_link.
// possibleToken matches those that hold a token on some servers, and select the file on others. possibleTerms matches
// those that accompany such a token in the links of Discord and Facebook.
var (
	signatureParameter = lazyregexp.New(`(?i)^(sig|signature|hmac|temp_url_sig|(x-amz|x-goog|x-oss|q)-signature)=`)
	tokenParameter     = lazyregexp.New(`(?i)^((access|auth)?_?token|auth(_key)?|jwt|__token__|__gda__|hdn(ts|tl|ea))=`)
	hashParameter      = lazyregexp.New(`(?i)^(md5|hash|st|h|e)=`)
	expiry             = lazyregexp.New(`(?i)[?&](expires?|e)=\d+(&|$)`)
	possibleToken      = lazyregexp.New(`(?i)^(md5|hash|st|hm|oh|api_?key|sign|secure|verify|valid(from|to)|session_?(id)?|` +
		`[\w-]*(token|auth|authorization|signature|ticket))=`)
	possibleTerms  = lazyregexp.New(`^(ex|is|oe|_nc_\w+)=`)
	signatureTerms = lazyregexp.New(`(?i)^((x-amz|x-goog|x-oss|q)-[a-z-]+|(temp_url_)?exp(ires?|iry)?|ts|timestamp|nonce|policy|` +
		`key-pair-id|keyname|(awsaccesskey|ossaccesskey|googleaccess)id|s[eiprstv]|sip|spr|srt|scid|sk([estv]|oid|tid))=`)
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
	if expiry().MatchString(url) {
		rest = withoutProof(rest, hashParameter())
	}
	if !strings.Contains(rest, "?") && Nameless(rest) {
		return url // in download?token=1, the token must be what identifies the file
	}
	return rest
}

// withoutProof removes a signature or access token from a web URL. proof matches the query parameters that hold it. If
// there are any, accompanying parameters such as the expiry time are removed too; see signatureTerms.
func withoutProof(url string, proof *regexp.Regexp) string {
	if !SchemeOf(url).TakesHTTPOptions() || without(url, proof) == url {
		return url
	}
	return without(url, proof, signatureTerms())
}

// without removes the query parameters that match one of the patterns.
func without(url string, patterns ...*regexp.Regexp) string {
	path, query, found := strings.Cut(url, "?")
	parameters := strings.Split(query, "&")
	for _, pattern := range patterns {
		parameters = slices.DeleteFunc(parameters, pattern.MatchString)
	}
	if !found || len(parameters) == 0 {
		return path
	}
	return path + "?" + strings.Join(parameters, "&")
}
