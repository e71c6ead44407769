package record

import (
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Part of an upload's record is encrypted, because its session URLs alone may grant write access to the server.

// secretOf returns the parts of a state that may contain credentials.
func secretOf(s *transfer.State) *recordpb.Secret {
	out := secretOfSpec(&s.Spec)
	out.Metadata = encodeMetadata(&s.Gen.Metadata)
	if s.Spec.Destination.Scheme().SecretUploads {
		out.Session = &recordpb.Session{Url: encodeString(s.Gen.Upload.ID)}
		out.Garbage = encodeUploads(s.Garbage)
	}
	if s.Spec.Direction != request.Upload {
		return out
	}
	if !isZero(s.Session) {
		out.Session = sessionFields.Message(&s.Session)
	}
	out.Answer = s.Answer
	out.Garbage = encodeUploads(s.Garbage)
	return out
}

// omitUploadIDs removes the upload IDs from the unencrypted part of a record. It is used when secretOf stores them in
// the encrypted part instead.
func omitUploadIDs(b *recordpb.Transfer) {
	if up := b.GetGeneration().GetUpload(); up != nil {
		up.Id = ""
	}
	for _, up := range b.Garbage {
		up.Id = ""
	}
}

// secretOfSpec returns the parts of a spec that may contain credentials.
func secretOfSpec(s *request.Spec) *recordpb.Secret {
	out := &recordpb.Secret{
		Source:         encodeURL(s.Source.URL()),
		Mirrors:        place.URLs(s.Mirrors),
		Headers:        encodeHeaders(s.Server().Headers),
		Body:           s.Body,
		ResolverUrl:    s.Resolver.URL,
		ResolverSecret: s.Resolver.Secret,
		Webhook:        encodeReceiver(s.Webhook),
		Network:        networkFields.Optional(&s.Server().Network),
		ObjectHeaders:  encodeHeaders(s.ObjectHeaders),
	}
	if s.Direction == request.Upload {
		out.Destination = s.Destination.URL()
		out.SourceHeaders = encodeHeaders(s.Source.Headers)
		out.SourceNetwork = networkFields.Optional(&s.Source.Network)
	}
	if s.Direction == request.Upload || s.Outgoing.Spooled {
		out.Outgoing = outgoingFields.Message(&s.Outgoing)
	}
	return out
}

// keepUnknown copies unknown fields, written by newer versions, into a secret before it is saved.
func keepUnknown(to, from *recordpb.Secret) {
	if from == nil {
		return
	}
	to.ProtoReflect().SetUnknown(from.ProtoReflect().GetUnknown())
	if o := from.GetOutgoing(); o != nil && to.Outgoing != nil {
		to.Outgoing.ProtoReflect().SetUnknown(o.ProtoReflect().GetUnknown())
	}
	if s := from.GetSession(); s != nil && to.Session != nil {
		to.Session.ProtoReflect().SetUnknown(s.ProtoReflect().GetUnknown())
	}
}

// isZero reports whether a session is empty.
func isZero(s outgoing.Session) bool {
	return proto.Equal(sessionFields.Message(&s), &recordpb.Session{})
}

func encodeUploads(list []transfer.UploadRef) (out []*recordpb.Upload) {
	for _, u := range list {
		out = append(out, uploadFields.Message(&u))
	}
	return out
}

func decodeUploads(list []*recordpb.Upload) (out []transfer.UploadRef) {
	for _, u := range list {
		out = append(out, uploadFields.Value(u))
	}
	return out
}

// decodeSending decodes the upload-specific fields.
func decodeSending(s *transfer.State, b *recordpb.Transfer, secret *recordpb.Secret) {
	if s.Spec.Destination.Scheme().SecretUploads && secret.GetSession() != nil { // a snapshot has no session
		s.Gen.Upload.ID = decodeString(secret.GetSession().GetUrl())
		s.Garbage = decodeUploads(secret.GetGarbage())
	}
	if s.Spec.Direction != request.Upload {
		return
	}
	s.AnswerSize = fromSize(b.AnswerSize)
	s.Session = sessionFields.Value(secret.GetSession())
	s.Answer = secret.GetAnswer()
	s.Garbage = decodeUploads(secret.GetGarbage())
}

// RedactedDestination returns the destination without secrets.
func RedactedDestination(s *request.Spec) string {
	if s.Direction == request.Upload {
		return place.RedactLocation(s.Destination.URL())
	}
	return s.Destination.URL()
}

// redactedSecret returns the part of a transfer's secret data that other nodes may display. That includes its URLs
// without query strings and, if answer is set, the server's response.
func redactedSecret(s *transfer.State, answer bool) *recordpb.Secret {
	out := &recordpb.Secret{Outgoing: outgoingFields.Message(&s.Spec.Outgoing), Session: sessionFields.Message(&s.Session)}
	o := out.Outgoing
	at := out.Session
	o.PartUrls = nil
	for _, url := range []*string{&o.CompleteUrl, &o.AbortUrl, &o.ObjectUrl, &at.Url} {
		*url = redactedURL(*url)
	}
	at.Parts = nil
	if len(s.Session.Parts) > 0 {
		at.Parts = []*recordpb.SessionPart{{Number: 1, Size: s.Session.Bytes() - s.Session.Offset}}
	}
	if answer {
		out.Answer = s.Answer
	}
	return out
}
