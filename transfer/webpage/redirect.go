package webpage

import (
	"bytes"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

var (
	// loginPath matches the URLs of the usual login forms.
	loginPath = regexp.MustCompile(`(?i)[^/]/((wp-|service)?log-?[io]n|sign[-_]?in|authorize|openid-connect|saml2|sso)([./;]|$)`)
	// fileExtension matches a name with any extension, but not a number such as 2301.07041v2.
	fileExtension = regexp.MustCompile(`(?i)\.[0-9]?[a-z][a-z0-9]{0,7}$`)
	// fileScript matches a URL whose query selects a file.
	fileScript = regexp.MustCompile(`(?i)/(dl|get|get-?file|file|fetch|export|attachment)(\.[a-z]+)?\?`)
	loginForm  = regexp.MustCompile(`(?i)<input\s[^>]*type\s*=\s*["']?password`)
)

// neutralExtensions are those of temporary files, and of pages that a server generates.
const neutralExtensions = " .tmp .temp .part .new .old .phtml .mhtml .jsf .jspx "

// isDiverted reports whether redirects have led from the URL of a file to something else. Names has the
// file's names at the destination and at the source. See TestHarmlessDownloads for the redirects that must pass.
func isDiverted(source, final string, names []string) bool {
	asked := place.RedactURL(source)
	if loginPath.MatchString(final) && !loginPath.MatchString(asked) {
		return true
	}
	// A redirect to HTTPS, to a mirror or to a folder keeps the name.
	final = strings.ToLower(final) + "/"
	if final == "/" || asksForPage(source) || strings.Contains(final, "/"+strings.ToLower(path.Base(asked))) {
		return false
	}
	isLost := func(name string) bool {
		extension := strings.ToLower(fileExtension.FindString(name))
		namesFile := extension != "" && !place.Nameless("/"+name) && !strings.Contains(neutralExtensions, " "+extension+" ")
		return namesFile && !strings.Contains(final, extension+"/")
	}
	return fileScript.MatchString(source) || slices.ContainsFunc(names, isLost)
}

// isFolderIndex reports whether a server has redirected a URL without a final slash to the index page of a folder.
func isFolderIndex(source string, response *Content) bool {
	if strings.HasSuffix(place.RedactURL(source), "/") || !strings.HasSuffix(response.Shown.ActualURL, "/") {
		return false
	}
	_, title, _ := bytes.Cut(bytes.ToLower(response.Head), []byte("<title>"))
	return hasPrefixFold(title, "index of /") || hasPrefixFold(title, "directory listing for /")
}

// JudgeUpload returns a refusal if a login page or a portal has taken an upload to url, and a doubt if that may have
// happened. An upload that writes no file at url, such as a POST, often ends in a page with its result.
func JudgeUpload(url string, writesFile, interceptable bool, response *content.Response, body []byte) (doubt, refusal *errcode.Error) {
	isPage := response.StatusCode == http.StatusOK && isHTML(body, response.Page()) // Apache adds a page to status 201
	final := response.ActualURL
	if response.StatusCode == http.StatusSeeOther {
		final = response.Header("Location")
	} else if !isPage {
		return nil, nil
	}
	isLogin := isPage && nameKind(place.FileName(url)) != kindHTML && loginForm.Match(body) // a server may echo an uploaded page
	lostName := isPage && place.FileName(final) != place.FileName(url)
	switch {
	case loginPath.MatchString(final) && !loginPath.MatchString(place.RedactURL(url)), writesFile && (isLogin || lostName):
		refusal = errcode.Errorf(errcode.Status, "the upload has ended at a web page, %s; the server or a network's portal may need a login", final)
		refusal.Status = response.StatusCode
	case isLogin, writesFile && interceptable && (isPage || place.OriginOf(final) != place.OriginOf(url)):
		doubt = errcode.Errorf(errcode.Protocol, "the response to the upload may be a login page or a network's portal; check that the file has arrived")
	}
	return doubt, refusal
}
