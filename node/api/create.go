package api

import (
	"context"
	"errors"
	"net/http"

	"connectrpc.com/connect"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/node/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func (s *service) CreateTransfer(ctx context.Context, req *connect.Request[pb.CreateTransferRequest]) (*connect.Response[pb.Transfer], error) {
	w, e := s.wanted(ctx, req.Msg.GetTransfer(), req.Header())
	if e != nil {
		return nil, e
	}
	start := req.Msg.Start == nil || req.Msg.GetStart()
	var snap *record.Snapshot
	var err error
	if req.Msg.GetReplace() {
		snap, err = s.engine.Replace(ctx, w.Spec, start)
	} else {
		snap, _, err = s.engine.Create(ctx, w.Spec, start)
	}
	if errors.As(err, &e) {
		err = translate.WithField(e, "transfer.")
	}
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(w.show(snap)), nil
}

// wanted is a transfer that is to be created.
type wanted struct {
	request.Spec
	// secret is the secret generated for the transfer's resolver, or "".
	secret string
}

// wanted validates a requested transfer and fills in its defaults.
func (s *service) wanted(ctx context.Context, t *pb.Transfer, header http.Header) (*wanted, *errcode.Error) {
	if e := s.resolveRemotes(ctx, t, "transfer."); e != nil {
		return nil, e
	}
	spec, e := translate.ToSpec(t)
	if e != nil {
		return nil, e
	}
	if spec.Notifications, e = s.names.ToNotifications(t.GetNotifications(), "transfer.notifications"); e != nil {
		return nil, e
	}
	spec.CreatedBy = caller.Name(ctx)
	if s.traces {
		spec.Traceparent = actors.NormalizeTraceparent(header.Get("Traceparent"))
	}
	if spec.ID == "" {
		spec.ID = s.engine.NewID(ctx)
	}
	made := ""
	if spec.Resolver.URL != "" && spec.Resolver.Secret == "" {
		id := caller.Qualify(ctx, spec.ID)
		made = s.secrets.generate("resolver of transfer "+id, func() string { return s.secrets.ofResolver(ctx, id) })
		spec.Resolver.Secret = made
	}
	if spec, e = request.Normalize(spec); e != nil {
		return nil, translate.WithField(e, "transfer.")
	}
	return &wanted{spec.In(caller.Namespace(ctx)), made}, nil
}

// show returns the message for the created transfer. A generated secret is included in this
// response only.
func (w *wanted) show(snap *record.Snapshot) *pb.Transfer {
	t := translate.ToMessage(snap)
	if w.secret != "" {
		t.Resolver.Secret = w.secret
	}
	return t
}
