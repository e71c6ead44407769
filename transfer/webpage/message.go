package webpage

import (
	"bytes"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// mayBeReport lists the extensions of data that may itself be JSON or XML about errors.
const mayBeReport = " json jsonl ndjson geojson yaml yml dat data dump bak model ipynb gltf "

// complaints are the words of the usual error messages.
var complaints = []string{
	"error", "expired", "denied", "forbidden", "unauthorised", "unauthorized", "not found", "invalid", "exceeded",
	"too many", "try again", "login", "log in", "signin", "sign in",
}

// noError matches the field in which an API says that all is well.
var noError = lazyregexp.New(`"errors?"\s*:\s*(null|false|0|""|\[\])`)

// judgeText is [Judge] for a response that is no HTML.
func judgeText(spec *request.Spec, response *Content, previous *Previous) (Result, *errcode.Error) {
	if !isMessage(response) {
		return Accept, nil
	}
	complains := isComplaint(response.Head)
	name := spec.Destination.URL()
	// The name at the source is weaker evidence, because an API may describe a.zip under that name.
	if nameKind(name) == kindUnknown && complains {
		name = place.FileName(spec.Source.URL())
	}
	// Data may be text too, so only a complaint in the format of an API tells, or one that begins like a message.
	isReport := complains && (isDataType(response.Type) || hasPrefixFold(response.Head, "error: "))
	switch k := nameKind(name); { // the first two cases need no previous copy to refuse
	case k == kindBinary, response.Listing == ListedOtherwise && response.Size >= 0:
	case k == kindData && isReport && !hasExtension(name, mayBeReport):
	case k != kindUnknown || !complains:
		return Accept, nil
	case previous == nil:
		return NeedsPrevious, nil
	case !isBinary(Inflate(previous.Head)):
		return Accept, nil
	}
	return Refuse, errcode.Errorf(errcode.WebPage, "server sent a short text message instead of the file; "+
		"nothing was saved. The link may have expired or require a login. To read the message, save it under a name that ends in .html")
}

// isMessage reports whether a response is a short text that the server has generated. A server may decompress a
// stored file, such as a.json.gz, but then reports its date.
func isMessage(response *Content) bool {
	const longestSignature = 6
	head := response.Head
	if len(head) <= longestSignature || response.Size >= HeadSize || isBinary(head) || bytes.Contains(head, []byte("%PDF")) {
		return false
	}
	// An API generates a.json.gz with the type of its content, and compresses it or sends it without a size.
	// See TestGeneratedArchiveIsNoMessage.
	isShortData := isDataType(response.Type) && response.Size >= 0 && !response.Encoded
	return !response.isStoredFile() && (isHTMLType(response.Type) || isShortData || isComplaint(head))
}

// isComplaint reports whether the first bytes of a response are few, and have the words of an error message.
func isComplaint(head []byte) bool {
	const longestComplaint = 1 << 10
	if len(head) > longestComplaint {
		return false
	}
	text := noError().ReplaceAllString(strings.ToLower(string(head)), "")
	return slices.ContainsFunc(complaints, func(words string) bool { return strings.Contains(text, words) })
}

// isDataType reports whether a Content-Type is one in which APIs report errors.
func isDataType(contentType string) bool {
	switch mediaType(contentType) {
	case "application/json", "application/problem+json", "application/xml", "text/xml":
		return true
	}
	return false
}

// Interrupts reports whether a response of size bytes is an error message in place of the rest of a file. The file
// began to arrive with the response earlier, and has at least fileSize bytes. A new version of the file would keep its
// type and have a version of its own.
func Interrupts(earlier, response *content.Response, fileSize, size int64) bool {
	if earlier.StatusCode == 0 || isStored(response) {
		return false
	}
	otherType := mediaType(earlier.ContentType()) != mediaType(response.ContentType())
	lostVersion := earlier.Header("Etag")+earlier.Header("Last-Modified") != "" && response.Header("Etag") == ""
	if size < 0 {
		return otherType && (lostVersion || isDataType(response.ContentType()))
	}
	return size < min(fileSize, HeadSize) && (otherType || lostVersion)
}
