package webpage

import (
	"bytes"
	"net/http"
	"path"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var (
	// loginPath matches the URLs of the usual login forms.
	loginPath = lazyregexp.New(`(?i)[^/]/((wp-|service)?log-?[io]n|sign[-_]?in|authorize|openid-connect|saml2|sso)([./;]|$)`)
	// fileExtension matches a name with any extension, but not a number such as 2301.07041v2.
	fileExtension = lazyregexp.New(`(?i)\.[0-9]?[a-z][a-z0-9]{0,7}$`)
	loginForm     = lazyregexp.New(`(?i)<input\s[^>]*type\s*=\s*["']?password`)
	// nameHash matches what a command adds to a name that several URLs share.
	nameHash = lazyregexp.New(`-[0-9a-f]{12}`)
)

// guess returns why the user may not want a page against which there is no evidence, or "", and what to do about it.
func guess(spec *request.Spec, response *Content) (reason, advice string) {
	source := spec.Source.URL()
	final := response.Redacted.ActualURL
	hasOwnName := nameHash().ReplaceAllString(path.Base(spec.Destination.URL()), "") != place.FileName(source)
	switch {
	case !response.isShownAsPage():
	case leadsToLogin(source, final), losesExtension(source, final):
		return "the request was redirected to " + final, "if you expected a file, the link may have expired or require a login"
	case !hasOwnName && isFolderIndex(response):
		return "it is a folder index", "to download the files in the folder, use get -r"
	}
	return "", ""
}

// NeedsWholeHead reports whether the verdict on a response depends on more than the first tag, so that [Decided]
// does not apply.
func NeedsWholeHead(source string, shown content.Response) bool {
	return shown.Page() && (leadsToLogin(source, shown.ActualURL) || strings.HasSuffix(shown.ActualURL, "/"))
}

// leadsToLogin reports whether redirects have led from another URL to a login address.
func leadsToLogin(asked, final string) bool {
	return loginPath().MatchString(final) && !loginPath().MatchString(place.RedactURL(asked))
}

// isPersonal reports whether a response is private or cannot be cached, as a login page is, and a manual's page about
// logins is not. A stored page with no-cache can be cached, and is only validated first.
func isPersonal(r *content.Response) bool {
	return slices.ContainsFunc(r.Headers, func(h place.Header) bool {
		has := func(directive string) bool { return strings.Contains(strings.ToLower(h.Value), directive) }
		return h.Name == "Cache-Control" && (has("private") || has("no-store") || (has("no-cache") && !isStored(r)))
	})
}

// losesExtension reports whether redirects have led from a name with an extension to a URL without it. A portal
// does that to a file, but so does the resolver of a DOI.
func losesExtension(source, final string) bool {
	extension := strings.ToLower(fileExtension().FindString(place.FileName(source)))
	if final == "" || extension == "" || asksForPage(source) || place.Nameless(source) {
		return false
	}
	// A redirect to HTTPS, to a mirror or to a folder keeps the name.
	return !strings.Contains(strings.ToLower(final)+"/", extension+"/")
}

// isFolderIndex reports whether a page is the index page of a folder.
func isFolderIndex(response *Content) bool {
	_, title, _ := bytes.Cut(bytes.ToLower(response.Head), []byte("<title>"))
	hasTitle := hasPrefixFold(title, "index of /") || hasPrefixFold(title, "directory listing for /")
	return hasTitle && strings.HasSuffix(response.Redacted.ActualURL, "/")
}

// JudgeUpload returns a refusal if a login page or a portal has taken an upload to url, and a doubt if that may have
// happened. An upload that writes no file at url, such as a POST, often ends in a page with its result.
func JudgeUpload(url string, writesFile, interceptable bool, response *content.Response, body []byte) (warning, refusal *errcode.Error) {
	isPage := response.StatusCode == http.StatusOK && isHTML(body, response.Page()) // Apache adds a page to status 201
	final := response.ActualURL
	if response.StatusCode == http.StatusSeeOther {
		final = response.Header("Location")
	} else if !isPage {
		return nil, nil
	}
	isLogin := isPage && nameKind(place.FileName(url)) != kindHTML && loginForm().Match(body) // a server may echo an uploaded page
	lostName := isPage && place.FileName(final) != place.FileName(url)
	switch {
	case leadsToLogin(url, final), writesFile && (isLogin || lostName):
		refusal = errcode.Errorf(errcode.Status, "upload ended at web page %s; the server or a captive portal may require a login", final)
		refusal.Status = response.StatusCode
	case isLogin, writesFile && interceptable && (isPage || place.OriginOf(final) != place.OriginOf(url)):
		warning = errcode.Errorf(errcode.Protocol, "upload response may be a login page or captive portal; check that the file arrived")
	}
	return warning, refusal
}
