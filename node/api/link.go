package api

import (
	"cmp"
	"context"
	"time"
	"unicode/utf8"

	"connectrpc.com/connect"

	"godwit/internal/caller"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// longestOpening is the maximum time for which a network link can be opened.
const longestOpening = 31 * 24 * time.Hour

func (s *service) ListLinks(context.Context, *connect.Request[pb.ListLinksRequest]) (*connect.Response[pb.ListLinksResponse], error) {
	out := &pb.ListLinksResponse{}
	for _, l := range s.cluster.Links() {
		out.Links = append(out.Links, translate.ToLink(l))
	}
	return connect.NewResponse(out), nil
}

func (s *service) OpenLink(ctx context.Context, req *connect.Request[pb.OpenLinkRequest]) (*connect.Response[pb.Link], error) {
	d := req.Msg.GetDuration().AsDuration()
	by := req.Msg.GetBy()
	var e *errcode.Error
	switch {
	case d < 0 || d > longestOpening:
		e = &errcode.Error{Code: errcode.Duration, Field: "duration", Message: "cannot open a network link for more than 31 days"}
	case len(by) > maxReason || !utf8.ValidString(by):
		e = errcode.FieldErrorf(errcode.TooLarge, "by", "requester name must be at most 1024 bytes")
	}
	if e != nil {
		return nil, e
	}
	if name := caller.Name(ctx); name != "" && by != "" {
		by = name + " (" + by + ")"
	}
	by = cmp.Or(by, caller.Name(ctx), auth.Anonymous)
	opened, err := s.cluster.OpenLink(ctx, req.Msg.GetName(), d, by)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(translate.ToLink(opened)), nil
}
