package router

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/sharding/ownership"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// maxRelays is the maximum number of relay members tried for one request.
const maxRelays = 2

// send sends a request to a member, relaying it through another member if it cannot be delivered directly.
func (rt *Router) send(ctx context.Context, to placement.Member, kind string, body []byte) (answer []byte, err error) {
	if to.Reachable() {
		answer, err = rt.cfg.Peers.Call(ctx, to, kind, body)
		if !errors.Is(err, ErrNotCarriedOut) {
			return answer, err
		}
	}
	for _, via := range rt.relays(to.Name) {
		answer, err := rt.relay(ctx, via, to, kind, body)
		if !errors.Is(err, ErrNotCarriedOut) {
			return answer, err
		}
	}
	if to.Reachable() {
		return nil, err
	}
	return rt.cfg.Peers.Call(ctx, to, kind, body)
}

// relays returns up to maxRelays reachable members to relay through, other than the given one. They are chosen at
// random, so that a retry uses different ones.
func (rt *Router) relays(except string) []placement.Member {
	t := rt.Topology()
	if t == nil {
		return nil
	}
	found := slices.DeleteFunc(t.Others(rt.cfg.Node), func(m placement.Member) bool {
		return m.Name == except || !m.Reachable()
	})
	first := int(rt.cfg.Random() * float64(len(found)))
	return slices.Concat(found[first:], found[:first])[:min(len(found), maxRelays)]
}

func (rt *Router) relay(ctx context.Context, via, to placement.Member, kind string, body []byte) ([]byte, error) {
	call, err := proto.Marshal(&clusterpb.RelayCall{From: rt.cfg.Node, To: to.Name, Incarnation: to.Incarnation, Kind: kind, Body: body})
	if err != nil {
		return nil, err
	}
	answer, err := rt.cfg.Peers.Call(ctx, via, KindRelay, call)
	if err != nil {
		return nil, fmt.Errorf("relay via node %s: %w", via.Name, err)
	}
	var res clusterpb.RelayResult
	if err := proto.Unmarshal(answer, &res); err != nil {
		return nil, fmt.Errorf("relay via node %s: cannot decode response", via.Name)
	}
	if res.GetUndelivered() {
		return nil, ErrNotCarriedOut
	}
	return res.GetBody(), nil
}

// A Handler executes a request from another node.
type Handler func(ctx context.Context, from, kind string, body []byte) ([]byte, error)

// ServeRelay forwards a request to its target node. If this node is the target, it passes the request to the given
// handler instead.
func (rt *Router) ServeRelay(ctx context.Context, c *clusterpb.RelayCall, here Handler) (*clusterpb.RelayResult, error) {
	if c.GetTo() == rt.cfg.Node {
		answer, err := here(ctx, c.GetFrom(), c.GetKind(), c.GetBody())
		return &clusterpb.RelayResult{Body: answer}, err
	}
	to, err := rt.Member(c.GetTo())
	if err != nil || to.Incarnation != c.GetIncarnation() || !to.Reachable() {
		return &clusterpb.RelayResult{Undelivered: true}, nil
	}
	body, err := proto.Marshal(c)
	if err != nil {
		return nil, err
	}
	answer, err := rt.cfg.Peers.Call(ctx, to, KindRelay, body)
	switch {
	case errors.Is(err, ErrNotCarriedOut):
		return &clusterpb.RelayResult{Undelivered: true}, nil
	case err != nil:
		return nil, err
	}
	res := &clusterpb.RelayResult{}
	return res, proto.Unmarshal(answer, res)
}

// AskRevoked asks other members whether an incarnation's lease is revoked.
func (rt *Router) AskRevoked(ctx context.Context, o ownership.Owner) bool {
	for _, m := range rt.relays("") {
		if m.Impairment == placement.NoStore {
			continue
		}
		var res clusterpb.RevokedResult
		if rt.Call(ctx, m, KindRevoked, &clusterpb.RevokedCall{Node: o.Node, Incarnation: o.Incarnation}, &res) == nil {
			return res.GetRevoked()
		}
	}
	return false
}

// ServeRevoked checks on behalf of another node whether a lease is revoked.
func (rt *Router) ServeRevoked(ctx context.Context, c *clusterpb.RevokedCall) (*clusterpb.RevokedResult, error) {
	revoked, err := ownership.IsRevoked(ctx, rt.cfg.Records.Records, ownership.Owner{Node: c.GetNode(), Incarnation: c.GetIncarnation()})
	return &clusterpb.RevokedResult{Revoked: revoked}, err
}
