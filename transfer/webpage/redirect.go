package webpage

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"

	"godwit/transfer/place"
)

var (
	// loginPath matches the URLs of the usual login forms.
	loginPath = regexp.MustCompile(`(?i)[^/]/((wp-|service)?log-?[io]n|sign[-_]?in|authorize|openid-connect|saml2|sso)([./;]|$)`)
	// fileExtension matches a name with any extension, but not a number such as 2301.07041v2.
	fileExtension = regexp.MustCompile(`(?i)\.[0-9]?[a-z][a-z0-9]{0,7}$`)
	// fileScript matches a URL whose query selects a file.
	fileScript = regexp.MustCompile(`(?i)/(dl|get|get-?file|file|fetch|export|attachment)(\.[a-z]+)?\?`)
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
