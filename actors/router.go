package actors

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/message"
	"godwit/actors/internal/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// router sends each request to the node that owns the request's shard, which may be this node.
// While a shard moves, it briefly has no node that responds for it. The router then retries, so
// that callers do not notice.
type router struct {
	cfg     Config
	actors  *actor.ActorSystem
	records *record.Store
	// slots is the actor that grants slots, registry the actor that runs the shards of this node.
	slots, registry *actor.PID
	// routes is nil until a topology is known.
	routes atomic.Pointer[routes]
	// owners has the owners of shards, nodes the leases of other nodes.
	owners *ownership.Directory
	nodes  *ownership.Nodes
	// explain responds to an explainRequest for a transfer of this node.
	explain func(ctx context.Context, id string) *message.Result
	// closed is set when the node begins to stop, and ended is closed when all actors have ended.
	closed atomic.Bool
	ended  chan struct{}
}

// The backoff doubles from minBackoff to maxBackoff.
const (
	minBackoff = 25 * time.Millisecond
	maxBackoff = 400 * time.Millisecond
)

// recordFallbackDelay is how long the router looks for a transfer's owner before it returns the
// stored record.
const recordFallbackDelay = time.Second

// routes is a topology with the proposed owner of each shard.
type routes struct {
	topology Topology
	proposed []string
	// alone is set if the node has no cluster. cordoned is set if the node starts no new work
	// although there is no other node.
	alone, cordoned bool
}

// SetTopology sets the members of the cluster. On a node with peers, it must be called before the
// first request and after each change.
func (s *System) SetTopology(t Topology) {
	self := t.Member(s.cfg.Node)
	s.setRoutes(&routes{
		topology: t, proposed: placement.Table(t.Members, record.Shards), cordoned: self != nil && t.Retains(self),
	})
}

// cordoned reports whether this node starts nothing new.
func (rt *router) cordoned() bool {
	r := rt.routes.Load()
	return r != nil && r.cordoned
}

// SetAlone sets a topology of only this node.
func (s *System) SetAlone() {
	t := alone(&s.cfg)
	s.setRoutes(&routes{topology: t, proposed: placement.Table(t.Members, record.Shards), alone: true})
}

func (s *System) setRoutes(r *routes) {
	before := s.routes.Swap(r)
	for _, pid := range s.topologyReceivers() {
		s.actors.Root.Send(pid, &r.topology)
	}
	if before != nil && before.cordoned && !r.cordoned {
		s.actors.Root.Send(s.registry, &message.LinksChanged{})
	}
	s.hub.SetNodes(r.topology.Others(s.cfg.Node))
}

// owner returns the member that has the shard of a transfer, or an error that wraps
// record.ErrNotHere.
func (rt *router) owner(id string) (Member, *errcode.Error) {
	r, shard := rt.routes.Load(), record.ShardOf(id)
	if r == nil {
		return Member{}, record.NotHere(id)
	}
	if rt.cfg.Peers == nil {
		return r.topology.Members[0], nil
	}
	owner := rt.owners.Owner(shard)
	if owner == ownership.Nobody {
		return freeFor(r, id)
	}
	// A member that is dead or unknown according to gossip may still respond.
	m := r.topology.Member(owner.Node)
	if m == nil || m.Incarnation != owner.Incarnation {
		m = rt.nodes.Member(owner)
	}
	if m == nil || m.Gone {
		return Member{}, record.NotHere(id)
	}
	return *m, nil
}

// freeFor returns the member that is about to acquire the shard of id, which has no owner at the
// moment.
func freeFor(r *routes, id string) (Member, *errcode.Error) {
	if m := r.topology.Member(r.proposed[record.ShardOf(id)]); m != nil {
		return *m, nil
	}
	e := record.NotHere(id)
	e.Message = "no node accepts transfers, because all are draining; uncordon a node"
	return Member{}, e
}

// Request sends a request to the owner of a transfer. Until RouteTimeout, it retries requests that
// were not executed or are safe to repeat.
func (rt *router) Request(ctx context.Context, msg message.ForTransfer) (*message.Result, error) {
	retryCtx, cancel := context.WithTimeout(ctx, rt.cfg.RouteTimeout)
	defer cancel()
	began, maybe := time.Now(), false
	for pause := minBackoff; ; pause = min(2*pause, maxBackoff) {
		res := rt.requestOnce(retryCtx, msg)
		switch {
		case res.Err == nil:
			return res, nil
		case maybe && deleted(msg, res.Err):
			return &message.Result{Snapshot: &record.Snapshot{}}, nil
		case rt.mayRetry(msg, res.Err) && time.Since(began) >= recordFallbackDelay && isRead(msg):
			return rt.fromStore(ctx, msg.TransferID(), res.Err)
		case ctx.Err() != nil || !rt.mayRetry(msg, res.Err) || retry.Sleep(retryCtx, pause/2+time.Duration(float64(pause)*rt.cfg.Random())) != nil:
			return nil, res.Err
		}
		maybe = maybe || !errors.Is(res.Err, record.ErrNotHere)
		rt.owners.Refresh()
	}
}

// deleted reports whether a deletion failed because the entity does not exist, which means that an
// earlier attempt deleted it.
func deleted(msg message.ForTransfer, err *errcode.Error) bool {
	switch msg := msg.(type) {
	case *message.Command:
		_, purge := msg.Event.(transfer.Purge)
		return purge && err.Code == errcode.NotFound
	case *message.EntityRequest:
		return msg.Op == message.OpDelete && (err.Code == errcode.CompletionNotFound || err.Code == errcode.GroupNotFound)
	}
	return false
}

// isRead reports whether a request changes nothing.
func isRead(msg message.ForTransfer) bool {
	switch msg.(type) {
	case *message.Get, *explainRequest:
		return true
	}
	return false
}

// fromStore returns a transfer as recorded, for use when no node responds for it.
func (rt *router) fromStore(ctx context.Context, id string, why *errcode.Error) (*message.Result, error) {
	rec, err := rt.records.Read(ctx, id)
	if err != nil {
		return nil, err
	}
	return &message.Result{Snapshot: rec.Snapshot(), Reasons: []string{why.Message}}, nil
}

// mayRetry reports whether a request may be repeated after an error. A command that may have been
// executed is not repeated if it has an ETag, which would no longer match, or if it appends
// headers, which would be duplicated.
func (rt *router) mayRetry(msg message.ForTransfer, err *errcode.Error) bool {
	if rt.cfg.Peers == nil || rt.closed.Load() {
		return false
	}
	if errors.Is(err, record.ErrNotHere) {
		return true
	}
	once := false
	if c, ok := msg.(*message.Command); ok {
		update, _ := c.Event.(transfer.Update)
		once = c.ETag != "" || len(update.AppendHeaders) > 0
	}
	return err.Code == errcode.ShuttingDown && !once
}

// requestOnce sends a request without retries.
func (rt *router) requestOnce(ctx context.Context, msg message.ForTransfer) *message.Result {
	to, err := rt.owner(msg.TransferID())
	if err != nil {
		return &message.Result{Err: err}
	}
	res := rt.requestAt(ctx, to, msg)
	if res.Holder == "" || res.Holder == to.Name {
		return res
	}
	// The other node has newer information about the owner.
	rt.owners.Refresh()
	if holder, err := rt.memberNamed(res.Holder); err == nil {
		return rt.requestAt(ctx, holder, msg)
	}
	return res
}

// requestAt sends a request to one node.
func (rt *router) requestAt(ctx context.Context, to Member, msg message.ForTransfer) *message.Result {
	if to.Name != rt.cfg.Node {
		return rt.remote(ctx, to, msg)
	}
	if e, ok := msg.(*explainRequest); ok {
		return rt.explain(ctx, e.id)
	}
	return rt.local(ctx, msg)
}

// local sends a request to this node's registry.
func (rt *router) local(ctx context.Context, msg message.ForTransfer) *message.Result {
	res, err := askFor[*message.Result](ctx, rt, rt.registry, msg)
	if err != nil {
		return &message.Result{Err: record.AsError(err)}
	}
	return res
}

// askFor is like ask, but expects a response of type R.
func askFor[R any](ctx context.Context, rt *router, to *actor.PID, msg any) (R, error) {
	return message.AnswerAs[R](rt.ask(ctx, to, msg))
}

// remote sends a request to another node.
func (rt *router) remote(ctx context.Context, to Member, msg message.ForTransfer) *message.Result {
	var res clusterpb.Result
	var err error
	if isRead(msg) {
		var cancel context.CancelFunc
		// Use a short timeout, because a read can fall back to the transfer's stored record.
		ctx, cancel = context.WithTimeout(ctx, recordFallbackDelay)
		defer cancel()
	}
	switch msg := msg.(type) {
	case *message.Create:
		call, kind := &clusterpb.CreateCall{Replace: msg.Replace}, kindCreate
		if spec := &msg.State.Spec; spec.HasAccount() || spec.RateSchedule != "" || spec.TotalRate != "" || spec.IgnoreSize {
			kind = kindCreateWithAccount
		}
		if call.Transfer, err = record.EncodeNew(&msg.State, rt.cfg.Sealer); err == nil {
			err = rt.call(ctx, to, kind, call, &res)
		}
	case *message.Command:
		var call *clusterpb.CommandCall
		if call, err = record.EncodeCommand(msg.ID, msg.ETag, msg.Event, rt.cfg.Sealer); err == nil {
			err = rt.call(ctx, to, kindCommand, call, &res)
		}
	case *message.Get:
		err = rt.call(ctx, to, kindGet, &clusterpb.GetCall{Id: msg.ID, Attached: msg.Attached}, &res)
	case *explainRequest:
		err = rt.call(ctx, to, kindExplain, &clusterpb.ExplainCall{Id: msg.id}, &res)
	case *message.TurnRequest:
		err = rt.call(ctx, to, kindTurn, &clusterpb.TurnCall{Id: msg.ID, Group: msg.Group, Granted: msg.Granted}, &res)
	case *message.EntityRequest:
		var res clusterpb.EntityResult
		call := &clusterpb.EntityCall{Kind: string(msg.At.Kind), Id: msg.At.ID, Op: msg.Op, Body: msg.Body}
		if err = rt.call(ctx, to, kindEntity, call, &res); err == nil {
			return entityResult(&res)
		}
	default:
		err = fmt.Errorf("%T is not a request between nodes", msg)
	}
	if err != nil {
		return &message.Result{Err: peerError(msg.TransferID(), to.Name, err)}
	}
	return resultFrom(&res, rt.cfg.Sealer)
}

// call makes one call with CallTimeout, so that there is time to ask another node afterwards.
func (rt *router) call(ctx context.Context, to Member, kind string, req, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, rt.cfg.CallTimeout)
	defer cancel()
	return callPeer(ctx, rt.cfg.Peers, to, kind, req, res)
}

// peerError converts the error of a call.
func peerError(id, node string, err error) *errcode.Error {
	e := &errcode.Error{Code: errcode.ShuttingDown, Op: "reach transfer", Subject: id, Err: errors.Join(record.ErrOutcomeUnknown, err)}
	if errors.Is(err, ErrNotCarriedOut) {
		e.Err = errors.Join(record.ErrNotHere, err)
		e.Message = "its node " + node + " does not respond; try again in a moment"
		return e
	}
	e.Message = "its node " + node + " did not respond; the outcome of the request is unknown, so check the current state"
	return e
}

// Get returns a transfer as it is now.
func (rt *router) Get(ctx context.Context, id string) (*record.Snapshot, error) {
	return rt.get(ctx, &message.Get{ID: id})
}

func (rt *router) get(ctx context.Context, msg *message.Get) (*record.Snapshot, error) {
	res, err := rt.Request(ctx, msg)
	if err != nil {
		return nil, err
	}
	return res.Snapshot, nil
}
