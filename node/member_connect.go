package node

import (
	"context"
	"errors"
	"math/rand/v2"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/internal/network"
	"godwit/node/health/reach"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend/objstore"
)

// A node that cannot connect to a server asks other members to try. Package reach compares the results.

const (
	kindConnect = "connect"
	kindUsed    = "used"
)

// ProbingPeers implements [reach.Cluster]. The peers are in random order.
func (m *member) ProbingPeers() (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.topology == nil {
		return nil
	}
	others := m.topology.Others(m.node.cfg.Name)
	for _, i := range rand.Perm(len(others)) {
		if o := others[i]; o.State == placement.Alive && !o.Cordoned && (o.Impairment == "" || !m.topology.Sidelined(&o)) {
			names = append(names, o.Name)
		}
	}
	return names
}

// Divert implements [reach.Cluster].
func (m *member) Divert(work []actors.Stuck) { m.system.Load().Reroute(work) }

// SetNoRoute implements [reach.Cluster].
func (m *member) SetNoRoute(cause string) { m.system.Load().SetImpaired(placement.NoRoute, cause) }

// Connect implements [reach.Cluster].
func (m *member) Connect(ctx context.Context, to reach.Target) error {
	if !to.OwnStore {
		return m.node.scopes.of(to.Namespace).network.TryConnect(ctx, to.Target)
	}
	conn, err := objstore.Direct(m.node.cfg.Dialer())(ctx, to.Address)
	if err == nil {
		conn.Close()
	}
	return err
}

// ConnectFrom implements [reach.Cluster].
func (m *member) ConnectFrom(ctx context.Context, peer string, to reach.Target) error {
	return m.callProbingPeer(ctx, peer, kindConnect, encodeTarget(to), &emptypb.Empty{})
}

// UsedBy implements [reach.Cluster]. It returns nil if the peer does not respond.
func (m *member) UsedBy(ctx context.Context, peer string) (used []reach.Target) {
	var res clusterpb.UsedResult
	_ = m.callProbingPeer(ctx, peer, kindUsed, &emptypb.Empty{}, &res)
	for _, server := range res.GetServers() {
		used = append(used, decodeTarget(server))
	}
	return used
}

func (m *member) callProbingPeer(ctx context.Context, peer, kind string, req, res proto.Message) error {
	topology := m.gossip.Topology()
	if other := topology.Member(peer); other != nil {
		return m.exchange(ctx, *other, kind, req, res)
	}
	return errors.New("node left the cluster")
}

// onConnect makes a test connection for another member.
func (m *member) onConnect(ctx context.Context, body []byte) error {
	var call clusterpb.ConnectCall
	if err := proto.Unmarshal(body, &call); err != nil {
		return errors.New("malformed request")
	}
	return m.Connect(ctx, decodeTarget(&call))
}

// onUsed responds with the servers that this node uses.
func (m *member) onUsed() ([]byte, error) {
	var res clusterpb.UsedResult
	for _, to := range m.node.servers.Used() {
		res.Servers = append(res.Servers, encodeTarget(to))
	}
	return proto.Marshal(&res)
}

func encodeTarget(to reach.Target) *clusterpb.ConnectCall {
	return &clusterpb.ConnectCall{Namespace: to.Namespace, Scheme: to.Scheme, Address: to.Address, NoProxy: to.NoProxy, OwnStore: to.OwnStore}
}

func decodeTarget(call *clusterpb.ConnectCall) reach.Target {
	to := network.Target{Scheme: call.GetScheme(), Address: call.GetAddress(), NoProxy: call.GetNoProxy(), OwnStore: call.GetOwnStore()}
	return reach.Target{Namespace: call.GetNamespace(), Target: to}
}
