package actors

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/router"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Serve handles a request from another node. It returns an error if the request is invalid or of an unknown kind; other
// errors are part of the response.
func (s *System) Serve(ctx context.Context, from, kind string, body []byte) ([]byte, error) {
	switch kind {
	case router.KindCreate:
		return serve(ctx, body, s.router.ServeCreate)
	case router.KindCommand:
		return serve(ctx, body, s.router.ServeCommand)
	case router.KindGet:
		return serve(ctx, body, s.router.ServeGet)
	case router.KindEntity:
		return serve(ctx, body, s.router.ServeEntity)
	case router.KindPermit:
		return serve(ctx, body, s.router.ServePermit)
	case router.KindList:
		return serve(ctx, body, s.lists.ServeList)
	case router.KindEntities:
		return serve(ctx, body, s.lists.ServeEntities)
	case router.KindMembers:
		return serve(ctx, body, s.lists.ServeMembers)
	case router.KindStatus:
		return serve(ctx, body, s.lists.ServeStatus)
	case router.KindRates:
		return serve(ctx, body, s.lists.ServeRates)
	case router.KindRole:
		return serve(ctx, body, s.nodes.ServeRole)
	case router.KindHosts:
		return serve(ctx, body, s.hosts.Serve)
	case router.KindShare:
		return serve(ctx, body, s.links.ServeShare)
	case router.KindExplain:
		return serve(ctx, body, s.explainer.Serve)
	case router.KindPiece:
		return serve(ctx, body, s.hub.ServePiece)
	case router.KindLead:
		return serve(ctx, body, s.sharing.ServeLead)
	case router.KindFollow:
		return serve(ctx, body, func(ctx context.Context, c *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
			return s.hub.Serve(ctx, from, c), nil
		})
	case router.KindLink:
		return serve(ctx, body, func(ctx context.Context, c *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error) {
			return message.Ask[*clusterpb.HostLimitResult](ctx, s.actors.Slots, &admission.LeaseRequest{From: from, Call: c})
		})
	case router.KindKeep:
		return serve(ctx, body, func(_ context.Context, c *clusterpb.KeepCall) (*clusterpb.KeepCall, error) {
			s.actors.Slots.Send(admission.RerouteCounts(c.GetDiversions()))
			return nil, nil // an empty result
		})
	case router.KindRelay:
		return serve(ctx, body, func(ctx context.Context, c *clusterpb.RelayCall) (*clusterpb.RelayResult, error) {
			return s.router.ServeRelay(ctx, c, s.Serve)
		})
	case router.KindRevoked:
		return serve(ctx, body, s.router.ServeRevoked)
	case router.KindReceiving:
		return serve(ctx, body, s.intake.ServeReceiving)
	case router.KindLostPage:
		return serve(ctx, body, s.recovery.serveLostPage)
	case router.KindOwners:
		s.owners.Refresh()
		return nil, nil // an empty result
	}
	return nil, fmt.Errorf("request kind %q is not supported by this version", kind)
}

// serve decodes a request, passes it to the handler answer, and encodes the response.
func serve[Req any, Res proto.Message, PReq interface {
	*Req
	proto.Message
}](ctx context.Context, body []byte, answer func(context.Context, PReq) (Res, error),
) ([]byte, error) {
	req := PReq(new(Req))
	if err := proto.Unmarshal(body, req); err != nil {
		return nil, errors.New("failed to decode request")
	}
	res, err := answer(ctx, req)
	if err != nil {
		return nil, err
	}
	return proto.Marshal(res)
}
