package request

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// DeclaredEncoding returns the content coding that the destination is meant to hold according to its
// Content-Encoding or its name, or "".
func (s *Spec) DeclaredEncoding() string {
	header := cmp.Or(headerValue(s.ObjectHeaders, "Content-Encoding"), headerValue(s.Destination.Headers, "Content-Encoding"))
	name, _, _ := strings.Cut(s.Destination.URL(), "?")
	return cmp.Or(header, content.EncodingOfName(name))
}

// KeptEncoding is [Spec.DeclaredEncoding], or [content.AnyEncoding] if the bytes are kept as they are sent.
//
// That is the case with a checksum, which an archive publishes for the bytes that it stores. It is also the case if
// nothing tells whether the user wants a compressed file: the file gets another name, as on standard output, and neither
// name has an extension. Such a transfer has a warning. Neither applies if the user has sent Accept-Encoding.
func (s *Spec) KeptEncoding() string {
	if declared := s.DeclaredEncoding(); declared != "" || headerValue(s.Source.Headers, "Accept-Encoding") != "" {
		return declared
	}
	url := s.Destination.URL()
	from := place.FileName(s.Source.URL())
	isUnclear := url != "" && path.Ext(url) == "" && path.Ext(from) == "" && from != place.FileName(url)
	if isUnclear || s.HasChecksum() {
		return content.AnyEncoding
	}
	return ""
}

// KnownSize returns the size in bytes that the user has declared or a sync has listed, or 0. A compressed response of
// that size is the file itself.
func (s *Spec) KnownSize() int64 { return max(s.Size, s.ListedSize, 0) }

// headerValue returns the value of the first header with a name, converted to lower case, or "".
func headerValue(headers []place.Header, name string) string {
	i := slices.IndexFunc(headers, func(h place.Header) bool { return strings.EqualFold(h.Name, name) })
	if i < 0 {
		return ""
	}
	return strings.ToLower(headers[i].Value)
}
