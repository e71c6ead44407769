package actors

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/ownership"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// nodeAdmin reports the status of nodes and changes their roles.
type nodeAdmin struct {
	*router
	// holder is the actor that renews the lease of this node.
	holder     *actor.PID
	throughput *throughputMeter
}

// Requests about nodes.

// drainPoll is the interval for checking a draining node.
const drainPoll = 200 * time.Millisecond

// roleWait is how long Cordon waits for the topology to show the new role.
const roleWait = 2 * time.Second

// Alive returns once the actors of this node respond, whether or not the node can reach the state
// store and other nodes.
func (na *nodeAdmin) Alive(ctx context.Context) error {
	_, err := na.statusHere(ctx, "")
	return err
}

// Nodes returns all members with their transfer counts. The counts are missing for a member that
// does not respond.
func (na *nodeAdmin) Nodes(ctx context.Context) ([]NodeStatus, error) {
	r := na.routes.Load()
	if r == nil {
		return nil, record.NotHere("")
	}
	out := make([]NodeStatus, len(r.topology.Members))
	var group errgroup.Group
	for i, m := range r.topology.Members {
		out[i].Member = m
		if m.Serves() {
			group.Go(panics.Func(ctx, func() error {
				na.fillStatus(ctx, &out[i])
				return nil
			}))
		}
	}
	_ = group.Wait()
	return out, ctx.Err()
}

func (na *nodeAdmin) fillStatus(ctx context.Context, n *NodeStatus) {
	if na.cfg.Gossip != nil {
		if load, ok := na.cfg.Gossip.Loads()[n.Name]; ok {
			n.Load = &load
		}
	}
	if st, err := na.statusOf(ctx, n.Member, ""); err == nil {
		n.Shards = int(st.GetShards())
		n.Running, n.Queued = int(st.GetTransfers()[string(transfer.PhaseRunning)]), int(st.GetTransfers()[string(transfer.PhaseQueued)])
	}
}

// Cordon moves all work from a node to other nodes and assigns it no new work. If cordoned is
// false, Cordon ends a cordon or a drain.
func (na *nodeAdmin) Cordon(ctx context.Context, name string, cordoned bool) (NodeStatus, error) {
	if err := na.assign(ctx, name, ownership.Role{Cordoned: cordoned}); err != nil {
		return NodeStatus{}, err
	}
	// The new role arrives by gossip. A node that is stopping stays draining, so the wait is bounded.
	for range roleWait / drainPoll {
		m, err := na.memberNamed(name)
		if err != nil || m.Cordoned == cordoned && !m.Draining && m.State != MemberDraining || retry.Sleep(ctx, drainPoll) != nil {
			break
		}
	}
	return na.node(ctx, name)
}

// Drain moves everything from a node to others, and returns when that is done. If ctx ends before,
// the drain continues.
func (na *nodeAdmin) Drain(ctx context.Context, name string) (NodeStatus, error) {
	if err := na.assign(ctx, name, ownership.Role{Draining: true}); err != nil {
		return NodeStatus{}, err
	}
	for {
		n, err := na.node(ctx, name)
		if err != nil {
			return n, err
		}
		if n.State == MemberDraining && n.Shards == 0 || !n.Serves() {
			return n, nil
		}
		if err := retry.Sleep(ctx, drainPoll); err != nil {
			return n, &errcode.Error{
				Code: errcode.ShuttingDown, Op: "drain", Subject: name, Err: err,
				Message: "the node is still draining; repeat the request",
			}
		}
	}
}

func (na *nodeAdmin) node(ctx context.Context, name string) (NodeStatus, error) {
	m, err := na.memberNamed(name)
	if err != nil {
		return NodeStatus{}, err
	}
	n := NodeStatus{Member: m}
	if m.Serves() {
		na.fillStatus(ctx, &n)
	}
	return n, nil
}

func (rt *router) memberNamed(name string) (Member, error) {
	if r := rt.routes.Load(); r != nil {
		if m := r.topology.Member(name); m != nil {
			return *m, nil
		}
	}
	return Member{}, &errcode.Error{Code: errcode.NodeNotFound, Op: "find node", Subject: name, Field: "name", Message: "there is no node named " + name}
}

// assign sets the role of a node.
func (na *nodeAdmin) assign(ctx context.Context, name string, role ownership.Role) error {
	m, err := na.memberNamed(name)
	switch {
	case err != nil:
		return err
	case na.routes.Load().alone:
		return &errcode.Error{
			Code: errcode.State, Op: "change node", Subject: name,
			Message: "this is the only node, so no other node can take its work",
		}
	case m.Name == na.cfg.Node:
		return na.setRole(ctx, role)
	case !m.Serves():
		return nodeUnreachable(name, nil)
	}
	call := &clusterpb.RoleCall{Draining: role.Draining, Cordoned: role.Cordoned}
	if err := na.call(ctx, m, kindRole, call, &clusterpb.RoleResult{}); err != nil {
		return nodeUnreachable(name, err)
	}
	return nil
}

func nodeUnreachable(name string, err error) *errcode.Error {
	return &errcode.Error{
		Code: errcode.NodeUnreachable, Op: "reach node", Subject: name, Field: "name", Err: err,
		Message: "node " + name + " does not respond",
	}
}

// setRole sets the role of this node, which is announced to others and kept in the lease.
func (na *nodeAdmin) setRole(ctx context.Context, role ownership.Role) error {
	_, err := na.ask(ctx, na.holder, &ownership.SetRole{Role: role})
	return err
}
