// Package admin implements cluster administration: reporting node status, and draining, cordoning and removing nodes.
package admin

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Nodes performs administrative operations on cluster nodes. It is safe for concurrent use. Its errors are
// *errcode.Error.
type Nodes struct {
	// Self is the name of this node, and Lease is the actor that renews its lease.
	Self   string
	Lease  message.Asker
	Owners *ownership.Directory
	Router *router.Router
	Lister *lists.Lister
	// Gossip provides the nodes' loads. It may be nil.
	Gossip admission.Gossip
	// Records is the store that holds the leases.
	Records storage.RecordStore
}

// NodeStatus describes a cluster member and its workload.
type NodeStatus struct {
	placement.Member
	// Shards is the number of shards that the node owns; Running and Queued count its transfers.
	Shards, Running, Queued int
	// WarningDetails maps the node's warning names to descriptions. It is empty if the node does not respond.
	WarningDetails map[string]string
	// Finishing describes the jobs that must finish before the node's shards can move. It may name records in any
	// namespace.
	Finishing []string
	// Load is the node's last reported load, or nil.
	Load *placement.Load
	// Rate is in bytes per second, or nil if the node does not respond. History holds past rates.
	Rate    *int64
	History lists.RateHistory
	// Since is when this node saw the member enter its current state.
	Since time.Time
	// Former is set for a dead node that is known only from its lease.
	Former bool
}

// drainPoll is the interval at which a draining node is polled.
const drainPoll = 200 * time.Millisecond

// roleWait is how long Cordon waits for the topology to show the new role.
const roleWait = 2 * time.Second

// storeWait is how long a node may take to store its new role.
const storeWait = 5 * time.Second

// List returns all members with their transfer counts. The counts are missing for a member that
// does not respond.
func (a *Nodes) List(ctx context.Context) ([]NodeStatus, error) {
	topology := a.Router.Topology()
	if topology == nil {
		return nil, record.NotHere("")
	}
	out := make([]NodeStatus, len(topology.Members))
	var group errgroup.Group
	for i, m := range topology.Members {
		out[i] = NodeStatus{Member: m, History: a.Lister.NodeRates(m.Name), Since: a.Router.StateSince(m.Name)}
		if m.Serves() {
			group.Go(panics.Func(ctx, func() error {
				a.fillStatus(ctx, &out[i])
				return nil
			}))
		}
	}
	_ = group.Wait()
	return out, ctx.Err()
}

func (a *Nodes) fillStatus(ctx context.Context, n *NodeStatus) {
	if a.Gossip != nil {
		if load, ok := a.Gossip.Loads()[n.Name]; ok {
			n.Load = &load
		}
	}
	if st, err := a.Lister.Status(ctx, n.Member, ""); err == nil {
		n.Shards = int(st.GetShards())
		n.Running = int(st.GetTransfers()[string(transfer.PhaseRunning)])
		n.Queued = int(st.GetTransfers()[string(transfer.PhaseQueued)])
		n.WarningDetails = st.GetWarnings()
		n.Finishing = slices.Sorted(slices.Values(st.GetFinishing()))
		n.Rate = new(int64)
		for _, rate := range st.GetRates() {
			*n.Rate += rate
		}
		return
	}
	// The node did not respond, so count its shards from the ownership table instead.
	for _, row := range a.Owners.Table() {
		if row.Owner.Node == n.Name {
			n.Shards++
		}
	}
}

// Cordon moves all jobs off a node and stops assigning new ones to it. If cordoned is false, it lifts a cordon or
// cancels a drain.
func (a *Nodes) Cordon(ctx context.Context, name string, cordoned bool) (NodeStatus, error) {
	if err := a.assign(ctx, name, ownership.Role{Cordoned: cordoned}); err != nil {
		return NodeStatus{}, err
	}
	// Wait for the new role to arrive by gossip. The wait is bounded because a node that is shutting down never leaves
	// the draining state.
	for range roleWait / drainPoll {
		m, err := a.Router.Member(name)
		shown := m.Cordoned == cordoned && !m.Draining && m.State != placement.Draining
		if err != nil || shown || retry.Sleep(ctx, drainPoll) != nil {
			break
		}
	}
	return a.node(ctx, name)
}

// Drain moves all jobs off a node and waits until the drain finishes or is canceled. If ctx is done first, the drain
// continues in the background.
func (a *Nodes) Drain(ctx context.Context, name string) (NodeStatus, error) {
	if err := a.assign(ctx, name, ownership.Role{Draining: true}); err != nil {
		return NodeStatus{}, err
	}
	for begun := false; ; { // the role arrives by gossip
		n, err := a.node(ctx, name)
		if err != nil {
			return n, err
		}
		drained := n.State == placement.Draining && n.Shards == 0
		if drained || !n.Serves() {
			return n, nil
		}
		draining := n.Draining || n.State == placement.Draining
		if begun && !draining {
			return n, errcode.Errorf(errcode.State, "drain of %s was canceled before it finished", name)
		}
		begun = draining
		if err := retry.Sleep(ctx, drainPoll); err != nil {
			return n, &errcode.Error{
				Code:    errcode.ShuttingDown,
				Op:      "drain",
				Subject: name,
				Err:     err,
				Message: "node is still draining; retry the request",
			}
		}
	}
}

func (a *Nodes) node(ctx context.Context, name string) (NodeStatus, error) {
	m, err := a.Router.Member(name)
	if err != nil {
		return NodeStatus{}, err
	}
	n := NodeStatus{Member: m}
	if m.Serves() {
		a.fillStatus(ctx, &n)
	}
	return n, nil
}

func (a *Nodes) assign(ctx context.Context, name string, role ownership.Role) error {
	m, err := a.Router.Member(name)
	switch {
	case err != nil:
		return err
	case a.Router.Alone():
		return &errcode.Error{
			Code:    errcode.State,
			Op:      "change node",
			Subject: name,
			Message: "no other node is available to take over its jobs",
		}
	case m.Name == a.Self:
		return a.setRole(ctx, role)
	case !m.Serves():
		return nodeUnreachable(name, nil)
	}
	call := &clusterpb.RoleCall{Draining: role.Draining, Cordoned: role.Cordoned}
	if err := a.Router.Call(ctx, m, router.KindRole, call, &clusterpb.RoleResult{}); err != nil {
		e := nodeUnreachable(name, err)
		e.Message += " or cannot reach the state store"
		return e
	}
	return nil
}

func nodeUnreachable(name string, err error) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.NodeUnreachable,
		Op:      "reach node",
		Subject: name,
		Field:   "name",
		Err:     err,
		Message: "node " + name + " is not responding",
	}
}

// setRole sets this node's role, which is announced to other nodes and stored in the lease.
func (a *Nodes) setRole(ctx context.Context, role ownership.Role) error {
	storing, cancel := context.WithTimeout(ctx, storeWait)
	defer cancel()
	_, err := a.Lease.Ask(storing, &ownership.SetRole{Role: role})
	timedOut := storing.Err() != nil && ctx.Err() == nil
	if err != nil && timedOut {
		return &errcode.Error{
			Code:    errcode.StoreUnavailable,
			Op:      "change node",
			Subject: a.Self,
			Message: "failed to save the change, so it will be lost if the node restarts; retry the request",
		}
	}
	return err
}

// ServeRole handles another node's request to set this node's role.
func (a *Nodes) ServeRole(ctx context.Context, c *clusterpb.RoleCall) (*clusterpb.RoleResult, error) {
	return &clusterpb.RoleResult{}, a.setRole(ctx, ownership.Role{Draining: c.GetDraining(), Cordoned: c.GetCordoned()})
}
