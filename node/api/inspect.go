package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// maxInspected is the maximum number of content bytes in a response.
const maxInspected = 32 << 20

func (s *service) InspectSource(ctx context.Context, req *pb.InspectSourceRequest) (*pb.InspectSourceResponse, error) {
	read := req.GetReadBytes()
	if read < 0 || read > maxInspected {
		return nil, errcode.FieldErrorf(errcode.SizeInvalid, "readBytes", "number of bytes to read must be between 0 and 32 MiB")
	}
	asked := proto.CloneOf(req.GetTransfer())
	if asked != nil {
		// Only a real transfer needs an id and a destination, so placeholders suffice.
		asked.Id = "inspected"
		asked.Destination = &pb.Endpoint{Url: "file:///inspected"}
		asked.ObjectHeaders = nil // these apply only to the destination
	}
	if e := s.resolveRemotes(ctx, asked, "transfer."); e != nil {
		return nil, e
	}
	spec, e := translate.ToSpec(asked)
	if e == nil && spec.Direction != request.Download {
		e = errcode.FieldErrorf(errcode.Enum, "transfer.direction", "only download sources can be inspected")
	}
	if e == nil {
		spec, e = request.Normalize(spec)
	}
	if e != nil {
		return nil, transferField(e)
	}
	found, err := s.Engine.Inspect(ctx, spec.In(caller.Namespace(ctx)), content.Validator{ETag: req.GetEtag(), LastModified: req.GetLastModified()}, read)
	if err != nil {
		return nil, err
	}
	out := &pb.InspectSourceResponse{
		Response:     &pb.Response{ActualUrl: found.Response.ActualURL, StatusCode: int32(found.Response.StatusCode)},
		FileName:     found.Name,
		Etag:         chars.EscapeInvalid(found.Validator.ETag),
		LastModified: chars.EscapeInvalid(found.Validator.LastModified),
		Unchanged:    found.Unchanged,
		Content:      found.Content,
		NextLink:     chars.EscapeInvalid(found.NextLink),
	}
	for _, h := range found.Response.Headers {
		out.Response.Headers = append(out.Response.Headers, &pb.Header{Name: h.Name, Value: h.Value})
	}
	if found.Size >= 0 {
		out.Size = &found.Size
	}
	return out, nil
}

func (s *service) FindResult(ctx context.Context, req *pb.FindResultRequest) (*pb.FindResultResponse, error) {
	w, e := s.wanted(ctx, req.GetTransfer())
	if e != nil {
		return nil, e
	}
	if e := s.chooseName(ctx, w); e != nil {
		return nil, transferField(e)
	}
	var found actors.FoundResult
	var err error
	if req.GetDestinationOnly() {
		found, err = s.Engine.FindIntact(ctx, w.Spec)
	} else {
		found, err = s.Engine.FindResult(ctx, w.Spec, req.GetAdopt())
	}
	// Without an ETag, the existing file was matched only by name, size and date, so it could have come from a
	// different URL. Do not treat it as up to date if it did.
	lacksTag := found.Current != nil && found.Current.State.Gen.Validator.ETag == ""
	if lacksTag && w.autoName && s.Engine.CheckName(ctx, w.Spec) != nil {
		found.Current = nil
	}
	if err != nil {
		return nil, inRequest(err, transferField)
	}
	out := &pb.FindResultResponse{SourceChanged: &found.SourceChanged}
	if found.Current != nil {
		out.Transfer = translate.ToMessage(found.Current)
	}
	return out, nil
}
