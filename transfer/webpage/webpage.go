// Package webpage detects responses that are a web page or error message instead of the requested file. Servers send
// login forms, quota notices and virus warnings with status 200, but users also download pages on purpose, so a download
// fails only on clear evidence. [Judge] applies five rules:
//
//  1. The response is accepted if a checksum, expected size or listing confirms it, or the user requested a page.
//  2. A page is rejected if the request (extension, URL form or Accept header), the listing or the previous copy
//     indicates another file type. Any extension does so, unless pages are known to have it. A short error message is
//     rejected if a binary or tabular format is expected.
//  3. The request alone does not reject a static file (one with a date or strong ETag), unless the server labels it as
//     HTML. Generic output names such as page.txt are not evidence either.
//  4. A page is rejected after a redirect to a login URL, unless it is a static page that moved there permanently.
//  5. A folder index is rejected in place of a file from a listing, and for a move, which would remove the folder.
//
// See [JudgeUpload] for upload responses.
package webpage

import (
	"fmt"
	"mime"
	"path"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Content is the start of a response or of a file.
type Content struct {
	// Type is the Content-Type, or "" if there is none.
	Type string
	// Head holds the first bytes of the content: HeadSize bytes, the whole content, or enough bytes
	// for [Decided] to return true.
	Head []byte
	// Listing describes how the response compares with the file's entry in a folder listing, if there is one.
	Listing Listing
	// Size is the size of the whole response in bytes, or content.UnknownSize.
	Size int64
	// Encoded is set if the response is compressed. Head then holds decompressed bytes, while Size is the compressed
	// size.
	Encoded bool
	// Moved is set if the request was redirected, and only permanently.
	Moved bool
	// Redacted holds the response's final URL and headers, if known.
	Redacted content.Response
}

// Listing describes how a response compares with the file's entry in a folder listing.
type Listing int

// Listing values.
const (
	// Unlisted indicates that the user specified the URL directly, so it may well be a web page.
	Unlisted Listing = iota
	// Listed indicates that the listing contains the file but neither confirms nor contradicts the response.
	Listed
	// ListedAlike indicates that the response has the size or modification time shown in the listing, so it is accepted
	// regardless of its content.
	ListedAlike
	// ListedOtherwise indicates that the response does not have the listed size.
	ListedOtherwise
)

// CompareListing compares a file's listed version with the version in a response. encoded is true if the response is
// compressed, in which case its size is not the file's size.
func CompareListing(listed, got *content.Version, encoded bool) Listing {
	sized := got.Size >= 0 && !encoded
	timed := listed.Comparable() && !listed.ModTime.IsZero() && !got.ModTime.IsZero()
	switch {
	case listed.Size < 0:
		return Listed
	case sized && got.Size != listed.Size:
		return ListedOtherwise
	case timed && !listed.SameTime(got):
		return Listed
	case sized, listed.SameTime(got):
		return ListedAlike
	case got.ModTime.IsZero(): // a generated page has neither a size nor a time
		return ListedOtherwise
	}
	return Listed
}

// Previous describes the last version of a download. The zero value means that there is none.
type Previous struct {
	// Exists is set if there is a file that the download replaces or supersedes.
	Exists bool
	// Content holds the first bytes of the existing file, if it is readable. If no file exists, only Content.Type is
	// set, to the content type of the last download.
	Content
}

// Result is the result of [Judge] and [JudgeUpload].
type Result int

// Result values.
const (
	// Accept indicates that the response is not a web page, or that nothing suggests that another file type was
	// expected.
	Accept Result = iota
	// Refuse indicates that the response is an unexpected web page or an error message.
	Refuse
	// NeedsPrevious indicates that the caller must supply the previous version.
	NeedsPrevious
	// NeedsReadBack indicates that an upload is complete only if the server has the file, or serves no files.
	NeedsReadBack
	// NeedsProbe indicates that an upload is complete unless [IsPortal] reports true.
	NeedsProbe
)

// Applies reports whether a download response with this content type could be an unexpected web page, in which case
// [Judge] needs its first bytes. It returns false if a checksum is declared, since that is a stricter test. The
// exception is a job with RetryFor set, which must tell a captive portal's page from wrong content.
func Applies(spec *request.Spec, contentType string) bool {
	if !spec.Source.Scheme().OverHTTP() || (spec.HasChecksum() && !spec.RetryPolicy().Outlasts(&errcode.Error{Code: errcode.WebPage})) {
		return false
	}
	mayMislead := isHTMLType(contentType) || isGenericType(contentType) || isDataType(contentType)
	return mayMislead && declaredKind(spec) != kindHTML && nameKind(spec.Destination.URL()) != kindHTML
}

// Judge decides what to do with the response to a download. previous is nil if it has not been looked up. For
// Refuse, the error gives the cause and a hint. A matching declared checksum overrides Refuse, but only the caller
// can check that, since it requires the whole response.
func Judge(spec *request.Spec, response Content, previous *Previous) (Result, *errcode.Error) {
	hasDeclaredSize := spec.Size > 0 && spec.Size == response.Size
	if response.Listing == ListedAlike || hasDeclaredSize || !Applies(spec, response.Type) {
		return Accept, nil
	}
	if !isHTML(response.Head, isHTMLType(response.Type)) {
		return judgeText(spec, &response, previous)
	}
	reason := objection(spec, &response)
	if reason == "" && previous == nil {
		return NeedsPrevious, nil
	}
	if reason == "" && contradicts(previous, spec, &response) {
		reason = "the previous version was not HTML"
	}
	if reason != "" {
		return Refuse, refusal(reason)
	}
	return Accept, nil
}

func refusal(reason string) *errcode.Error {
	return errcode.Errorf(errcode.WebPage, "the server sent an HTML page, but %s; nothing was saved. "+
		"The link may have expired, or the server or a captive portal may require a login. To keep the page, save it under a name that ends in .html, "+
		"or send the header 'Accept: text/html'", reason)
}

// Diverted reports, based on a response's headers, whether a redirect led to an unwanted page, whose name a download must
// not take. This check is needed because [Judge] would accept any page saved under a name such as login.html.
func Diverted(source place.End, shown content.Response) bool {
	spec := &request.Spec{Source: source}
	response := Content{Type: shown.ContentType(), Redacted: shown}
	offersPage := shown.Page() && content.AnswerName(shown, source.URL()) != "" && !asksForFile(shown.ActualURL)
	return offersPage && Applies(spec, response.Type) && objection(spec, &response) != ""
}

// objection returns the reason why a web page is probably not what the user asked for, such as a file name that implies
// another format. It returns "" if there is no such reason.
func objection(spec *request.Spec, response *Content) string {
	if response.isStoredFile() && response.Listing != ListedOtherwise {
		return ""
	}
	if declaredKind(spec) == kindData {
		return "the request specifies a different media type"
	}
	source := spec.Source.URL()
	shownAsPage := response.isShownAsPage()
	names := []string{place.FileName(source)}
	if name := path.Base(spec.Destination.URL()); !holdsAnyOutput(name) || name == place.FileName(response.Redacted.ActualURL) {
		names = append(names, name)
	}
	for _, name := range names {
		k := nameKind(name)
		mayHoldHTML := k == kindText || (lacksPageExtension(name) && !isPageWithDot(source, response))
		if k >= kindData || (mayHoldHTML && shownAsPage && !asksForPage(source)) {
			return fmt.Sprintf("the name %q does not look like a web page", name)
		}
	}
	switch {
	case isHTMLType(response.Type) && response.Listing == ListedOtherwise:
		return "the folder listing shows a different size"
	case !shownAsPage:
		return ""
	case asksForFile(source):
		return "the URL looks like a file download"
	case leadsToLogin(source, response.Redacted.ActualURL) && !response.isMovedPage():
		return "the request was redirected to login page " + response.Redacted.ActualURL
	case (response.Listing != Unlisted || spec.RemoveSource) && isFolderIndex(response):
		return "it is a folder index"
	}
	return ""
}

// isPageWithDot reports whether the end of a page's URL only looks like an extension. That is so for DOIs and names of
// users and articles, for a folder, to which the server adds a slash, and for a static page that a listing contains.
func isPageWithDot(source string, response *Content) bool {
	name := place.FileName(source)
	final := response.Redacted.ActualURL
	isListed := response.Listing == Listed && isStored(&response.Redacted) && place.FileName(final) == name
	return isListed || strings.Contains(final, "/"+name+"/") || pagePath().MatchString(place.RedactURL(source))
}

// isShownAsPage reports whether a browser would render the response. A page served as an attachment is meant as a file,
// such as an HTML table named report.xls.
func (c *Content) isShownAsPage() bool {
	return isHTMLType(c.Type) && c.Redacted.Header("Content-Disposition") == ""
}

// isMovedPage reports whether the response is a static page at a new URL, such as documentation about logins. A redirect to
// a login form is temporary, since browsers would otherwise remember it.
func (c *Content) isMovedPage() bool { return c.Moved && isStored(&c.Redacted) }

// isStoredFile reports whether the response is a static file that the server does not label as HTML.
func (c *Content) isStoredFile() bool { return isStored(&c.Redacted) && !isHTMLType(c.Type) }

// isStored reports whether a response has a date or a strong ETag, which a generated response rarely has.
func isStored(r *content.Response) bool {
	return r.Header("Last-Modified") != "" || strings.HasPrefix(r.Header("Etag"), `"`)
}

// contradicts reports whether a web page is unexpected because the previous version of the download was not one.
func contradicts(previous *Previous, spec *request.Spec, response *Content) bool {
	switch {
	case isHTML(previous.Head, true):
		return false
	case isBinary(previous.Head):
		return true
	case nameKind(place.FileName(spec.Source.URL())) == kindHTML:
		return false
	case previous.Exists:
		return len(previous.Head) > 0
	}
	return isHTMLType(response.Type) && previous.Type != "" && !isHTMLType(previous.Type)
}

// asksForPage reports whether a URL ends in the name of a web page, or in a slash.
func asksForPage(url string) bool {
	namesFolder := strings.HasSuffix(url, "/") && !strings.Contains(url, "?")
	return nameKind(place.FileName(url)) == kindHTML || namesFolder
}

// fileParameters lists query parameters that request a file download. Google Drive and Dropbox use the last two.
var fileParameters = []string{"format=pdf", "format=csv", "format=zip", "export=download", "dl=1"}

// asksForFile reports whether a URL refers to a file rather than a web page, based on its extension or on patterns such
// as /pdf/2101.00001, /download.php?id=7 and /export?format=csv.
func asksForFile(url string) bool {
	if k := nameKind(place.FileName(url)); k != kindUnknown {
		return k != kindHTML
	}
	target, query, _ := strings.Cut(strings.ToLower(url), "?")
	folder, name := path.Split(target)
	stem, _, _ := strings.Cut(name, ".")
	hasParameter := func(parameter string) bool { return strings.Contains("&"+query+"&", "&"+parameter+"&") }
	isNumbered := strings.HasSuffix(folder, "/pdf/") && strings.IndexAny(name, "0123456789") == 0
	isScript := query != "" && (stem == "download" || stem == "pdf")
	return isNumbered || isScript || slices.ContainsFunc(fileParameters, hasParameter)
}

// declaredKind returns the kind of content that the user requested with the Accept header or, failing that, with the
// Content-Type for the destination object. An Accept header that lists HTML among other types, as browsers send, is
// ignored.
func declaredKind(spec *request.Spec) kind {
	for _, types := range [][]string{mediaTypes(spec.Source.Headers, "Accept"), mediaTypes(spec.ObjectHeaders, "Content-Type")} {
		switch {
		case len(types) == 0:
		case !slices.ContainsFunc(types, func(t string) bool { return !isHTMLType(t) }):
			return kindHTML
		case !slices.ContainsFunc(types, func(t string) bool { return isHTMLType(t) || t == "*/*" || t == "text/*" }):
			return kindData
		}
	}
	return kindUnknown
}

// mediaTypes returns the media types listed in the headers with the given name.
func mediaTypes(headers []place.Header, name string) []string {
	var types []string
	for _, h := range headers {
		if !strings.EqualFold(h.Name, name) {
			continue
		}
		for element := range strings.SplitSeq(h.Value, ",") {
			if t, _, _ := mime.ParseMediaType(element); t != "" {
				types = append(types, t)
			}
		}
	}
	return types
}

// mediaType returns a Content-Type without its parameters, in lower case.
func mediaType(contentType string) string {
	t, _, _ := strings.Cut(contentType, ";")
	return strings.ToLower(strings.TrimSpace(t))
}

func isHTMLType(contentType string) bool {
	return content.IsPage(contentType) || mediaType(contentType) == "application/xhtml+xml"
}

// isGenericType reports whether a Content-Type is missing, or is a type that servers use for any
// content.
func isGenericType(contentType string) bool {
	switch mediaType(contentType) {
	case "", "*/*", "text/plain", "application/octet-stream", "binary/octet-stream", "application/binary",
		"application/unknown", "unknown/unknown", "application/download", "application/x-download", "application/force-download":
		return true
	}
	return false
}
