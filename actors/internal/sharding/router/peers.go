package router

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Peers sends requests to other nodes. Implementations must be safe for concurrent use and must return when ctx is
// done.
type Peers interface {
	// Call sends a request to a member and returns the response. An error that wraps
	// ErrNotCarriedOut means that the member did nothing; after any other error the outcome is
	// unknown.
	Call(ctx context.Context, to placement.Member, kind string, body []byte) ([]byte, error)
}

// ErrNotCarriedOut is wrapped by errors from Peers when a request did not reach the member or was rejected before it
// had any effect.
var ErrNotCarriedOut = errors.New("request was not executed")

// Kinds of requests between nodes. The values must never change, because a cluster may run a mix of versions.
const (
	KindCreate   = "create"
	KindCommand  = "command"
	KindGet      = "get"
	KindExplain  = "explain"
	KindFollow   = "follow"
	KindOwners   = "owners"
	KindStatus   = "status"
	KindRole     = "role"
	KindLink     = "link"
	KindEntity   = "entity"
	KindPermit   = "turn"
	KindPiece    = "piece"
	KindShare    = "share"
	KindLead     = "lead"
	KindList     = "list"
	KindEntities = "entities"
	KindMembers  = "census"
	KindHosts    = "hosts"
	KindRates    = "rates"
	KindKeep     = "keep"
	KindRelay    = "relay"
	KindRevoked  = "revoked"
	KindLostPage = "lost-page"
	// KindReceiving asks whether a node is receiving content for a stream.
	KindReceiving = "receiving"
)

// Call sends a request to a member and decodes the response into res. It times out after CallTimeout, leaving time to
// try another node.
func (rt *Router) Call(ctx context.Context, to placement.Member, kind string, req, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, rt.cfg.CallTimeout)
	defer cancel()
	return rt.call(ctx, to, kind, req, res)
}

// HintOwners notifies a member that the ownership table changed.
func (rt *Router) HintOwners(ctx context.Context, to placement.Member) error {
	return rt.call(ctx, to, KindOwners, &clusterpb.OwnersCall{}, &clusterpb.OwnersResult{})
}

func (rt *Router) call(ctx context.Context, to placement.Member, kind string, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", kind, err)
	}
	send := rt.send
	if rt.cfg.Siblings != nil {
		send = rt.cfg.Siblings.Call
	}
	answer, err := send(ctx, to, kind, body)
	if err != nil {
		return fmt.Errorf("call node %s (%s): %w", to.Name, kind, err)
	}
	if err := proto.Unmarshal(answer, res); err != nil {
		return fmt.Errorf("call node %s (%s): cannot decode response", to.Name, kind)
	}
	return nil
}
