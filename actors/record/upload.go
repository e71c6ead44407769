package record

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Part of an upload's record is secret, because the URLs of a session may be enough to write to the
// server.

// secretOf returns the part of a state that may have credentials.
func secretOf(s *transfer.State) *recordpb.Secret {
	out := secretOfSpec(&s.Spec)
	out.Metadata = encodeMetadata(&s.Gen.Metadata)
	if s.Spec.Destination.Scheme().SecretUploads {
		out.Session = &recordpb.Session{Url: s.Gen.Upload.ID}
		out.Garbage = encodeUploads(s.Garbage)
	}
	if s.Spec.Direction != request.Upload {
		return out
	}
	if !isZero(s.Session) {
		out.Session = encodeSession(&s.Session)
	}
	out.Answer = s.Answer
	out.Garbage = encodeUploads(s.Garbage)
	return out
}

// omitUploadIDs removes the ids that secretOf has taken.
func omitUploadIDs(b *recordpb.Transfer) {
	if up := b.GetGeneration().GetUpload(); up != nil {
		up.Id = ""
	}
	for _, up := range b.Garbage {
		up.Id = ""
	}
}

// secretOfSpec returns the part of a spec that may have credentials.
func secretOfSpec(s *request.Spec) *recordpb.Secret {
	out := &recordpb.Secret{
		Source:         encodeURL(s.Source.URL()),
		Mirrors:        place.URLs(s.Mirrors),
		Headers:        encodeHeaders(s.Server().Headers),
		Body:           s.Body,
		ResolverUrl:    s.Resolver.URL,
		ResolverSecret: s.Resolver.Secret,
		Webhook:        encodeReceiver(s.Webhook),
		Network:        encodeNetwork(s.Server().Network),
		ObjectHeaders:  encodeHeaders(s.ObjectHeaders),
	}
	if s.Direction == request.Upload {
		out.Destination = s.Destination.URL()
		out.SourceHeaders = encodeHeaders(s.Source.Headers)
		out.SourceNetwork = encodeNetwork(s.Source.Network)
	}
	if s.Direction == request.Upload || s.Outgoing.Spooled {
		out.Outgoing = encodeOutgoing(&s.Outgoing)
	}
	return out
}

// encodeNetwork encodes network settings, nil if there are none.
func encodeNetwork(n place.Network) *recordpb.Network {
	if n == (place.Network{}) {
		return nil
	}
	return &recordpb.Network{
		Proxy:              n.Proxy,
		HttpProxy:          n.HTTPProxy,
		HttpsProxy:         n.HTTPSProxy,
		NoProxy:            n.NoProxy,
		Authorities:        n.Authorities,
		Certificate:        n.Certificate,
		Key:                n.Key,
		InsecureTls:        n.InsecureTLS,
		FirstByteTimeoutMs: n.FirstByteTimeout.Milliseconds(),
		HostKey:            n.HostKey,
		SshConfig:          n.SSHConfig,
		SftpMode:           string(n.SFTPMode),
		FtpProxy:           n.FTPProxy,
		SftpProxy:          n.SFTPProxy,
		ProxyInsecure:      n.ProxyInsecure,
		DigestOnly:         n.DigestOnly,
	}
}

func decodeNetwork(n *recordpb.Network) place.Network {
	return place.Network{
		Proxy:            n.GetProxy(),
		HTTPProxy:        n.GetHttpProxy(),
		HTTPSProxy:       n.GetHttpsProxy(),
		NoProxy:          n.GetNoProxy(),
		Authorities:      n.GetAuthorities(),
		Certificate:      n.GetCertificate(),
		Key:              n.GetKey(),
		InsecureTLS:      n.GetInsecureTls(),
		FirstByteTimeout: time.Duration(n.GetFirstByteTimeoutMs()) * time.Millisecond,
		HostKey:          n.GetHostKey(),
		SSHConfig:        n.GetSshConfig(),
		SFTPMode:         place.SFTPMode(n.GetSftpMode()),
		FTPProxy:         n.GetFtpProxy(),
		SFTPProxy:        n.GetSftpProxy(),
		ProxyInsecure:    n.GetProxyInsecure(),
		DigestOnly:       n.GetDigestOnly(),
	}
}

// keepUnknown copies fields of later versions to a secret before it is written.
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
	return proto.Equal(encodeSession(&s), &recordpb.Session{})
}

func encodeOutgoing(o *request.Outgoing) *recordpb.Outgoing {
	out := &recordpb.Outgoing{
		Protocol:       string(o.Protocol),
		SourcePin:      encodePin(o.SourcePin),
		Spooled:        o.Spooled,
		FormSubtype:    o.Form.Subtype,
		FormBoundary:   o.Form.Boundary,
		IdempotencyKey: o.IdempotencyKey,
		RepeatUnsafe:   o.RepeatUnsafe,
		DigestHeaders:  o.DigestHeaders,
		Expect:         o.Expect,
		PartUrls:       o.Presigned.PartURLs,
		CompleteUrl:    o.Presigned.CompleteURL,
		AbortUrl:       o.Presigned.AbortURL,
		ObjectUrl:      o.Presigned.ObjectURL,
		Name:           encodeName(o.Name),
		AllowedHosts:   o.AllowedHosts,
		InPlace:        o.InPlace,
	}
	for _, p := range o.Form.Parts {
		out.FormParts = append(out.FormParts, &recordpb.FormPart{
			Name:     p.Name,
			FileName: p.FileName,
			Headers:  encodeHeaders(p.Headers),
			Text:     p.Text,
			Source:   encodeURL(p.Source.URL()),
			Pin:      encodePin(p.Pin),
		})
	}
	return out
}

func decodeOutgoing(b *recordpb.Outgoing) request.Outgoing {
	out := request.Outgoing{
		Protocol:       outgoing.Protocol(b.GetProtocol()),
		SourcePin:      decodePin(b.GetSourcePin()),
		Spooled:        b.GetSpooled(),
		Name:           DecodeName(b.GetName()),
		Form:           request.Form{Subtype: b.GetFormSubtype(), Boundary: b.GetFormBoundary()},
		IdempotencyKey: b.GetIdempotencyKey(),
		RepeatUnsafe:   b.GetRepeatUnsafe(),
		DigestHeaders:  b.GetDigestHeaders(),
		Expect:         b.GetExpect(),
		AllowedHosts:   slices.Clone(b.GetAllowedHosts()),
		InPlace:        b.GetInPlace(),
		Presigned: request.Presigned{
			PartURLs:    slices.Clone(b.GetPartUrls()),
			CompleteURL: b.GetCompleteUrl(),
			AbortURL:    b.GetAbortUrl(),
			ObjectURL:   b.GetObjectUrl(),
		},
	}
	for _, p := range b.GetFormParts() {
		out.Form.Parts = append(out.Form.Parts, request.FormPart{
			Name:     p.Name,
			FileName: p.FileName,
			Headers:  decodeHeaders(p.Headers),
			Text:     p.Text,
			Source:   place.Of(decodeURL(p.Source)),
			Pin:      decodePin(p.Pin),
		})
	}
	return out
}

func encodeSession(s *outgoing.Session) *recordpb.Session {
	out := &recordpb.Session{
		Protocol:    string(s.Protocol),
		Reason:      s.Reason,
		Url:         s.URL,
		Offset:      s.Offset,
		Crc64:       s.CRC64,
		PartSize:    s.PartSize,
		Concatenate: s.Concatenate,
		MinAppend:   s.MinAppend,
		MaxAppend:   s.MaxAppend,
		Checksum:    s.Checksum,
		Expires:     Timestamp(s.Expires),
		Sent:        s.Sent,
		Synced:      s.Synced,
		Exposed:     s.Exposed,
	}
	for _, p := range s.Parts {
		out.Parts = append(out.Parts, &recordpb.SessionPart{
			Number: int32(p.Number),
			Offset: p.Offset,
			Size:   p.Size,
			Ref:    p.Ref,
			Crc64:  p.CRC64,
		})
	}
	return out
}

func decodeSession(b *recordpb.Session) outgoing.Session {
	out := outgoing.Session{
		Protocol:    outgoing.Protocol(b.GetProtocol()),
		Reason:      b.GetReason(),
		URL:         b.GetUrl(),
		Offset:      b.GetOffset(),
		CRC64:       b.GetCrc64(),
		PartSize:    b.GetPartSize(),
		Concatenate: b.GetConcatenate(),
		MinAppend:   b.GetMinAppend(),
		MaxAppend:   b.GetMaxAppend(),
		Checksum:    b.GetChecksum(),
		Expires:     FromTimestamp(b.GetExpires()),
		Sent:        b.GetSent(),
		Synced:      b.GetSynced(),
		Exposed:     b.GetExposed(),
	}
	for _, p := range b.GetParts() {
		out.Parts = append(out.Parts, outgoing.SessionPart{
			Number: int(p.Number),
			Offset: p.Offset,
			Size:   p.Size,
			Ref:    p.Ref,
			CRC64:  p.Crc64,
		})
	}
	return out
}

func encodeUpload(u transfer.UploadRef) *recordpb.Upload {
	return &recordpb.Upload{Name: encodeName(u.Name), Id: encodeName(u.ID)}
}

func decodeUpload(b *recordpb.Upload) transfer.UploadRef {
	return transfer.UploadRef{Name: DecodeName(b.GetName()), ID: DecodeName(b.GetId())}
}

func encodeUploads(list []transfer.UploadRef) (out []*recordpb.Upload) {
	for _, u := range list {
		out = append(out, encodeUpload(u))
	}
	return out
}

func decodeUploads(list []*recordpb.Upload) (out []transfer.UploadRef) {
	for _, u := range list {
		out = append(out, decodeUpload(u))
	}
	return out
}

// decodeSending decodes the fields of uploads.
func decodeSending(s *transfer.State, b *recordpb.Transfer, secret *recordpb.Secret) {
	s.SessionsLost = int(b.GetSessionsLost())
	s.MaybeDuplicate = b.GetMaybeDuplicate()
	s.Spool = b.GetSpool()
	if s.Spec.Destination.Scheme().SecretUploads && secret.GetSession() != nil { // a snapshot has no session
		s.Gen.Upload.ID = secret.GetSession().GetUrl()
		s.Garbage = decodeUploads(secret.GetGarbage())
	}
	if s.Spec.Direction != request.Upload {
		return
	}
	s.AnswerSize = fromSize(b.AnswerSize)
	s.Session = decodeSession(secret.GetSession())
	s.Answer = secret.GetAnswer()
	s.Garbage = decodeUploads(secret.GetGarbage())
}

// ShownDestination returns the destination without secrets.
func ShownDestination(s *request.Spec) string {
	if s.Direction == request.Upload {
		return place.ShownLocation(s.Destination.URL())
	}
	return s.Destination.URL()
}

// shownSecret returns the part of a transfer's secret data that other nodes may display: its URLs
// without their queries and, if answer is set, the server's response.
func shownSecret(s *transfer.State, answer bool) *recordpb.Secret {
	out := &recordpb.Secret{Outgoing: encodeOutgoing(&s.Spec.Outgoing), Session: encodeSession(&s.Session)}
	o := out.Outgoing
	at := out.Session
	o.PartUrls = nil
	for _, url := range []*string{&o.CompleteUrl, &o.AbortUrl, &o.ObjectUrl, &at.Url} {
		*url = shownURL(*url)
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
