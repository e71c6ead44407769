package translate

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"time"

	timestamppb "google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors/record"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// ToMessage returns the API message for a transfer. It omits request headers and the body, and
// redacts URLs.
func ToMessage(view *record.View) *pb.Transfer {
	st := &view.State
	spec := &view.State.Spec
	m := &pb.Transfer{
		Id:          namespace.Plain(spec.ID),
		Direction:   enumValue[pb.Transfer_Direction](pb.Transfer_Direction_value, string(spec.Direction)),
		Status:      enumValue[pb.Transfer_Status](pb.Transfer_Status_value, st.Phase.Status()),
		Source:      withSettings(end(spec.Source.URL()), spec.Source),
		Destination: withSettings(end(spec.Destination.URL()), spec.Destination),
		Progress:    progress(view),
		Attempts:    int32(st.Attempts),
		Response:    response(st),
		Checksums:   checksums(st),
		CreateTime:  moment(st.Created),
		UpdateTime:  moment(st.Updated),
		FinishTime:  moment(st.Finished),
		Etag:        view.ETag,
		Skipped:     st.Skipped,
	}
	transferFields.Encode(m, spec)
	if m.Method == "" && spec.Direction != request.Upload {
		m.Method = "GET"
	}
	fillOptional(m, view)
	fillShown(m)
	return m
}

// end returns a redacted endpoint for url. It returns nil if url is empty, as the source of a form upload is.
func end(url string) *pb.Endpoint {
	if url == "" {
		return nil
	}
	return RedactedEndpoint(url)
}

// fillOptional sets the optional fields that have a value.
func fillOptional(m *pb.Transfer, view *record.View) {
	st := &view.State
	spec := &view.State.Spec
	ns := namespace.Of(spec.ID)
	m.Group = namespace.Plain(spec.Group)
	m.CompletionGroup = namespace.Plain(spec.CompletionGroup)
	m.NameLater = nonzero(spec.NameLater)
	m.CanceledBy = namespace.PlainText(ns, st.CanceledBy)
	m.CanceledByUser = nonzero(st.CanceledByUser)
	m.CancelReason = namespace.PlainText(ns, st.CancelReason)
	m.Stalled = nonzero(st.IsStalled(time.Now()))
	m.Outages = nonzero(int32(st.Outages))
	m.Displaced = nonzero(namespace.Plain(view.Displaced))
	m.Upload = fromUpload(st)
	fillAfter(m, st)
	m.AcknowledgeTime = moment(st.Acknowledged)
	m.Retries = new(int32(spec.Retries))
	if spec.Size >= 0 {
		m.ExpectedSize = new(spec.Size)
	}
	m.SourceUserKey = nonzero(spec.Source.UserKey())
	if spec.WantSHA256 {
		m.Digest = "sha256"
	}
	if view.Node != "" {
		m.Owner = &pb.Owner{Node: view.Node, Epoch: int64(view.Epoch)}
	}
	m.WaitReason = chars.EscapeInvalid(namespace.PlainText(ns, st.WaitReason))
	if st.AwaitsStableSource() {
		m.WaitReason = "waiting until " + st.StableAt.UTC().Format(time.RFC3339) + " for the file to stop changing (--stable-for)"
	}
	m.Warnings = warnings(st.Warning())
	m.Error = ErrorIn(ns, st.Err)
	m.Attention = ErrorIn(ns, st.Attention())
	switch {
	case st.Phase == transfer.PhaseQueued:
		m.RetryTime = moment(st.NotBefore)
	case st.AttentionDeadline.IsZero():
		m.RetryTime = moment(st.WakeAt())
	}
	for _, reason := range st.Pauses {
		m.PauseReasons = append(m.PauseReasons,
			enumValue[pb.Transfer_PauseReason](pb.Transfer_PauseReason_value, string(reason)))
	}
	for _, mirror := range spec.Mirrors {
		m.Mirrors = append(m.Mirrors, shortened(mirror.URL(), place.RedactURL(mirror.URL())))
	}
}

func progress(view *record.View) *pb.Progress {
	st := &view.State
	p := &pb.Progress{
		BytesDone: st.Done(),
		// For a transfer that is not running, only the stored state has the byte count.
		BytesOnWire:   max(view.OnWire, st.OnWire),
		Restarts:      int32(st.Restarts),
		Generation:    int32(st.Gen.Number),
		BytesInFlight: st.Done() + view.InFlight,
	}
	for _, r := range st.Gen.Ledger.Ranges() {
		p.Ranges = append(p.Ranges, &pb.Range{Offset: r.Offset, Length: r.Length})
	}
	if size := st.Size(); size >= 0 {
		p.BytesTotal = &size
	}
	if st.Spec.Direction == request.Upload {
		p.Ranges = sentRanges(st)
		if st.Response.StatusCode != 0 && st.AnswerSize >= 0 {
			p.ResponseBytes = new(st.AnswerSize)
		}
	}
	return p
}

// response returns the API message for the server's response, or nil if the server has not responded yet.
func response(st *transfer.State) *pb.Response {
	if st.Response.StatusCode == 0 {
		return nil
	}
	out := &pb.Response{
		ActualUrl:  place.RedactURL(st.Response.ActualURL),
		StatusCode: int32(st.Response.StatusCode),
		Resumable:  st.Gen.Resumable,
	}
	if st.Spec.Direction == request.Upload {
		out.Resumable = st.Session.Protocol.Resumes()
		out.BodyBytes = int64(len(st.Answer))
		out.BodyTruncated = st.AnswerSize != out.BodyBytes
	}
	for _, h := range st.Response.Headers {
		out.Headers = append(out.Headers, &pb.Header{Name: h.Name, Value: h.Value})
	}
	return out
}

// checksums returns a transfer's computed checksums, falling back to the expected checksum until they are available. It
// returns nil if there are none.
func checksums(st *transfer.State) *pb.Checksums {
	out := &pb.Checksums{Sha256: cmp.Or(st.SHA256, st.Spec.SHA256)}
	for _, sum := range st.Spec.Declared {
		switch sum.Algorithm {
		case "sha512":
			out.Sha512 = new(sum.Digits)
		case "sha384":
			out.Sha384 = new(sum.Digits)
		case "sha1":
			out.Sha1 = new(sum.Digits)
		case "md5":
			out.Md5 = new(sum.Digits)
		}
	}
	if st.HasCRC64 {
		out.Crc64Nvme = base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, st.CRC64))
	}
	if out.Sha256 == "" && len(st.Spec.Declared) == 0 && out.Crc64Nvme == "" {
		return nil
	}
	return out
}

// moment converts a time to a timestamp. It returns nil for the zero time, and for years that JSON cannot represent,
// which a server may report.
func moment(t time.Time) *timestamppb.Timestamp {
	if year := t.UTC().Year(); t.IsZero() || year < 1 || year > 9999 {
		return nil
	}
	return timestamppb.New(t)
}

// enumValue returns the enum value for a name. Package transfer uses the same names as the API, so
// 0 (unspecified) means that a newer version wrote the record.
func enumValue[E ~int32](values map[string]int32, name string) E { return E(values[name]) }

// nonzero returns a pointer to v for an optional field, or nil if v is the zero value.
func nonzero[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return new(v)
}
