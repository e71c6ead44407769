package record

import (
	"cmp"
	"slices"
	"strings"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// encodeState writes a transfer's state into a record body, preserving unknown fields.
func encodeState(b *recordpb.Transfer, s *transfer.State) {
	stateFields.Encode(b, s)
	b.Id = s.Spec.ID
	b.Spec = encodeSpec(b.Spec, &s.Spec)
	b.Generation = encodeGeneration(b.Generation, &s.Gen)
	if b.Response == nil {
		b.Response = &recordpb.Response{}
	}
	b.Response.ActualUrl = s.Response.ActualURL
	b.Response.StatusCode = int32(s.Response.StatusCode)
	b.Response.Headers = updateHeaders(b.Response.Headers, s.Response.Headers)
	b.Crc64 = nil
	if s.HasCRC64 {
		b.Crc64 = new(s.CRC64)
	}
	b.WorkLeft = s.Phase.Terminal() && !s.Dormant()
	b.Garbage = nil
	if s.Spec.Direction != request.Upload {
		b.Garbage = encodeUploads(s.Garbage)
	}
	if s.Spec.Destination.Scheme().SecretUploads {
		omitUploadIDs(b)
	}
	b.AnswerSize = nil
	if s.Spec.Direction == request.Upload {
		b.AnswerSize = sizeOf(s.AnswerSize)
	}
}

func encodeSpec(b *recordpb.Spec, s *request.Spec) *recordpb.Spec {
	if b == nil {
		b = &recordpb.Spec{}
	}
	specFields.Encode(b, s)
	b.Destination = encodePlace(s.Destination.Place)
	b.ShownDestination = ""
	if s.Direction == request.Upload {
		b.Destination = ""
		b.ShownDestination = redactedURL(s.Destination.URL())
	}
	b.ShownSource = encodeURL(redactedURL(s.Source.URL()))
	b.SourceLimits = hostLimitsFields.Optional(&s.Source.HostLimits)
	b.DestinationLimits = hostLimitsFields.Optional(&s.Destination.HostLimits)
	b.SourceAccount = accountFields.Optional(&s.Source.Account)
	b.DestinationAccount = accountFields.Optional(&s.Destination.Account)
	return b
}

// redactedURL returns a URL in a form that is safe to display, or "" if there is no URL.
func redactedURL(url string) string {
	if url == "" {
		return ""
	}
	return place.RedactLocation(url)
}

func sizeOf(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return new(n) // &n would allocate for an unknown size too
}

func fromSize(n *int64) int64 {
	if n == nil {
		return content.UnknownSize
	}
	return *n
}

func encodeGeneration(b *recordpb.Generation, g *transfer.Generation) *recordpb.Generation {
	if b == nil {
		b = &recordpb.Generation{}
	}
	generationFields.Encode(b, g)
	b.Parts = encodeParts(g.Ledger.Parts())
	b.Begun = encodeParts(g.Ledger.Beginnings())
	return b
}

func encodeParts(stored []parts.Part) []*recordpb.Part {
	out := make([]*recordpb.Part, len(stored))
	for i, p := range stored {
		out[i] = &recordpb.Part{Number: int32(p.Number), Size: p.Size, Etag: encodeString(p.ETag), Crc64: p.CRC64}
	}
	return out
}

func encodeHeaders(hs []place.Header) []*recordpb.Header {
	all := make([]recordpb.Header, len(hs))
	out := make([]*recordpb.Header, len(hs))
	for i, h := range hs {
		all[i].Name = h.Name
		all[i].Value = h.Value
		out[i] = &all[i]
	}
	return out
}

// updateHeaders is like encodeHeaders, but reuses old if it already matches hs.
func updateHeaders(old []*recordpb.Header, hs []place.Header) []*recordpb.Header {
	same := func(b *recordpb.Header, h place.Header) bool { return b.Name == h.Name && b.Value == h.Value }
	if slices.EqualFunc(old, hs, same) {
		return old
	}
	return encodeHeaders(hs)
}

// maxMessage is the maximum size of a stored error message, in bytes. A message may quote a server's response, and a
// record holds many messages.
const maxMessage = 16 << 10

// EncodeError returns the stored form of e, or nil if e is nil.
func EncodeError(e *errcode.Error) *recordpb.Error {
	if e == nil {
		return nil
	}
	return &recordpb.Error{
		Code:         string(e.Code),
		Op:           e.Operation(),
		Subject:      chars.EscapeInvalid(e.Subject),
		Field:        e.Field,
		Message:      chars.Cut(chars.EscapeInvalid(e.Message), maxMessage),
		Status:       int32(e.Status),
		RetryAfterMs: e.RetryAfter.Milliseconds(),
	}
}

// decodeState is the inverse of encodeState, except that it does not set Traits.
func decodeState(b *recordpb.Transfer, secret *recordpb.Secret) *transfer.State {
	s := &transfer.State{}
	decodeStateInto(s, b, secret)
	return s
}

// decodeStateInto is like decodeState, but fills in an existing empty state, which avoids a 3 KiB copy.
func decodeStateInto(s *transfer.State, b *recordpb.Transfer, secret *recordpb.Secret) {
	s.Response = content.Response{
		ActualURL:  b.GetResponse().GetActualUrl(),
		StatusCode: int(b.GetResponse().GetStatusCode()),
		Headers:    decodeHeaders(b.GetResponse().GetHeaders()),
	}
	s.CRC64 = b.GetCrc64()
	s.HasCRC64 = b.Crc64 != nil
	s.Garbage = decodeUploads(b.Garbage)
	stateFields.Decode(s, b)
	decodeSpecInto(&s.Spec, b.GetSpec(), secret)
	s.Spec.ID = b.Id
	decodeGeneration(&s.Gen, b.GetGeneration())
	s.Gen.Metadata = decodeMetadata(secret.GetMetadata())
	decodeSending(s, b, secret)
}

func decodeSpec(b *recordpb.Spec, secret *recordpb.Secret) (s request.Spec) {
	decodeSpecInto(&s, b, secret)
	return s
}

func decodeSpecInto(s *request.Spec, b *recordpb.Spec, secret *recordpb.Secret) {
	specFields.Decode(s, b)
	s.Source, s.Destination = decodeEnds(b, secret)
	s.Mirrors = place.OfAll(secret.GetMirrors())
	s.Body = secret.GetBody()
	s.Resolver = request.Webhook{URL: secret.GetResolverUrl(), Secret: secret.GetResolverSecret()}
	s.ObjectHeaders = decodeHeaders(secret.GetObjectHeaders())
	s.Webhook = decodeReceiver(secret.GetWebhook())
	s.Outgoing = outgoingFields.Value(secret.GetOutgoing())
}

// decodeEnds returns a spec's source and destination. Their URLs are not validated again, because the rules may have
// changed since the record was written. The record's Headers and Network fields belong to [request.Spec.Server].
func decodeEnds(b *recordpb.Spec, secret *recordpb.Secret) (source, destination place.End) {
	source = place.EndAt(decodeURL(secret.GetSource()))
	server := &source
	if request.Direction(b.GetDirection()) == request.Upload {
		// Fall back to the redacted destination if the secret part of the record is not available.
		destination = place.EndAt(cmp.Or(secret.GetDestination(), b.GetShownDestination()))
		source.Headers = decodeHeaders(secret.GetSourceHeaders())
		source.Network = networkFields.Value(secret.GetSourceNetwork())
		server = &destination
	} else {
		destination = place.EndAt(decodeURL(b.GetDestination()))
	}
	server.Headers = decodeHeaders(secret.GetHeaders())
	server.Network = networkFields.Value(secret.GetNetwork())
	source.Account = accountFields.Value(b.GetSourceAccount())
	destination.Account = accountFields.Value(b.GetDestinationAccount())
	source.HostLimits = hostLimitsFields.Value(b.GetSourceLimits())
	destination.HostLimits = hostLimitsFields.Value(b.GetDestinationLimits())
	return source, destination
}

func decodeGeneration(g *transfer.Generation, b *recordpb.Generation) {
	generationFields.Decode(g, b)
	if b.GetPartSize() <= 0 {
		g.Plan.Size = 0 // there is no plan yet
	}
	for _, p := range b.GetParts() {
		g.Ledger.Add(decodePart(g.Plan, p))
	}
	for _, p := range b.GetBegun() {
		g.Ledger.AddBeginning(decodePart(g.Plan, p))
	}
}

func decodeChecksum(s string) content.Checksum {
	algorithm, digits, _ := strings.Cut(s, ":")
	return content.Checksum{Algorithm: algorithm, Digits: digits}
}

func decodeChecksums(s string) (sums content.Checksums) {
	for text := range strings.FieldsFuncSeq(s, func(r rune) bool { return r == ',' }) {
		sums = append(sums, decodeChecksum(text))
	}
	return sums
}

func decodePart(plan parts.Plan, p *recordpb.Part) parts.Part {
	offset, _ := plan.Part(int(p.Number))
	return parts.Part{Number: int(p.Number), Offset: offset, Size: p.Size, ETag: decodeString(p.Etag), CRC64: p.Crc64}
}

func decodeHeaders(hs []*recordpb.Header) []place.Header {
	var out []place.Header
	for _, h := range hs {
		out = append(out, place.Header{Name: h.Name, Value: h.Value})
	}
	return out
}

// DecodeError is the inverse of EncodeError.
func DecodeError(e *recordpb.Error) *errcode.Error {
	if e == nil {
		return nil
	}
	return errcode.FromStored(errcode.Error{
		Code:       errcode.Code(e.Code),
		Op:         e.Op,
		Subject:    e.Subject,
		Field:      e.Field,
		Message:    e.Message,
		Status:     int(e.Status),
		RetryAfter: time.Duration(e.RetryAfterMs) * time.Millisecond,
	})
}
