package request

import (
	"strconv"
	"strings"

	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// Outgoing holds the upload options.
type Outgoing struct {
	Protocol outgoing.Protocol `option:"protocol"`
	// SourcePin is the version of the source file or object to upload. It is recorded when the transfer is created and
	// updated if only the ctime changes. For a source on a server, it holds the size and modification time of the
	// version being sent.
	SourcePin Pin `record:"source_pin,omitempty"`
	// Spooled is set if the source was written only for this transfer and is removed with it.
	Spooled bool `option:"spooled"`
	// Name is the file name to upload under if the destination ends in a slash. It is "" if the
	// destination already includes the name.
	Name string `api:"name" record:"name,name"`
	// Form is a multipart form to send instead of the source. It is ignored if it has no parts.
	Form Form `record:",inline"`
	// IdempotencyKey is sent as Idempotency-Key with every attempt, so that the server recognizes
	// a repeated request.
	IdempotencyKey string `option:"idempotency_key"`
	// RepeatUnsafe allows repeating a request that may have been executed, even though its method
	// is not idempotent and it has no idempotency key.
	RepeatUnsafe bool `option:"repeat_unsafe"`
	// DigestHeaders sends Content-Digest and Repr-Digest (RFC 9530).
	DigestHeaders bool `option:"digest_headers"`
	// Expect sends Expect: 100-continue before the body (RFC 9110, section 10.1.1).
	Expect bool `api:"expect_continue" record:"expect"`
	// InPlace writes to a file server under the final name, without a temporary file.
	InPlace bool `api:"inplace" record:"in_place"`
	// AllowedHosts are origins, such as https://h:8443, that may receive content and headers in
	// addition to the origin of the destination.
	AllowedHosts []string `option:"allowed_hosts"`
	// Presigned holds the settings for outgoing.ProtocolS3.
	Presigned Presigned `record:",inline"`
}

// Presigned is an S3 multipart upload that was started outside godwit. Its URLs carry signatures.
type Presigned struct {
	// PartURLs are the URLs for parts 1, 2, …. If there are none, the destination's URL is used,
	// with "{part}" replaced by the part number. "%7Bpart%7D" is also accepted, and is stored as
	// "{part}".
	PartURLs []string `option:"part_urls"`
	// CompleteURL is the URL for CompleteMultipartUpload, and AbortURL for AbortMultipartUpload.
	// ObjectURL is for a HEAD request that checks whether the upload was completed; it is "" if not
	// known.
	CompleteURL string `option:"complete_url"`
	AbortURL    string `option:"abort_url"`
	ObjectURL   string `option:"object_url"`
}

// Form is a multipart body (RFC 2046, section 5.1; RFC 7578).
type Form struct {
	// Subtype is form-data, related or mixed.
	Subtype string `record:"form_subtype"`
	// Boundary is generated if it is empty.
	Boundary string     `record:"form_boundary"`
	Parts    []FormPart `record:"form_parts"`
}

// FormPart is one part of a multipart form. It holds either literal text or the content of a file or object.
type FormPart struct {
	// Name and FileName go into the Content-Disposition header. Name is required for form-data.
	Name     string `record:"name"`
	FileName string `record:"file_name"`
	// Headers holds additional headers, including Content-Type.
	Headers []place.Header `record:"headers"`
	Text    string         `record:"text"`
	// Source is a file or an object. Pin is the version that the source must have.
	Source place.Place `record:"source"`
	Pin    Pin         `record:"pin,omitempty"`
}

// leastPresigned is the minimum default part size in bytes for a presigned upload that uses a URL template.
const leastPresigned = 16 << 20

// PresignedPartSize returns the part size for a presigned upload; the last part may be smaller. Unless s.PartSize is
// set, the size is chosen so that there are no more parts than URLs.
func (s *Spec) PresignedPartSize() int64 {
	if s.PartSize > 0 {
		return s.PartSize
	}
	urls := int64(len(s.Outgoing.Presigned.PartURLs))
	least := int64(leastS3Part)
	if urls == 0 {
		urls = MaxPresigned
		least = leastPresigned
	}
	return max(least, (s.ContentSize()+urls-1)/urls)
}

// MaxPresigned is the maximum number of parts in a presigned upload.
const MaxPresigned = 10000

// PartURL returns the URL for part n of a presigned upload, or "" if there is none. Parts are numbered from 1.
func (p *Presigned) PartURL(destination string, n int) string {
	if len(p.PartURLs) > 0 {
		if n < 1 || n > len(p.PartURLs) {
			return ""
		}
		return p.PartURLs[n-1]
	}
	return strings.ReplaceAll(destination, partToken, strconv.Itoa(n))
}
