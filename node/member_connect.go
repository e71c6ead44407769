package node

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	"godwit/internal/network"
	"godwit/node/reach"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend/objstore"
)

// A node that cannot connect to a server asks other members to try. Package reach compares the results.

const kindConnect = "connect"

// Witnesses implements [reach.Cluster]. Members that lack a route themselves come last. Without them, the
// last node without an impairment would keep all work, including the work that only they can do.
func (m *member) Witnesses() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.topology == nil {
		return nil
	}
	others := m.topology.Others(m.node.cfg.Name)
	var healthy, limited []string
	for _, i := range rand.Perm(len(others)) {
		switch other := others[i]; {
		case other.State != placement.Alive || other.Cordoned:
		case other.Impairment == "" || other.Impairment == placement.NoRootAnywhere:
			healthy = append(healthy, other.Name)
		case other.Impairment == placement.NoRoute:
			limited = append(limited, other.Name)
		}
	}
	return slices.Concat(healthy, limited)
}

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
func (m *member) ConnectFrom(ctx context.Context, witness string, to reach.Target) error {
	topology := m.gossip.Topology()
	other := topology.Member(witness)
	if other == nil {
		return errors.New("the node has left")
	}
	body, err := proto.Marshal(&clusterpb.ConnectCall{
		Namespace: to.Namespace,
		Scheme:    to.Scheme,
		Address:   to.Address,
		NoProxy:   to.NoProxy,
		OwnStore:  to.OwnStore,
	})
	if err == nil {
		_, err = m.Call(ctx, *other, kindConnect, body)
	}
	return err
}

// onConnect makes a test connection for another member.
func (m *member) onConnect(ctx context.Context, body []byte) error {
	var call clusterpb.ConnectCall
	if err := proto.Unmarshal(body, &call); err != nil {
		return errors.New("the request is not readable")
	}
	to := network.Target{Scheme: call.GetScheme(), Address: call.GetAddress(), NoProxy: call.GetNoProxy(), OwnStore: call.GetOwnStore()}
	return m.Connect(ctx, reach.Target{Namespace: call.GetNamespace(), Target: to})
}
