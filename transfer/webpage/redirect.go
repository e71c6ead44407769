package webpage

import (
	"bytes"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// loginPath matches the URLs of common login forms.
var loginPath = lazyregexp.New(`(?i)[^/]/((wp-|service)?log-?[io]n|sign[-_]?in|authorize|openid-connect|saml2|sso)([./;]|$)`)

// NeedsWholeHead reports whether a response cannot be classified from its first HTML tag alone, in which case the
// caller must keep reading even if [Decided] returns true.
func NeedsWholeHead(shown content.Response) bool {
	return shown.Page() && strings.HasSuffix(shown.ActualURL, "/")
}

// leadsToLogin reports whether a request for a non-login URL was redirected to a login URL.
func leadsToLogin(asked, final string) bool {
	return loginPath().MatchString(final) && !loginPath().MatchString(place.RedactURL(asked))
}

// isFolderIndex reports whether a page is the index page of a folder.
func isFolderIndex(response *Content) bool {
	_, title, _ := bytes.Cut(bytes.ToLower(response.Head), []byte("<title>"))
	hasTitle := hasPrefixFold(title, "index of /") || hasPrefixFold(title, "directory listing for /")
	return hasTitle && strings.HasSuffix(response.Redacted.ActualURL, "/")
}
