package request

import (
	"strconv"
	"strings"

	"godwit/transfer/remote"
)

// Outgoing has the options of an upload.
type Outgoing struct {
	Protocol remote.Protocol
	// SourcePin is the version of a stored source at the creation of the transfer. For a source on a
	// server it has size and time of the version that is being sent.
	SourcePin Pin
	// Spooled: the source was written only for this transfer, and is removed with it.
	Spooled bool
	// Name is the name of the content below a destination that ends in a slash, "" if the
	// destination has the name.
	Name string
	// Form is the body in place of the source; it has no parts for none.
	Form Form
	// IdempotencyKey is sent as Idempotency-Key with every attempt, so that the server recognizes
	// a repeated request.
	IdempotencyKey string
	// RepeatUnsafe allows to repeat a request that may have been carried out,
	// although its method is not idempotent and it has no key.
	RepeatUnsafe bool
	// DigestHeaders asks for Content-Digest and Repr-Digest (RFC 9530).
	DigestHeaders bool
	// Expect asks for leave before the body is sent (RFC 9110, section 10.1.1).
	Expect bool
	// InPlace writes to a file server under the final name, without a temporary file.
	InPlace bool
	// AllowedHosts are origins, such as https://h:8443, to which content and headers
	// may go besides that of the destination.
	AllowedHosts []string
	// Presigned belongs to remote.ProtocolS3.
	Presigned Presigned
}

// Presigned is an S3 multipart upload that somebody else has begun. Its URLs
// carry signatures.
type Presigned struct {
	// PartURLs take the parts 1, 2, …; without any, the destination's URL is
	// used with the part's number in place of "{part}", which may come as
	// "%7Bpart%7D" and is kept as "{part}".
	PartURLs []string
	// CompleteURL takes CompleteMultipartUpload, AbortURL AbortMultipartUpload.
	// ObjectURL, for HEAD, tells whether it was completed; "" if not known.
	CompleteURL, AbortURL, ObjectURL string
}

// Form is a multipart body (RFC 2046, section 5.1; RFC 7578).
type Form struct {
	// Subtype is form-data, related or mixed.
	Subtype string
	// Boundary is made when empty.
	Boundary string
	Parts    []FormPart
}

// FormPart is one part of a form, in order: a text, or what lies at a source.
type FormPart struct {
	// Name and FileName make the Content-Disposition; a Name is needed for
	// form-data.
	Name, FileName string
	// Headers are further headers, Content-Type among them.
	Headers []remote.Header
	Text    string
	// Source is file:// or s3://; Pin is what it must be.
	Source string
	Pin    Pin
}

// RemoteURL is the URL on the network, Near the place in a store.
func (s *Spec) RemoteURL() string {
	if s.Direction == Upload {
		return s.Destination
	}
	return s.Source
}

// leastPresigned is the part size for signed URLs unless more is needed, in
// bytes.
const leastPresigned = 16 << 20

// PresignedPartSize is that of all parts but the last: as many as there are URLs
// must do.
func (s *Spec) PresignedPartSize() int64 {
	if s.PartSize > 0 {
		return s.PartSize
	}
	urls, least := int64(len(s.Outgoing.Presigned.PartURLs)), int64(leastS3Part)
	if urls == 0 {
		urls, least = MaxPresigned, leastPresigned
	}
	return max(least, (s.ContentSize()+urls-1)/urls)
}

// MaxPresigned is how many parts a presigned upload may have.
const MaxPresigned = 10000

// PartURL returns the URL for part n, from 1 on, of a presigned upload; "" if there is none.
func (p *Presigned) PartURL(destination string, n int) string {
	if len(p.PartURLs) > 0 {
		if n < 1 || n > len(p.PartURLs) {
			return ""
		}
		return p.PartURLs[n-1]
	}
	return strings.ReplaceAll(destination, partToken, strconv.Itoa(n))
}
