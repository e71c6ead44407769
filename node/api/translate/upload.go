package translate

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// outputOnlyUpload are the fields of an upload that only the server sets.
var outputOnlyUpload = []protoreflect.Name{"chosen_protocol", "chosen_reason", "maybe_duplicate", "expire_time", "source_time", "source_etag"}

// expressibleUpload rejects fields that have no meaning in a request: upload settings on a download, and output-only
// fields.
func expressibleUpload(m *pb.Transfer) *errcode.Error {
	if m.GetUpload() == nil {
		return nil
	}
	upload := m.GetUpload()
	hasSource := m.GetSource() != nil || upload.GetForm() != nil || len(m.GetMirrors()) > 0 || m.GetContinueFrom() != nil
	if upload.GetStream() && hasSource {
		return unsupported("upload.stream", "streaming upload cannot have a source or form; send the content with PUT /v1/transfers/ID/content")
	}
	fromClient := upload.GetSpooled() || upload.GetStream()
	if directionOf(m) != request.Upload && !fromClient {
		return unsupported("upload", "upload options require direction UPLOAD")
	}
	for _, part := range m.GetUpload().GetForm().GetParts() {
		if err := refuseOutputOnly(part, "transfer.upload.form.parts", "source_time"); err != nil {
			return err
		}
	}
	return refuseOutputOnly(m.GetUpload(), "transfer.upload", outputOnlyUpload...)
}

// toOutgoing converts the upload settings.
func toOutgoing(m *pb.Upload) request.Outgoing {
	out := uploadFields.Value(m)
	out.Spooled = m.GetSpooled() || m.GetStream()
	out.Form = toForm(m.GetForm())
	out.Presigned = presignedFields.Value(m.GetPresigned())
	return out
}

func toForm(m *pb.Form) request.Form {
	form := request.Form{Subtype: m.GetSubtype(), Boundary: m.GetBoundary()}
	for _, part := range m.GetParts() {
		form.Parts = append(form.Parts, request.FormPart{
			Name:     part.GetName(),
			FileName: part.GetFileName(),
			Headers:  ToHeaders(part.GetHeaders()),
			Text:     part.GetText(),
			Source:   place.Of(part.GetSource().GetUrl()),
		})
	}
	return form
}

// fromUpload returns the API message for an upload's settings, or nil for a download. It omits a form's texts and
// headers, and presigned URLs.
func fromUpload(st *transfer.State) *pb.Upload {
	if st.Spec.Direction != request.Upload {
		if st.Spec.Outgoing.Spooled { // a stream to a folder or a bucket
			return &pb.Upload{Spooled: true}
		}
		return nil
	}
	o := &st.Spec.Outgoing
	m := uploadFields.Message(o)
	m.Form = fromForm(&o.Form)
	m.Name = chars.EscapeInvalid(o.Name)
	m.ChosenProtocol = string(st.Session.Protocol)
	m.ChosenReason = chars.EscapeInvalid(st.Session.Reason)
	m.MaybeDuplicate = st.MaybeDuplicate
	m.ExpireTime = moment(st.Session.Expires)
	m.SourceTime = moment(o.SourcePin.Modified)
	m.SourceEtag = chars.EscapeInvalid(sourceETag(st))
	return m
}

// fillStream marks m as a streamed upload and clears its internal spool source, so that m matches the original request.
func fillStream(m *pb.Transfer) {
	if m.Upload == nil {
		m.Upload = &pb.Upload{Spooled: true}
	}
	m.Upload.Stream = new(true)
	m.Source = nil
}

func sourceETag(st *transfer.State) string {
	if tag := st.Spec.Outgoing.SourcePin.ETag; tag != "" && st.Spec.Source.Scheme().IsStore() {
		return `"` + tag + `"`
	}
	return st.Gen.Validator.ETag
}

// fromForm returns nil for an upload without a form.
func fromForm(f *request.Form) *pb.Form {
	if len(f.Parts) == 0 {
		return nil
	}
	out := &pb.Form{Subtype: f.Subtype, Boundary: f.Boundary}
	for _, p := range f.Parts {
		out.Parts = append(out.Parts, &pb.FormPart{
			Name:       p.Name,
			FileName:   p.FileName,
			Source:     end(p.Source.URL()),
			SourceTime: moment(p.Pin.Modified),
		})
	}
	return out
}

// sentRanges returns the sorted byte ranges that the server is known to have received.
func sentRanges(st *transfer.State) (out []*pb.Range) {
	add := func(offset, length int64) {
		if last := len(out) - 1; last >= 0 && out[last].GetOffset()+out[last].GetLength() == offset {
			out[last].Length += length
		} else if length > 0 {
			out = append(out, &pb.Range{Offset: offset, Length: length})
		}
	}
	if st.Phase == transfer.PhaseCompleted {
		add(0, st.Done())
		return out
	}
	add(0, st.Session.Offset)
	for _, p := range st.Session.Parts {
		add(p.Offset, p.Size)
	}
	return out
}
