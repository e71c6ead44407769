package record

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/internal/protofield"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var plainOptions = protofield.New[request.Spec, *recordpb.Spec]()

// encodeState writes a state into a record body, leaving fields that this
// version does not know as they are.
func encodeState(b *recordpb.Transfer, s *transfer.State) {
	b.Id = s.Spec.ID
	b.Spec = encodeSpec(b.Spec, &s.Spec)
	b.Phase = string(s.Phase)
	b.Pauses = b.Pauses[:0]
	for _, p := range s.Pauses {
		b.Pauses = append(b.Pauses, string(p))
	}
	b.Nonce = s.Nonce
	b.Spool = s.Spool
	b.Generation = encodeGeneration(b.Generation, &s.Gen)
	b.Begins = int32(s.Begins)
	b.MaybeBegun = s.MaybeBegun
	b.SourceIndex = int32(s.SourceIndex)
	b.SourcesTried = int32(s.SourcesTried)
	b.Restarts = int32(s.Restarts)
	b.Changes = int32(s.Changes)
	b.Attempts = int32(s.Attempts)
	b.Failures = int32(s.Failures)
	b.HighWater = s.HighWater
	b.NotBefore = updateTimestamp(b.NotBefore, s.NotBefore)
	b.Response = &recordpb.Response{
		ActualUrl:  s.Response.ActualURL,
		StatusCode: int32(s.Response.StatusCode),
		Headers:    updateHeaders(b.GetResponse().GetHeaders(), s.Response.Headers),
	}
	b.Error = EncodeError(s.Err)
	b.Sha256 = s.SHA256
	b.Crc64 = nil
	if s.HasCRC64 {
		b.Crc64 = proto.Uint64(s.CRC64)
	}
	b.Skipped = s.Skipped
	b.Delivered = s.Delivered
	b.Renames = s.Renames
	b.WorkLeft = s.Phase.Terminal() && !s.Dormant()
	b.InPlace = s.Spec.Outgoing.InPlace
	b.Garbage = nil
	if s.Spec.Direction != request.Upload {
		b.Garbage = encodeUploads(s.Garbage)
	}
	if s.Spec.Destination.Scheme().SecretUploads {
		omitUploadIDs(b)
	}
	b.SessionsLost = int32(s.SessionsLost)
	b.MaybeDuplicate = s.MaybeDuplicate
	b.AnswerSize = nil
	if s.Spec.Direction == request.Upload {
		b.AnswerSize = sizeOf(s.AnswerSize)
	}
	b.CanceledBy = s.CanceledBy
	b.CancelReason = s.CancelReason
	b.OnWire = s.OnWire
	b.Acknowledged = updateTimestamp(b.Acknowledged, s.Acknowledged)
	b.Purging = s.Purging
	b.CancelWanted = s.CancelWanted
	b.History = encodeHistory(s.History)
	b.Fallbacks = encodeFallbacks(s.Fallbacks)
	b.Told = s.Announced
	b.Suspicion = encodeSuspicion(s.Suspicion)
	b.WaitReason = chars.EscapeInvalid(s.WaitReason)
	b.WaitUntil = updateTimestamp(b.WaitUntil, s.WaitUntil)
	b.Outages = int32(s.Outages)
	b.Resolves = int32(s.Resolves)
	b.AttentionDeadline = updateTimestamp(b.AttentionDeadline, s.AttentionDeadline)
	b.Created = updateTimestamp(b.Created, s.Created)
	b.Updated = updateTimestamp(b.Updated, s.Updated)
	b.Finished = updateTimestamp(b.Finished, s.Finished)
	b.Queued = updateTimestamp(b.Queued, s.Queued)
	b.Started = updateTimestamp(b.Started, s.Started)
}

func encodeSpec(b *recordpb.Spec, s *request.Spec) *recordpb.Spec {
	if b == nil {
		b = &recordpb.Spec{}
	}
	b.Direction = string(s.Direction)
	b.Destination = encodeURL(s.Destination.URL())
	b.Method = s.Method
	b.ShownDestination = ""
	if s.Direction == request.Upload {
		b.Destination = ""
		b.ShownDestination = shownURL(s.Destination.URL())
	}
	b.Sha256 = s.SHA256
	b.WantSha256 = s.WantSHA256
	plainOptions.Encode(b, s)
	b.MinFormat = specFormat(s)
	b.DeclaredChecksum = s.Declared.String()
	b.Size = sizeOf(s.Size)
	b.IfExists = string(s.IfExists)
	b.Priority = string(s.Priority)
	b.Cost = string(s.Cost)
	b.RateLimit = s.RateLimit
	b.Retries = int32(s.Retries)
	b.RetryForMs = s.RetryFor.Milliseconds()
	b.Recoverable = b.Recoverable[:0]
	for _, r := range s.Recoverable {
		b.Recoverable = append(b.Recoverable, int32(r))
	}
	b.Labels = maps.Clone(s.Labels)
	b.ShownSource = encodeURL(shownURL(s.Source.URL()))
	b.BodySource = encodeURL(s.BodySource.URL())
	b.BodyPin = encodePin(s.BodyPin)
	b.ContinueFrom = encodeURL(s.ContinueFrom.URL())
	b.Site = s.Site
	b.Previous = encodeURL(s.Previous.URL())
	b.ReplaceEtag = s.ReplaceETag
	b.OfMove = s.OfMove
	b.SourceLimits = encodeHostLimits(s.Source.HostLimits)
	b.DestinationLimits = encodeHostLimits(s.Destination.HostLimits)
	b.SourceAccount = encodeAccount(s.Source.Account)
	b.DestinationAccount = encodeAccount(s.Destination.Account)
	b.LocalSettings = s.Settings.Local
	b.IdentitySettings = s.Settings.Identity
	b.MaxSize = s.MaxSize
	b.MaxTimeMs = s.MaxTime.Milliseconds()
	b.RefusePage = s.RefusePage
	b.AttentionTtlMs = s.AttentionTTL.Milliseconds()
	b.Notifications = encodeNotifications(s.Notifications)
	b.Stream = s.Stream
	b.StartTime = updateTimestamp(b.StartTime, s.Start)
	b.Traceparent = s.Traceparent
	b.CreatedBy = s.CreatedBy
	return b
}

func encodeSuspicion(s transfer.Suspicion) *recordpb.Suspicion {
	if s == (transfer.Suspicion{}) {
		return nil
	}
	return &recordpb.Suspicion{Deaths: int32(s.Deaths), Bytes: s.Bytes, OnTrial: s.OnTrial}
}

func decodeSuspicion(b *recordpb.Suspicion) transfer.Suspicion {
	return transfer.Suspicion{Deaths: int(b.GetDeaths()), Bytes: b.GetBytes(), OnTrial: b.GetOnTrial()}
}

// shownURL returns a URL in the form that may be displayed, or "" if there is no URL.
func shownURL(url string) string {
	if url == "" {
		return ""
	}
	return place.ShownLocation(url)
}

func sizeOf(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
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
	b.Number = int32(g.Number)
	b.Source = int32(g.Source)
	b.Etag = g.Validator.ETag
	b.LastModified = g.Validator.LastModified
	b.Date = updateTimestamp(b.Date, g.Validator.Date)
	b.Size = sizeOf(g.Plan.Size)
	b.PartSize = g.Plan.PartSize
	b.Growing = g.Plan.Growing
	b.Encoding = g.Validator.Encoding
	b.Resource = g.Validator.Resource
	b.Revision = g.Validator.Revision
	b.Resumable = g.Resumable
	b.Mixed = g.Mixed
	b.Copied = g.Copied
	b.Token = g.Token
	b.ServerSide = g.ServerSide
	b.Upload = encodeUpload(g.Upload)
	b.Parts = encodeParts(g.Ledger.Parts())
	b.Begun = encodeParts(g.Ledger.Beginnings())
	b.Hashed = g.Hashed
	b.HashedBytes = g.HashedBytes
	b.ServerChecksum = g.ServerChecksum.String()
	b.Stored = g.Stored
	b.Warning = EncodeError(g.Warning)
	b.SpoolPin = encodePin(g.SpoolPin)
	return b
}

func encodeParts(stored []parts.Part) []*recordpb.Part {
	out := make([]*recordpb.Part, len(stored))
	for i, p := range stored {
		out[i] = &recordpb.Part{Number: int32(p.Number), Size: p.Size, Etag: p.ETag, Crc64: p.CRC64}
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

// updateHeaders is like encodeHeaders, but returns old if that encodes the headers.
func updateHeaders(old []*recordpb.Header, hs []place.Header) []*recordpb.Header {
	same := func(b *recordpb.Header, h place.Header) bool { return b.Name == h.Name && b.Value == h.Value }
	if slices.EqualFunc(old, hs, same) {
		return old
	}
	return encodeHeaders(hs)
}

// EncodeError is the stored form of an error, nil for none.
func EncodeError(e *errcode.Error) *recordpb.Error {
	if e == nil {
		return nil
	}
	return &recordpb.Error{
		Code:         string(e.Code),
		Op:           e.Operation(),
		Subject:      chars.EscapeInvalid(e.Subject),
		Field:        e.Field,
		Message:      chars.EscapeInvalid(e.Message),
		Status:       int32(e.Status),
		RetryAfterMs: e.RetryAfter.Milliseconds(),
	}
}

// decodeState is the inverse of encodeState, except for Traits.
func decodeState(b *recordpb.Transfer, secret *recordpb.Secret) *transfer.State {
	s := &transfer.State{
		Spec:         decodeSpec(b.GetSpec(), secret),
		Phase:        transfer.Phase(b.Phase),
		Nonce:        b.Nonce,
		Gen:          decodeGeneration(b.GetGeneration()),
		Begins:       int(b.Begins),
		MaybeBegun:   b.MaybeBegun,
		SourceIndex:  int(b.SourceIndex),
		SourcesTried: int(b.SourcesTried),
		Restarts:     int(b.Restarts),
		Changes:      int(b.Changes),
		Attempts:     int(b.Attempts),
		Failures:     int(b.Failures),
		HighWater:    b.HighWater,
		NotBefore:    FromTimestamp(b.NotBefore),
		Response: content.Response{
			ActualURL:  b.GetResponse().GetActualUrl(),
			StatusCode: int(b.GetResponse().GetStatusCode()),
			Headers:    decodeHeaders(b.GetResponse().GetHeaders()),
		},
		Err:               DecodeError(b.Error),
		SHA256:            b.Sha256,
		CRC64:             b.GetCrc64(),
		HasCRC64:          b.Crc64 != nil,
		Skipped:           b.Skipped,
		Delivered:         b.Delivered,
		Renames:           b.Renames,
		CanceledBy:        b.CanceledBy,
		CancelReason:      b.CancelReason,
		OnWire:            b.OnWire,
		Acknowledged:      FromTimestamp(b.Acknowledged),
		Purging:           b.Purging,
		CancelWanted:      b.CancelWanted,
		History:           decodeHistory(b.History),
		Fallbacks:         decodeFallbacks(b.Fallbacks),
		Outages:           int(b.Outages),
		WaitReason:        b.WaitReason,
		WaitUntil:         FromTimestamp(b.WaitUntil),
		Announced:         b.Told,
		Resolves:          int(b.Resolves),
		AttentionDeadline: FromTimestamp(b.AttentionDeadline),
		Created:           FromTimestamp(b.Created),
		Updated:           FromTimestamp(b.Updated),
		Finished:          FromTimestamp(b.Finished),
		Queued:            FromTimestamp(b.Queued),
		Started:           FromTimestamp(b.Started),
	}
	s.Spec.ID = b.Id
	s.Suspicion = decodeSuspicion(b.Suspicion)
	for _, p := range b.Pauses {
		s.Pauses = append(s.Pauses, transfer.PauseReason(p))
	}
	s.Garbage = decodeUploads(b.Garbage)
	s.Gen.Metadata = decodeMetadata(secret.GetMetadata())
	decodeSending(s, b, secret)
	return s
}

func decodeSpec(b *recordpb.Spec, secret *recordpb.Secret) request.Spec {
	s := request.Spec{
		Direction:     request.Direction(b.GetDirection()),
		Mirrors:       place.OfAll(secret.GetMirrors()),
		Body:          secret.GetBody(),
		Method:        b.GetMethod(),
		SHA256:        b.GetSha256(),
		WantSHA256:    b.GetWantSha256(),
		Size:          content.UnknownSize,
		IfExists:      request.IfExists(b.GetIfExists()),
		Priority:      request.Priority(b.GetPriority()),
		Cost:          request.CostPolicy(b.GetCost()),
		RateLimit:     b.GetRateLimit(),
		Retries:       int(b.GetRetries()),
		RetryFor:      time.Duration(b.GetRetryForMs()) * time.Millisecond,
		Labels:        maps.Clone(b.GetLabels()),
		Resolver:      request.Webhook{URL: secret.GetResolverUrl(), Secret: secret.GetResolverSecret()},
		BodySource:    place.Of(decodeURL(b.GetBodySource())),
		BodyPin:       decodePin(b.GetBodyPin()),
		ContinueFrom:  place.Of(decodeURL(b.GetContinueFrom())),
		Previous:      place.Of(decodeURL(b.GetPrevious())),
		Site:          b.GetSite(),
		Settings:      request.Fingerprint{Local: b.GetLocalSettings(), Identity: b.GetIdentitySettings()},
		ReplaceETag:   b.GetReplaceEtag(),
		OfMove:        b.GetOfMove(),
		ObjectHeaders: decodeHeaders(secret.GetObjectHeaders()),
		MaxSize:       b.GetMaxSize(),
		MaxTime:       time.Duration(b.GetMaxTimeMs()) * time.Millisecond,
		RefusePage:    b.GetRefusePage(),
		AttentionTTL:  time.Duration(b.GetAttentionTtlMs()) * time.Millisecond,
		Notifications: decodeNotifications(b.GetNotifications()),
		Stream:        b.GetStream(),
		Webhook:       decodeReceiver(secret.GetWebhook()),
		Start:         FromTimestamp(b.GetStartTime()),
		Traceparent:   b.GetTraceparent(),
		CreatedBy:     b.GetCreatedBy(),
	}
	plainOptions.Decode(&s, b)
	if b != nil {
		s.Size = fromSize(b.Size)
	}
	s.Source, s.Destination = decodeEnds(b, secret)
	s.Declared = decodeChecksum(b.GetDeclaredChecksum())
	s.Outgoing = decodeOutgoing(secret.GetOutgoing())
	for _, r := range b.GetRecoverable() {
		s.Recoverable = append(s.Recoverable, int(r))
	}
	return s
}

// decodeEnds returns the ends of a spec. Their URLs are not checked again, because the rules may have been
// different when the record was written. The plain headers and network settings of a record are those of
// [request.Spec.Server].
func decodeEnds(b *recordpb.Spec, secret *recordpb.Secret) (source, destination place.End) {
	source = place.EndAt(decodeURL(secret.GetSource()))
	server := &source
	if request.Direction(b.GetDirection()) == request.Upload {
		// Without the secret, use the redacted destination.
		destination = place.EndAt(cmp.Or(secret.GetDestination(), b.GetShownDestination()))
		source.Headers = decodeHeaders(secret.GetSourceHeaders())
		source.Network = decodeNetwork(secret.GetSourceNetwork())
		server = &destination
	} else {
		destination = place.EndAt(decodeURL(b.GetDestination()))
	}
	server.Headers = decodeHeaders(secret.GetHeaders())
	server.Network = decodeNetwork(secret.GetNetwork())
	source.Account = decodeAccount(b.GetSourceAccount())
	destination.Account = decodeAccount(b.GetDestinationAccount())
	source.HostLimits = decodeHostLimits(b.GetSourceLimits())
	destination.HostLimits = decodeHostLimits(b.GetDestinationLimits())
	return source, destination
}

func decodeGeneration(b *recordpb.Generation) transfer.Generation {
	if b == nil {
		return transfer.Generation{}
	}
	g := transfer.Generation{
		Number: int(b.Number),
		Source: int(b.Source),
		Validator: content.Validator{
			ETag:         b.Etag,
			LastModified: b.LastModified,
			Encoding:     b.Encoding,
			Date:         FromTimestamp(b.Date),
			Resource:     b.Resource,
			Revision:     b.Revision,
		},
		Plan:           parts.Plan{PartSize: b.PartSize, Growing: b.Growing},
		Resumable:      b.Resumable,
		Mixed:          b.Mixed,
		Copied:         b.Copied,
		ServerSide:     b.ServerSide,
		Token:          b.Token,
		Upload:         decodeUpload(b.GetUpload()),
		Hashed:         b.Hashed,
		HashedBytes:    b.HashedBytes,
		ServerChecksum: decodeChecksum(b.ServerChecksum),
		Stored:         b.Stored,
		Warning:        DecodeError(b.Warning),
		SpoolPin:       decodePin(b.SpoolPin),
	}
	if b.PartSize > 0 {
		g.Plan.Size = fromSize(b.Size)
	}
	for _, p := range b.Parts {
		g.Ledger.Add(decodePart(g.Plan, p))
	}
	for _, p := range b.Begun {
		g.Ledger.AddBeginning(decodePart(g.Plan, p))
	}
	return g
}

func decodeChecksum(s string) content.Checksum {
	algorithm, digits, _ := strings.Cut(s, ":")
	return content.Checksum{Algorithm: algorithm, Digits: digits}
}

func decodePart(plan parts.Plan, p *recordpb.Part) parts.Part {
	offset, _ := plan.Part(int(p.Number))
	return parts.Part{Number: int(p.Number), Offset: offset, Size: p.Size, ETag: p.Etag, CRC64: p.Crc64}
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
