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
	// loginPath matches the URLs of common login forms.
	loginPath = lazyregexp.New(`(?i)[^/]/((wp-|service)?log-?[io]n|sign[-_]?in|authorize|openid-connect|saml2|sso)([./;]|$)`)
	// fileExtension matches a name with any extension, but not a number such as 2301.07041v2.
	fileExtension = lazyregexp.New(`(?i)\.[0-9]?[a-z][a-z0-9]{0,7}$`)
	loginForm     = lazyregexp.New(`(?i)<input\s[^>]*type\s*=\s*["']?password`)
	// nameHash matches the hash that a command adds to disambiguate a name shared by several URLs.
	nameHash = lazyregexp.New(`-[0-9a-f]{12}`)
)

// guess uses heuristics to decide whether a web page is unwanted when there is no firm evidence. It returns the reason
// and a hint for the user, or empty strings if the page seems intended.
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

// NeedsWholeHead reports whether a response cannot be classified from its first HTML tag alone, in which case the
// caller must keep reading even if [Decided] returns true.
func NeedsWholeHead(source string, shown content.Response) bool {
	return shown.Page() && (leadsToLogin(source, shown.ActualURL) || strings.HasSuffix(shown.ActualURL, "/"))
}

// leadsToLogin reports whether a request for a non-login URL was redirected to a login URL.
func leadsToLogin(asked, final string) bool {
	return loginPath().MatchString(final) && !loginPath().MatchString(place.RedactURL(asked))
}

// isPersonal reports whether a response is private or uncacheable, which distinguishes a login page from documentation
// about logins. A static page with no-cache counts as cacheable, since it only requires revalidation.
func isPersonal(r *content.Response) bool {
	return slices.ContainsFunc(r.Headers, func(h place.Header) bool {
		has := func(directive string) bool { return strings.Contains(strings.ToLower(h.Value), directive) }
		return h.Name == "Cache-Control" && (has("private") || has("no-store") || (has("no-cache") && !isStored(r)))
	})
}

// losesExtension reports whether a URL with a file extension was redirected to a URL without it. This suggests a
// captive portal or login page, although DOI resolvers do it too.
func losesExtension(source, final string) bool {
	extension := strings.ToLower(fileExtension().FindString(place.FileName(source)))
	if final == "" || extension == "" || asksForPage(source) || place.Nameless(source) {
		return false
	}
	// Legitimate redirects, such as to HTTPS, to a mirror or to a folder, preserve the extension.
	return !strings.Contains(strings.ToLower(final)+"/", extension+"/")
}

// isFolderIndex reports whether a page is the index page of a folder.
func isFolderIndex(response *Content) bool {
	_, title, _ := bytes.Cut(bytes.ToLower(response.Head), []byte("<title>"))
	hasTitle := hasPrefixFold(title, "index of /") || hasPrefixFold(title, "directory listing for /")
	return hasTitle && strings.HasSuffix(response.Redacted.ActualURL, "/")
}

// JudgeUpload checks whether a login page or captive portal intercepted an upload to url. It returns a non-nil refusal
// if so, and a warning if it is unsure. A web page is often a legitimate response to an upload that does not write a
// file at url, such as a POST.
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
