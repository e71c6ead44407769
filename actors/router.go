package actors

import (
	"context"
	"errors"
	"fmt"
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

// Requests for a transfer go to the node that has its shard. While a transfer moves, no node
// answers for it for a moment: the router retries, so that callers do not notice.

// The backoff doubles from minBackoff to maxBackoff.
const (
	minBackoff = 25 * time.Millisecond
	maxBackoff = 400 * time.Millisecond
)

// recordFallbackDelay is how long a transfer is searched before its record is shown.
const recordFallbackDelay = time.Second

// routes is a topology with the proposed owner of each shard.
type routes struct {
	topology Topology
	proposed []string
	// alone: the node has no cluster. cordoned: it starts nothing new, although there is no other
	// node.
	alone, cordoned bool
}

// SetTopology sets the members of the cluster. A node with peers must get it before the first
// request, and after each change.
func (s *System) SetTopology(t Topology) {
	self := t.Member(s.cfg.Node)
	s.setRoutes(&routes{
		topology: t, proposed: placement.Table(t.Members, record.Shards), cordoned: self != nil && t.Retains(self),
	})
}

// cordoned reports whether this node starts nothing new.
func (s *System) cordoned() bool {
	r := s.routes.Load()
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
	s.cfg.OnRecordChanged("") // others may be responsible now
}

// owner returns the member that has the shard of a transfer, or an error that wraps
// record.ErrNotHere.
func (s *System) owner(id string) (Member, *errcode.Error) {
	r, shard := s.routes.Load(), record.ShardOf(id)
	if r == nil {
		return Member{}, record.NotHere(id)
	}
	if s.cfg.Peers == nil {
		return r.topology.Members[0], nil
	}
	owner := s.owners.Owner(shard)
	if owner == ownership.Nobody {
		return freeFor(r, id)
	}
	// A member that is dead or unknown according to gossip may still answer.
	m := r.topology.Member(owner.Node)
	if m == nil || m.Incarnation != owner.Incarnation {
		m = s.nodes.Member(owner)
	}
	if m == nil || m.Gone {
		return Member{}, record.NotHere(id)
	}
	return *m, nil
}

// freeFor returns the member that is about to acquire a free shard.
func freeFor(r *routes, id string) (Member, *errcode.Error) {
	if m := r.topology.Member(r.proposed[record.ShardOf(id)]); m != nil {
		return *m, nil
	}
	e := record.NotHere(id)
	e.Message = "no node may be given transfers at the moment: all are draining"
	return Member{}, e
}

// Request sends a request to the owner of a transfer. It retries requests that were not carried
// out, and those that may be repeated, until RouteTimeout.
func (s *System) Request(ctx context.Context, msg message.ForTransfer) (*message.Result, error) {
	retryCtx, cancel := context.WithTimeout(ctx, s.cfg.RouteTimeout)
	defer cancel()
	began, maybe := time.Now(), false
	for pause := minBackoff; ; pause = min(2*pause, maxBackoff) {
		res := s.requestOnce(retryCtx, msg)
		switch {
		case res.Err == nil:
			return res, nil
		case maybe && deleted(msg, res.Err):
			return &message.Result{Snapshot: &record.Snapshot{}}, nil
		case s.mayRetry(msg, res.Err) && time.Since(began) >= recordFallbackDelay && isRead(msg):
			return s.fromStore(ctx, msg.TransferID(), res.Err)
		case ctx.Err() != nil || !s.mayRetry(msg, res.Err) || retry.Sleep(retryCtx, pause/2+time.Duration(float64(pause)*s.cfg.Random())) != nil:
			return nil, res.Err
		}
		maybe = maybe || !errors.Is(res.Err, record.ErrNotHere)
		s.owners.Refresh()
	}
}

// deleted reports whether a deletion fails because the entity does not exist: then an earlier
// attempt has deleted it.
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

// fromStore returns a transfer as recorded, if no node answers for it.
func (s *System) fromStore(ctx context.Context, id string, why *errcode.Error) (*message.Result, error) {
	rec, err := s.records.Read(ctx, id)
	if err != nil {
		return nil, err
	}
	return &message.Result{Snapshot: rec.Snapshot(), Reasons: []string{why.Message}}, nil
}

// mayRetry reports whether a request may be repeated after an error. If a command may have been
// carried out, it is not repeated with an ETag, which would not match any more, or if it appends
// headers, which would be there twice.
func (s *System) mayRetry(msg message.ForTransfer, err *errcode.Error) bool {
	if s.cfg.Peers == nil || s.closed.Load() {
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
func (s *System) requestOnce(ctx context.Context, msg message.ForTransfer) *message.Result {
	to, err := s.owner(msg.TransferID())
	if err != nil {
		return &message.Result{Err: err}
	}
	res := s.requestAt(ctx, to, msg)
	if res.Holder == "" || res.Holder == to.Name {
		return res
	}
	// The other node has newer information about the owner.
	s.owners.Refresh()
	if holder, err := s.memberNamed(res.Holder); err == nil {
		return s.requestAt(ctx, holder, msg)
	}
	return res
}

// requestAt sends a request to one node.
func (s *System) requestAt(ctx context.Context, to Member, msg message.ForTransfer) *message.Result {
	if to.Name != s.cfg.Node {
		return s.remote(ctx, to, msg)
	}
	if e, ok := msg.(*explainRequest); ok {
		return s.explainHere(ctx, e.id)
	}
	return s.local(ctx, msg)
}

// local sends a request to this node's registry.
func (s *System) local(ctx context.Context, msg message.ForTransfer) *message.Result {
	res, err := askFor[*message.Result](ctx, s, s.registry, msg)
	if err != nil {
		return &message.Result{Err: record.AsError(err)}
	}
	return res
}

// askFor is ask for an answer of one type.
func askFor[R any](ctx context.Context, s *System, to *actor.PID, msg any) (R, error) {
	return message.AnswerAs[R](s.ask(ctx, to, msg))
}

// remote sends a request to another node.
func (s *System) remote(ctx context.Context, to Member, msg message.ForTransfer) *message.Result {
	var res clusterpb.Result
	var err error
	if isRead(msg) {
		var cancel context.CancelFunc
		// Its record can be read instead.
		ctx, cancel = context.WithTimeout(ctx, recordFallbackDelay)
		defer cancel()
	}
	switch msg := msg.(type) {
	case *message.Create:
		call, kind := &clusterpb.CreateCall{Replace: msg.Replace}, kindCreate
		if msg.State.Spec.HasAccount() {
			kind = kindCreateWithAccount
		}
		if call.Transfer, err = record.EncodeNew(&msg.State, s.cfg.Sealer); err == nil {
			err = s.call(ctx, to, kind, call, &res)
		}
	case *message.Command:
		var call *clusterpb.CommandCall
		if call, err = record.EncodeCommand(msg.ID, msg.ETag, msg.Event, s.cfg.Sealer); err == nil {
			err = s.call(ctx, to, kindCommand, call, &res)
		}
	case *message.Get:
		err = s.call(ctx, to, kindGet, &clusterpb.GetCall{Id: msg.ID, Attached: msg.Attached}, &res)
	case *explainRequest:
		err = s.call(ctx, to, kindExplain, &clusterpb.ExplainCall{Id: msg.id}, &res)
	case *message.TurnRequest:
		err = s.call(ctx, to, kindTurn, &clusterpb.TurnCall{Id: msg.ID, Group: msg.Group, Granted: msg.Granted}, &res)
	case *message.EntityRequest:
		var res clusterpb.EntityResult
		call := &clusterpb.EntityCall{Kind: string(msg.At.Kind), Id: msg.At.ID, Op: msg.Op, Body: msg.Body}
		if err = s.call(ctx, to, kindEntity, call, &res); err == nil {
			return entityResult(&res)
		}
	default:
		err = fmt.Errorf("%T is no request between nodes", msg)
	}
	if err != nil {
		return &message.Result{Err: peerError(msg.TransferID(), to.Name, err)}
	}
	return resultFrom(&res, s.cfg.Sealer)
}

// call makes one call with CallTimeout, so that there is time to ask another node afterwards.
func (s *System) call(ctx context.Context, to Member, kind string, req, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.CallTimeout)
	defer cancel()
	return callPeer(ctx, s.cfg.Peers, to, kind, req, res)
}

// peerError converts the error of a call.
func peerError(id, node string, err error) *errcode.Error {
	e := &errcode.Error{Code: errcode.ShuttingDown, Op: "reach transfer", Subject: id, Err: errors.Join(record.ErrOutcomeUnknown, err)}
	if errors.Is(err, ErrNotCarriedOut) {
		e.Err = errors.Join(record.ErrNotHere, err)
		e.Message = "its node " + node + " does not answer; try again in a moment"
		return e
	}
	e.Message = "its node " + node + " gave no answer; whether the request was carried out is not known, read it again"
	return e
}
