package content

import (
	"cmp"
	"mime"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Response describes a server's last response. It is safe to display, because the URL's query and userinfo and all
// cookies are removed.
type Response struct {
	ActualURL  string
	StatusCode int
	Headers    []place.Header
}

// Page reports whether a response is a web page.
func (r *Response) Page() bool {
	return slices.ContainsFunc(r.Headers, func(h place.Header) bool { return h.Name == "Content-Type" && IsPage(h.Value) })
}

// ContentType returns the response's Content-Type, or "" if it has none.
func (r *Response) ContentType() string { return r.Header("Content-Type") }

// Header returns the first value of the named header, or "" if there is none.
func (r *Response) Header(name string) string {
	for _, h := range r.Headers {
		if strings.EqualFold(h.Name, name) {
			return h.Value
		}
	}
	return ""
}

// FileSize returns the size of the whole content in bytes, or 0 if the response does not report it.
func (r *Response) FileSize() int64 {
	_, total, _ := strings.Cut(r.Header("Content-Range"), "/")
	size, _ := strconv.ParseInt(cmp.Or(total, r.Header("Content-Length")), 10, 64)
	return size
}

// IsPage reports whether contentType is HTML.
func IsPage(contentType string) bool {
	return strings.HasPrefix(strings.ToLower(contentType), "text/html")
}

// PageError returns the error for a server that sent a web page instead of the content.
func PageError(status int) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Status,
		Status:  status,
		Message: "server sent a web page instead of the file: the link may have expired, or the server or a captive portal may require a login",
	}
}

// MessageError returns the error for a server that sent an error message instead of the rest of the content.
func MessageError() *errcode.Error {
	return errcode.Errorf(errcode.WebPage, "server sent a short message instead of the rest of the file; "+
		"the link may have expired or require a login. If the file really changed, cancel the transfer and start again")
}

// AnswerName returns the file name from a response's Content-Disposition (RFC 6266) or from the URL of a redirect, or
// "" if there is none. The name is sanitized with [place.SafeName].
func AnswerName(r Response, asked string) string {
	for _, h := range r.Headers {
		if strings.EqualFold(h.Name, "Content-Disposition") {
			if name := dispositionName(h.Value); name != "" {
				return place.SafeName(name)
			}
		}
	}
	if r.ActualURL == "" || r.ActualURL == place.RedactURL(asked) || place.Nameless(r.ActualURL) {
		return ""
	}
	return place.FileName(r.ActualURL)
}

// dispositionName parses filename* (RFC 8187) and filename, and tolerates missing quotes.
func dispositionName(value string) string {
	if _, params, err := mime.ParseMediaType(value); err == nil && params["filename"] != "" {
		return decodedWord(params["filename"])
	}
	plain := ""
	for part := range strings.SplitSeq(value, ";") {
		key, text, found := strings.Cut(part, "=")
		text = strings.Trim(strings.TrimSpace(text), `"`)
		switch {
		case !found:
		case strings.EqualFold(strings.TrimSpace(key), "filename*"):
			if name := extendedValue(text); name != "" {
				return name
			}
		case strings.EqualFold(strings.TrimSpace(key), "filename"):
			plain = text
		}
	}
	return decodedWord(plain)
}

// extendedValue decodes charset'language'percent-encoded text. It returns "" if decoding fails.
func extendedValue(text string) string {
	parts := strings.SplitN(text, "'", 3)
	if len(parts) != 3 {
		return ""
	}
	name, err := url.PathUnescape(parts[2])
	if err != nil {
		return ""
	}
	if strings.EqualFold(parts[0], "ISO-8859-1") {
		return fromLatin1(name)
	}
	return name
}

// decodedWord decodes names that are encoded as in mail headers, or in ISO 8859-1, the historical
// charset of HTTP headers.
func decodedWord(name string) string {
	if decoded, err := new(mime.WordDecoder).DecodeHeader(name); err == nil {
		name = decoded
	}
	return DecodeValue(name)
}

// DecodeValue converts the value of a header to UTF-8. Text in ISO 8859-1 is transcoded; other
// invalid bytes are percent-encoded.
func DecodeValue(value string) string {
	if utf8.ValidString(value) {
		return value
	}
	if text := fromLatin1(value); !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	return chars.EscapeInvalid(value)
}

func fromLatin1(s string) string {
	runes := make([]rune, len(s))
	for i := range len(s) {
		runes[i] = rune(s[i])
	}
	return string(runes)
}
