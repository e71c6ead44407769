package intake

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/router"
	"godwit/cluster/placement"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/outgoing"
	"godwit/transfer/syncid"
	"godwit/transfer/warm"
)

// A transfer is canceled when a newer one needs its destination, provided that [transfer.State.DisplacementBy] allows
// it. This includes a stream that would otherwise wait forever for its content because its client was killed or was
// rejected by a proxy.

// displaceDelay gives a new stream's client time to start its request, and an interrupted request time to finish.
const displaceDelay = time.Second

// displacePoll is the interval between attempts to cancel a stalled upload.
const displacePoll = 100 * time.Millisecond

// maxDisplaced limits how many transfers one request cancels. Each cluster node may have its own transfer for the same
// destination.
const maxDisplaced = 8

// freeDestination tries to free the busy destination of the new transfer t. It returns the ID of a transfer that it
// canceled, or "", and whether retrying the creation may succeed. requested is true if t comes from a client rather
// than from a task, sync or warm set.
func (in *Intake) freeDestination(ctx context.Context, t *transfer.State, requested bool) (displaced string, again bool) {
	// Probe the URL first, because it may be a tus endpoint, which accepts many files. Otherwise an upload of one file
	// would reject or cancel the upload of another. See TestUploadsShareAnEndpoint in node/systemtest.
	if t.Spec.Outgoing.Protocol == outgoing.ProtocolAuto && !t.Spec.Destination.Scheme().ServesFiles() {
		session, err := in.Inspector.Probe(ctx, &t.Spec)
		if err != nil && !in.isKnownAsFile(ctx, t) {
			return "", false
		}
		if err == nil && !session.Protocol.AppendsName() {
			t.Session = session
			return "", true
		}
	}
	q := sameDestination(t)
	q.Statuses = []string{transfer.PhaseIdle.Status(), transfer.PhaseQueued.Status(), transfer.PhaseRunning.Status(), transfer.PhasePaused.Status()}
	q.Limit = maxDisplaced
	page, err := in.Lister.List(ctx, q)
	if err != nil {
		return "", false
	}
	if len(page.Transfers) == 0 && requested {
		return in.freeAtOtherEndpoint(ctx, q, t), true
	}
	for _, conflicting := range page.Transfers {
		if conflicting.State.AwaitsContent() && retry.Sleep(ctx, displaceDelay) != nil {
			return "", false
		}
		if id := conflicting.State.Spec.ID; in.displace(ctx, id, t, requested) {
			displaced = id
		}
	}
	return displaced, true // the conflicting transfer may also have finished by now
}

// freeAtOtherEndpoint cancels a transfer that matches q but writes to another endpoint, if it yields to later. Such a
// transfer keeps the destination busy, because an endpoint from the environment is not part of the destination key. It
// returns the ID of the canceled transfer, or "".
func (in *Intake) freeAtOtherEndpoint(ctx context.Context, q index.Query, later *transfer.State) string {
	q.Destinations = []string{q.Destination} // unlike Destination, this matches every endpoint
	q.Destination = ""
	earlier, _ := in.first(ctx, q, func(s *transfer.State) bool { return s.YieldsEntirely(later) })
	if earlier == nil || !in.displace(ctx, earlier.State.Spec.ID, later, true) {
		return ""
	}
	return earlier.State.Spec.ID
}

// freeID cancels and deletes the transfer that has the same ID as later, if it yields to later, and reports whether it
// did. A member of a completion group keeps its ID, because the group refers to it.
func (in *Intake) freeID(ctx context.Context, later *transfer.State) bool {
	id := later.Spec.ID
	view, err := in.Router.Get(ctx, id)
	if err != nil || view.State.Spec.CompletionGroup != "" || !view.State.YieldsEntirely(later) {
		return false
	}
	if !in.displace(ctx, id, later, true) {
		return false
	}
	_, err = in.Router.Command(ctx, id, transfer.Purge{}, "")
	return err == nil
}

// isKnownAsFile reports whether an earlier upload has shown that t's destination URL names a single file, rather than
// an endpoint that accepts many files.
func (in *Intake) isKnownAsFile(ctx context.Context, t *transfer.State) bool {
	q := sameDestination(t)
	q.Descending = true
	earlier, _ := in.first(ctx, q, func(s *transfer.State) bool { return s.Session.Protocol.AppendsName() })
	return earlier != nil
}

// sameDestination returns an unlimited query for the transfers with the same namespace and destination as t.
func sameDestination(t *transfer.State) index.Query {
	return index.Query{Namespace: namespace.Of(t.Spec.ID), Direction: t.Spec.Direction, Destination: index.DestinationKey(t)}
}

// displace cancels the transfer with the given ID if the newer transfer is allowed to take over its destination, and
// reports whether it did. It keeps retrying while a stalled upload rejects the cancellation because it is still waiting
// for a response.
func (in *Intake) displace(ctx context.Context, id string, later *transfer.State, requested bool) bool {
	deadline := time.Now().Add(message.DisplaceGrace + displaceDelay)
	for {
		displaced, err := in.tryDisplace(ctx, id, later, requested)
		if !errcode.Has(err, errcode.State) || time.Now().After(deadline) || retry.Sleep(ctx, displacePoll) != nil {
			return displaced // on failure, the caller reports the destination as busy
		}
	}
}

// tryDisplace makes a single attempt on behalf of [Intake.displace].
func (in *Intake) tryDisplace(ctx context.Context, id string, later *transfer.State, requested bool) (bool, error) {
	view, err := in.Router.Get(ctx, id)
	if err != nil {
		return false, err
	}
	earlier := &view.State
	standalone := requested && isStandalone(earlier)
	cancel := transfer.Cancel{By: later.Spec.CreatedBy, ByUser: later.Spec.CreatedByUser}
	// Without the ETag, the command would also cancel a transfer that was just resumed or just received its content.
	etag := view.ETag
	ofSibling := in.Siblings != nil && view.Node != in.Node
	switch why := earlier.DisplacementBy(later, standalone); {
	case earlier.AwaitsContent() && !ofSibling && !in.mayBeReceiving(ctx, id):
		cancel.Reason = "it had received no content"
	case why == transfer.DisplacedPaused:
		cancel.Reason = "it was paused"
	case why == transfer.DisplacedStalled:
		cancel.Reason = "it was making no progress"
		// The ETag is no use here, because it changes with every attempt and on recovery from a crash. Have the
		// transfer itself check that it is still stalled instead.
		cancel.IfStalled = true
		etag = ""
	default:
		return false, nil
	}
	cancel.Reason += " when transfer " + namespace.Plain(later.Spec.ID) + " needed its destination"
	view, err = in.Router.Command(ctx, id, cancel, etag)
	return err == nil && view.State.Phase.Terminal(), err
}

// isStandalone reports whether a transfer belongs to no sync or warm set.
func isStandalone(s *transfer.State) bool {
	_, ofSync := syncid.SyncOf(s.Spec.ID)
	return !ofSync && !warm.IsRunID(s.Spec.CompletionGroup)
}

// mayDisplace reports whether a transfer that a client requests would cancel an earlier one with its destination.
func mayDisplace(earlier, later *transfer.State) bool {
	return earlier.DisplacementBy(later, isStandalone(earlier)) != transfer.KeepsDestination
}

// mayBeReceiving reports whether any node may be receiving content for a stream. It queries all nodes, because a client
// may send content to any of them, and assumes that an unresponsive node is receiving.
func (in *Intake) mayBeReceiving(ctx context.Context, id string) bool {
	topology := in.Router.Topology()
	if topology == nil || in.receiving.has(id) {
		return true
	}
	return slices.ContainsFunc(topology.Members, func(m placement.Member) bool {
		if m.Name == in.Node || !m.Serves() {
			return false
		}
		var receives wrapperspb.BoolValue
		err := in.Router.Call(ctx, m, router.KindReceiving, &clusterpb.GetCall{Id: id}, &receives)
		return err != nil || receives.GetValue()
	})
}

// ServeReceiving handles another node's query whether this node is receiving content for a stream.
func (in *Intake) ServeReceiving(_ context.Context, c *clusterpb.GetCall) (*wrapperspb.BoolValue, error) {
	return wrapperspb.Bool(in.receiving.has(c.GetId())), nil
}

// openRequests tracks the requests that are sending stream content, with one transfer ID per request.
type openRequests struct {
	mu  sync.Mutex
	ids []string
}

func (o *openRequests) add(id string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ids = append(o.ids, id)
}

func (o *openRequests) remove(id string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.Index(o.ids, id)
	o.ids = slices.Delete(o.ids, i, i+1)
}

func (o *openRequests) has(id string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Contains(o.ids, id)
}
