package request

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// DeclaredEncoding returns the content coding that the destination's Content-Encoding or file name implies, or "".
func (s *Spec) DeclaredEncoding() string {
	header := cmp.Or(headerValue(s.ObjectHeaders, "Content-Encoding"), headerValue(s.Destination.Headers, "Content-Encoding"))
	name, _, _ := strings.Cut(s.Destination.URL(), "?")
	return cmp.Or(header, content.EncodingOfName(name))
}

// KeptEncoding returns [Spec.DeclaredEncoding], or [content.AnyEncoding] if the bytes are saved exactly as sent.
//
// The bytes are saved as sent if there is a checksum, because archives publish checksums of the stored bytes. They are
// also saved as sent, with a warning, if it is unclear whether the user wants a compressed file: the file gets a
// different name, as on standard output, and neither name has an extension. Neither case applies if the user set
// Accept-Encoding.
func (s *Spec) KeptEncoding() string {
	if declared := s.DeclaredEncoding(); declared != "" || headerValue(s.Source.Headers, "Accept-Encoding") != "" {
		return declared
	}
	url := s.Destination.URL()
	from := place.FileName(s.Source.URL())
	renamed := url != "" && from != place.FileName(url)
	lacksExtensions := path.Ext(url) == "" && path.Ext(from) == ""
	isUnclear := renamed && lacksExtensions
	if isUnclear || s.HasChecksum() {
		return content.AnyEncoding
	}
	return ""
}

// KnownSize returns the size in bytes that the user declared or a sync listed, or 0 if it is unknown. If a compressed
// response has this size, the file itself is compressed.
func (s *Spec) KnownSize() int64 { return max(s.Size, s.ListedSize, 0) }

// headerValue returns the value of the first header with a name, converted to lower case, or "".
func headerValue(headers []place.Header, name string) string {
	i := slices.IndexFunc(headers, func(h place.Header) bool { return strings.EqualFold(h.Name, name) })
	if i < 0 {
		return ""
	}
	return strings.ToLower(headers[i].Value)
}
