package request

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// Limits on upload options, in bytes unless noted otherwise.
const (
	maxIdempotencyKey = 255
	// maxAllowedHosts is the maximum number of other servers that may receive content.
	maxAllowedHosts = 16
	// maxPartURLs is the maximum number of signed URLs in a request.
	maxPartURLs = 1000
	// partStepGCS is the chunk granularity for Google Cloud Storage uploads. Part sizes must be a multiple of it.
	partStepGCS = 256 << 10
)

// partToken is the placeholder for the part number in a URL template. partTokenEscaped is its
// percent-encoded form.
const (
	partToken        = "{part}"
	partTokenEscaped = "%7Bpart%7D"
)

// normalizeOutgoing checks the fields that apply only to uploads or only to downloads.
func normalizeOutgoing(s *Spec) *errcode.Error {
	if s.Direction != Upload {
		o := s.Outgoing
		o.Spooled = o.Spooled && !s.Source.Scheme().IsStore()
		if !reflect.ValueOf(o).IsZero() {
			return errcode.Invalid(errcode.Field, "upload", "upload options cannot be used with a download; set the direction to UPLOAD")
		}
		return nil
	}
	for _, step := range [...]func(*Spec) *errcode.Error{
		refuseDownloadFields, normalizeForm, normalizeProtocol, checkInPlace, checkName, checkUploadPartSize, checkIdempotencyKey, normalizeAllowedHosts, normalizePresigned,
	} {
		if err := step(s); err != nil {
			return err
		}
	}
	return CheckUploadHeaders(s.Destination.Headers, len(s.Outgoing.Form.Parts) > 0)
}

// normalizeUploadEnds normalizes an upload's source and destination. A form's sources are in its parts instead.
func normalizeUploadEnds(s *Spec) *errcode.Error {
	far, err := place.NormalizeTarget(s.Destination.URL(), "destination")
	if err != nil {
		return err
	}
	s.Destination.Place = place.Of(far)
	switch form := len(s.Outgoing.Form.Parts) > 0; {
	case form && s.Source.URL() != "":
		return errcode.Invalid(errcode.Form, "source", "specify either a source or a form, not both")
	case form:
		return nil
	case s.Source.URL() == "":
		return errcode.Invalid(errcode.DestInvalid, "source", "upload requires a source or a form")
	}
	s.Source.Place, err = place.ParseSource(s.Source.URL(), "source")
	return err
}

// refuseDownloadFields rejects fields that would have no effect on an upload.
func refuseDownloadFields(s *Spec) *errcode.Error {
	switch {
	case s.IfExists != IfExistsFail && !s.Destination.Scheme().ServesFiles():
		if signed, ok := sasurl.Parse(s.Destination.URL()); ok {
			return errcode.Invalid(errcode.Field, "if_exists", "uploads to a SAS URL always overwrite the blob; to control this, %s", signed.Advice())
		}
		return errcode.Invalid(errcode.Field, "if_exists", "if-exists policy is not supported for HTTP uploads: the server decides whether to overwrite")
	case len(s.Mirrors) > 0:
		return errcode.Invalid(errcode.Field, "mirrors", "mirrors cannot be used with an upload")
	case len(s.Body) > 0:
		return errcode.Invalid(errcode.Body, "body", "request body cannot be used with an upload: use a source or form")
	case !s.ContinueFrom.IsZero():
		return errcode.Invalid(errcode.Field, "continueFrom", "only downloads can resume another program's partial file")
	case len(s.ObjectHeaders) > 0:
		return errcode.Invalid(errcode.Field, "objectHeaders", "object headers require an object store destination; use request headers instead")
	case !s.BodySource.IsZero():
		return errcode.Invalid(errcode.Body, "bodySource", "request body cannot be used with an upload: use a source or form")
	}
	return nil
}

// normalizeProtocol reconciles the upload protocol with the HTTP method. The protocol is auto-detected only for a PUT
// that is not a form upload.
func normalizeProtocol(s *Spec) *errcode.Error {
	o := &s.Outgoing
	if !oneOf(&o.Protocol, outgoing.Protocols...) {
		return errcode.Invalid(errcode.Enum, "upload.protocol", "protocol must be one of %s", strings.Join(outgoing.ProtocolNames(), ", "))
	}
	form := len(o.Form.Parts) > 0
	if s.Method == "" {
		s.Method = http.MethodPut
		defaultsToPost := form && o.Protocol == outgoing.ProtocolAuto
		if o.Protocol == outgoing.ProtocolPost || defaultsToPost {
			s.Method = http.MethodPost
		}
	}
	method := strings.ToUpper(s.Method)
	detectable := !form && method == http.MethodPut
	switch {
	case method == http.MethodGet:
		return errcode.Invalid(errcode.Method, "method", "method GET cannot be used for an upload")
	case o.Protocol == outgoing.ProtocolPut && method == http.MethodPost:
		return errcode.Invalid(errcode.Method, "method", "protocol put cannot be used with method POST; use protocol post or auto")
	case form && o.Protocol.Resumes():
		return errcode.Invalid(errcode.Form, "upload.protocol", "form uploads require protocol put, post or auto (--protocol)")
	case o.Protocol == outgoing.ProtocolAuto && !detectable:
		o.Protocol = outgoing.ProtocolPost
		if outgoing.Idempotent(method) {
			o.Protocol = outgoing.ProtocolPut
		}
	}
	return nil
}

func checkInPlace(s *Spec) *errcode.Error {
	if s.Outgoing.InPlace && !s.Destination.Scheme().InPlace {
		return errcode.Invalid(errcode.Field, "upload.inplace", "in-place writes are supported only for uploads to %s",
			place.Prefixes(func(s place.Scheme) bool { return s.InPlace }))
	}
	return nil
}

// checkUploadPartSize checks the protocol-specific requirements on the part size. The general limits are checked by
// checkNumbers.
func checkUploadPartSize(s *Spec) *errcode.Error {
	switch p := s.Outgoing.Protocol; {
	case s.PartSize == 0:
	case p == outgoing.ProtocolS3 && s.PartSize < leastS3Part:
		return errcode.Invalid(errcode.PartSize, "part_size", "part size must be at least %d bytes for this protocol, got %d", int64(leastS3Part), s.PartSize)
	case p == outgoing.ProtocolGCS && s.PartSize%partStepGCS != 0:
		return errcode.Invalid(errcode.PartSize, "part_size", "part size must be a multiple of %d bytes for this protocol, got %d", int64(partStepGCS), s.PartSize)
	}
	return nil
}

func checkIdempotencyKey(s *Spec) *errcode.Error {
	key := s.Outgoing.IdempotencyKey
	visible := func(r rune) bool { return '!' <= r && r <= '~' }
	if len(key) > maxIdempotencyKey || strings.ContainsFunc(key, func(r rune) bool { return !visible(r) }) {
		return errcode.Invalid(errcode.KeyHeader, "upload.idempotencyKey", "idempotency key must be 1 to %d visible ASCII characters", maxIdempotencyKey)
	}
	return nil
}

// normalizeAllowedHosts converts the URLs of servers to origins. A URL without a scheme gets the
// destination's scheme.
func normalizeAllowedHosts(s *Spec) *errcode.Error {
	const field = "upload.allowedHosts"
	if len(s.Outgoing.AllowedHosts) > maxAllowedHosts {
		return errcode.Invalid(errcode.URLInvalid, field, "too many allowed upload hosts (maximum %d)", maxAllowedHosts)
	}
	s.Outgoing.AllowedHosts = slices.Clone(s.Outgoing.AllowedHosts)
	for i, host := range s.Outgoing.AllowedHosts {
		if !strings.Contains(host, "://") {
			scheme, _, _ := strings.Cut(s.Destination.URL(), "://")
			host = scheme + "://" + host
		}
		url, err := place.NormalizeURL(host, field)
		if err != nil {
			return err
		}
		s.Outgoing.AllowedHosts[i] = place.OriginOf(url)
		if url != place.OriginOf(url)+"/" {
			return errcode.Invalid(errcode.URLInvalid, field, "invalid upload host: expected https://HOST or https://HOST:PORT, without a path")
		}
	}
	return nil
}

func normalizePresigned(s *Spec) *errcode.Error {
	const field = "upload.presigned"
	p := &s.Outgoing.Presigned
	given := len(p.PartURLs) > 0 || cmp.Or(p.CompleteURL, p.AbortURL, p.ObjectURL) != ""
	switch {
	case s.Outgoing.Protocol != outgoing.ProtocolS3 && given:
		return errcode.Invalid(errcode.Presigned, field, "presigned URLs require protocol %s (--protocol)", outgoing.ProtocolS3)
	case s.Outgoing.Protocol != outgoing.ProtocolS3:
		return nil
	case p.CompleteURL == "":
		return errcode.Invalid(errcode.Presigned, field, "upload completion URL is required")
	case len(p.PartURLs) > maxPartURLs:
		return errcode.Invalid(errcode.Presigned, field, "too many part URLs (maximum %d)", maxPartURLs)
	}
	s.Destination.Place = place.Of(s.TargetURL(s.Destination.URL()))
	if err := CheckPartToken(&s.Outgoing, s.Destination.URL()); err != nil {
		return err
	}
	p.PartURLs = slices.Clone(p.PartURLs)
	urls := []*string{&p.CompleteURL, &p.AbortURL, &p.ObjectURL}
	for i := range p.PartURLs {
		urls = append(urls, &p.PartURLs[i])
	}
	for i, url := range urls {
		optional := i == 1 || i == 2 // AbortURL and ObjectURL
		if optional && *url == "" {
			continue
		}
		normal, err := place.NormalizeWebTarget(*url, field)
		if err != nil {
			return errcode.Invalid(errcode.Presigned, field, "%s", err.Message)
		}
		*url = normal
	}
	return nil
}

// CheckPartToken rejects a destination that would give all parts the same URL.
func CheckPartToken(o *Outgoing, destination string) *errcode.Error {
	if o.Protocol == outgoing.ProtocolS3 && len(o.Presigned.PartURLs) == 0 && !strings.Contains(destination, partToken) {
		return errcode.Invalid(errcode.Presigned, "upload.presigned", "part URLs are required unless the destination URL contains %s", partToken)
	}
	return nil
}

// TargetURL returns url in the form in which it is stored as the destination of an upload.
func (s *Spec) TargetURL(url string) string {
	if s.Outgoing.Protocol != outgoing.ProtocolS3 {
		return url
	}
	return strings.NewReplacer(partTokenEscaped, partToken, strings.ToLower(partTokenEscaped), partToken).Replace(url)
}

// CheckPresigned returns a presigned.invalid error if the content does not fit in the available presigned part URLs.
// The content's size must already be known.
func CheckPresigned(s *Spec) *errcode.Error {
	if s.Outgoing.Protocol != outgoing.ProtocolS3 {
		return nil
	}
	size := s.ContentSize()
	part := s.PresignedPartSize()
	urls := cmp.Or(int64(len(s.Outgoing.Presigned.PartURLs)), MaxPresigned)
	switch {
	case part > mostPartSize:
		return errcode.Invalid(errcode.Presigned, "upload.presigned", "cannot split %d bytes into %d parts: part size would exceed %d bytes", size, urls, int64(mostPartSize))
	case (size-1)/part+1 > urls:
		return errcode.Invalid(errcode.Presigned, "upload.presigned", "not enough part URLs for %d bytes in %d-byte parts: got %d", size, part, urls)
	}
	return nil
}

// CheckUploadHeaders rejects headers that upload protocols set themselves. place.NormalizeHeaders checks all other
// headers.
func CheckUploadHeaders(headers []place.Header, form bool) *errcode.Error {
	for _, h := range headers {
		name := strings.ToLower(h.Name)
		switch {
		case form && name == "content-type":
			return errcode.Invalid(errcode.HeaderResrvd, "headers", "Content-Type cannot be set for a form upload")
		case name == "idempotency-key":
			return errcode.Invalid(errcode.HeaderResrvd, "headers", "set the idempotency key with its option, not as a header")
		case name == "upload-metadata": // allowed: tus metadata must come from the user
		case name == "content-range", strings.HasPrefix(name, "upload-"), strings.HasPrefix(name, "tus-"):
			return errcode.Invalid(errcode.HeaderResrvd, "headers", "%s is set by godwit and cannot be overridden", place.ShownHeaderName(h.Name))
		}
	}
	return nil
}
