package router

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// mesh is a cluster of the nodes a to d.
type mesh struct {
	// faults has the errors of calls, by the names of the caller and the callee.
	faults map[string]error
	// executed has the sender of each request that was executed.
	executed string
}

// meshNode is the Peers of one node of a mesh.
type meshNode struct {
	*mesh
	name string
}

func (m *mesh) router(name string) *Router {
	rt := New(Config{Node: name, Peers: meshNode{m, name}, Random: func() float64 { return 0 }})
	var t placement.Topology
	for _, name := range []string{"a", "b", "c", "d"} {
		t.Members = append(t.Members, placement.Member{Name: name, State: placement.Alive})
	}
	rt.SetTopology(t, false)
	return rt
}

func (m *mesh) execute(_ context.Context, from, _ string, _ []byte) ([]byte, error) {
	m.executed += from
	return nil, nil
}

func (n meshNode) Call(ctx context.Context, to placement.Member, kind string, body []byte) ([]byte, error) {
	fault := n.faults[n.name+to.Name]
	if errors.Is(fault, ErrNotCarriedOut) {
		return nil, fault
	}
	if kind != KindRelay {
		n.execute(ctx, n.name, kind, body)
		return nil, fault
	}
	var call clusterpb.RelayCall
	if err := proto.Unmarshal(body, &call); err != nil {
		return nil, err
	}
	res, err := n.router(to.Name).ServeRelay(ctx, &call, n.execute)
	if err := errors.Join(err, fault); err != nil {
		return nil, err
	}
	return proto.Marshal(res)
}

func TestRelayedRequestIsExecutedAtMostOnce(t *testing.T) {
	cut := ErrNotCarriedOut
	for _, tc := range []struct {
		name     string
		faults   map[string]error
		executed string
		want     error
	}{
		{"the direct response is lost", map[string]error{"ad": lost.err}, "a", lost.err},
		{"a relay is not reached", map[string]error{"ad": cut, "ab": cut}, "a", nil},
		{"a relay does not reach the receiver", map[string]error{"ad": cut, "bd": cut}, "a", nil},
		{"the response to the relay is lost", map[string]error{"ad": cut, "bd": lost.err}, "a", lost.err},
		{"the response of the relay is lost", map[string]error{"ad": cut, "ab": lost.err}, "a", lost.err},
		{"nobody reaches the receiver", map[string]error{"ad": cut, "bd": cut, "cd": cut}, "", cut},
	} {
		m := &mesh{faults: tc.faults}
		rt := m.router("a")
		err := rt.HintOwners(t.Context(), *rt.Topology().Member("d"))
		if !errors.Is(err, tc.want) || m.executed != tc.executed {
			t.Errorf("%s: executed for %q: %v", tc.name, m.executed, err)
		}
	}
}
