package webpage

import (
	"bytes"
	"net/http"

	"godwit/internal/lazyregexp"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var (
	loginForm = lazyregexp.New(`(?i)<input\s[^>]*type\s*=\s*["']?password`)
	// variableParts matches what may differ between two copies of a portal's page: scripts, tags, numbers and URLs.
	variableParts = lazyregexp.New(`(?is)<script.*?</script>|<[^>]*>|[^\s<>]*[0-9/][^\s<>]*`)
)

// JudgeUpload checks whether a login page or captive portal intercepted an upload to a URL. writesFile is false for an
// upload such as a POST, which cannot be read back, and to which a web page is often the legitimate response.
func JudgeUpload(to place.End, writesFile bool, response *content.Response, body []byte) Result {
	url := to.URL()
	final := finalURL(response)
	isPage := response.StatusCode == http.StatusOK && isHTML(body, response.Page())           // Apache adds a page to status 201
	isLogin := isPage && nameKind(place.FileName(url)) != kindHTML && loginForm().Match(body) // a server may echo an uploaded page
	lostName := isPage && place.FileName(final) != place.FileName(url)
	switch {
	case !isPage && response.StatusCode != http.StatusSeeOther:
		return Accept
	case leadsToLogin(url, final):
		return Refuse
	case declaredKind(&request.Spec{Source: to}) == kindHTML:
		return Accept
	case isLogin, writesFile && lostName:
		return Refuse
	case writesFile && (isPage || place.OriginOf(final) != place.OriginOf(url)):
		return NeedsReadBack
	case !isPage && final == place.OriginOf(url)+"/": // many sites redirect unknown paths to their home page too
		return Accept
	}
	return NeedsProbe
}

// finalURL returns the URL at which an upload ended, or to which its response refers.
func finalURL(response *content.Response) string {
	if response.StatusCode == http.StatusSeeOther {
		return response.Header("Location")
	}
	return response.ActualURL
}

// IsPortal reports whether a request for a URL that does not exist got the same page as an upload. probeURL and probeBody
// are the final URL and the content of that request.
func IsPortal(response *content.Response, body []byte, probeURL string, probeBody []byte) bool {
	if response.StatusCode == http.StatusSeeOther {
		return probeURL == finalURL(response)
	}
	return bytes.Equal(variableParts().ReplaceAll(body, nil), variableParts().ReplaceAll(probeBody, nil))
}
