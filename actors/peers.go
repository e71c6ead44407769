package actors

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/message"
	"godwit/actors/internal/ownership"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Peers sends requests to other nodes. Implementations must be safe for concurrent use and must
// return when ctx ends.
type Peers interface {
	// Call sends a request to a member and returns the response. An error that wraps
	// ErrNotCarriedOut means that the member did nothing; after any other error the outcome is
	// unknown.
	Call(ctx context.Context, to Member, kind string, body []byte) ([]byte, error)
}

// ErrNotCarriedOut is wrapped by errors of Peers when a request did not reach
// the member, or was refused before anything was done.
var ErrNotCarriedOut = errors.New("the request was not carried out")

// Kinds of requests between nodes. They must never change, because nodes of two versions may run
// in one cluster.
const (
	kindCreate  = "create"
	kindCommand = "command"
	kindGet     = "get"
	kindExplain = "explain"
	kindFollow  = "follow"
	kindOwners  = "owners"
	kindStatus  = "status"
	kindRole    = "role"
	kindLink    = "link"
	kindEntity  = "entity"
	kindTurn    = "turn"
	kindPiece   = "piece"
	kindShare   = "share"
	kindTouch   = "touch"
	kindLead    = "lead"
	// kindCreateWithAccount is like kindCreate, for a transfer with an account, a rate schedule or
	// IgnoreSize. Earlier versions reject this kind. With kindCreate they would silently drop these
	// options, and use their own server and credentials instead of the account.
	kindCreateWithAccount = "create-with-account"
)

// callPeer sends a request to a member and decodes the response into res.
func callPeer(ctx context.Context, peers Peers, to Member, kind string, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", kind, err)
	}
	answer, err := peers.Call(ctx, to, kind, body)
	if err != nil {
		return fmt.Errorf("ask node %s to %s: %w", to.Name, kind, err)
	}
	if err := proto.Unmarshal(answer, res); err != nil {
		return fmt.Errorf("ask node %s to %s: the response is not readable", to.Name, kind)
	}
	return nil
}

// Serve handles a request from another member. It returns an error if the request is invalid or of
// an unknown kind; other errors are part of the response.
func (s *System) Serve(ctx context.Context, from, kind string, body []byte) ([]byte, error) {
	switch kind {
	case kindCreate, kindCreateWithAccount:
		return serve(ctx, body, s.serveCreate)
	case kindCommand:
		return serve(ctx, body, s.serveCommand)
	case kindGet:
		return serve(ctx, body, s.serveGet)
	case kindExplain:
		return serve(ctx, body, s.serveExplain)
	case kindList:
		return serve(ctx, body, s.lists.serveList)
	case kindFollow:
		return serve(ctx, body, func(ctx context.Context, c *clusterpb.FollowCall) (*clusterpb.FollowResult, error) {
			return s.hub.Serve(ctx, from, c), nil
		})
	case kindOwners:
		s.owners.Refresh()
		return nil, nil // an empty result
	case kindStatus:
		return serve(ctx, body, s.serveStatus)
	case kindRole:
		return serve(ctx, body, s.serveRole)
	case kindEntity:
		return serve(ctx, body, s.serveEntity)
	case kindEntities:
		return serve(ctx, body, s.lists.serveEntities)
	case kindMembers:
		return serve(ctx, body, s.lists.serveMembers)
	case kindTurn:
		return serve(ctx, body, s.serveTurn)
	case kindPiece:
		return serve(ctx, body, s.sharer.servePiece)
	case kindShare:
		return serve(ctx, body, s.links.serveShare)
	case kindTouch:
		return serve(ctx, body, s.serveTouch)
	case kindLead:
		return serve(ctx, body, s.sharer.serveLead)
	case kindLink:
		return serve(ctx, body, func(ctx context.Context, c *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error) {
			return askFor[*clusterpb.HostLimitResult](ctx, s.router, s.slots, &admission.LeaseRequest{From: from, Call: c})
		})
	}
	return nil, fmt.Errorf("this version does not know requests of the kind %q", kind)
}

// serve decodes a request, calls answer, and encodes the result.
func serve[Req, Res any, PReq interface {
	*Req
	proto.Message
}, PRes interface {
	*Res
	proto.Message
}](ctx context.Context, body []byte, answer func(context.Context, PReq) (PRes, error),
) ([]byte, error) {
	req := PReq(new(Req))
	if err := proto.Unmarshal(body, req); err != nil {
		return nil, errors.New("the request is not readable")
	}
	res, err := answer(ctx, req)
	if err != nil {
		return nil, err
	}
	return proto.Marshal(res)
}

func (rt *router) serveCreate(ctx context.Context, c *clusterpb.CreateCall) (*clusterpb.Result, error) {
	state, err := record.DecodeNew(c.GetTransfer(), rt.cfg.Sealer)
	if err != nil {
		return nil, err
	}
	return wireResult(rt.local(ctx, &message.Create{ID: state.Spec.ID, State: state, Replace: c.GetReplace()}), rt.cfg.Sealer), nil
}

func (rt *router) serveCommand(ctx context.Context, c *clusterpb.CommandCall) (*clusterpb.Result, error) {
	ev, err := record.DecodeCommand(c, rt.cfg.Sealer)
	if err != nil {
		return nil, err
	}
	return wireResult(rt.local(ctx, &message.Command{ID: c.GetId(), ETag: c.GetEtag(), Event: ev}), rt.cfg.Sealer), nil
}

func (rt *router) serveGet(ctx context.Context, c *clusterpb.GetCall) (*clusterpb.Result, error) {
	return wireResult(rt.local(ctx, &message.Get{ID: c.GetId(), Attached: c.GetAttached()}), rt.cfg.Sealer), nil
}

func (s *System) serveExplain(ctx context.Context, c *clusterpb.ExplainCall) (*clusterpb.Result, error) {
	return wireResult(s.explainHere(ctx, c.GetId()), s.cfg.Sealer), nil
}

func (na *nodeAdmin) serveStatus(ctx context.Context, c *clusterpb.StatusCall) (*clusterpb.StatusResult, error) {
	return na.statusHere(ctx, c.GetNamespace())
}

func (na *nodeAdmin) serveRole(ctx context.Context, c *clusterpb.RoleCall) (*clusterpb.RoleResult, error) {
	return &clusterpb.RoleResult{}, na.setRole(ctx, ownership.Role{Draining: c.GetDraining(), Cordoned: c.GetCordoned()})
}

func (rt *router) serveTurn(ctx context.Context, c *clusterpb.TurnCall) (*clusterpb.Result, error) {
	return wireResult(rt.local(ctx, &message.TurnRequest{ID: c.GetId(), Group: c.GetGroup(), Granted: c.GetGranted()}), rt.cfg.Sealer), nil
}
