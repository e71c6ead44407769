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

// A transfer gives up its destination when a later one needs it, if [transfer.State.DisplacementBy] says so. So does a stream
// that waits for content for ever, because its client was killed or refused by a proxy.

// displaceDelay lets the client of a new stream begin its request, and lets a request that was just cut off end.
const displaceDelay = time.Second

// displacePoll is the time between two attempts to cancel a stalled upload.
const displacePoll = 100 * time.Millisecond

// maxDisplaced bounds the transfers that one request cancels. Each node of a cluster may have one for a destination.
const maxDisplaced = 8

// freeDestination is called when the destination of the new transfer t is busy. It reports whether another attempt to
// create t may succeed, and returns the id of a transfer that it has canceled, or "". The argument requested means
// that a caller has asked for t, and not a task, a sync or a warm set.
func (in *Intake) freeDestination(ctx context.Context, t *transfer.State, requested bool) (displaced string, again bool) {
	// The URL may be a tus endpoint, which takes many files. Without the probe, the upload of one file would refuse
	// or cancel that of another. See TestUploadsShareAnEndpoint in node/systemtest.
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
	for _, conflicting := range page.Transfers {
		if conflicting.State.AwaitsContent() && retry.Sleep(ctx, displaceDelay) != nil {
			return "", false
		}
		if id := conflicting.State.Spec.ID; in.displace(ctx, id, t, requested) {
			displaced = id
		}
	}
	return displaced, true // a rival may also have finished meanwhile
}

// isKnownAsFile reports whether an earlier upload has found that the URL of t names a file.
func (in *Intake) isKnownAsFile(ctx context.Context, t *transfer.State) bool {
	q := sameDestination(t)
	q.Descending = true
	earlier, _ := in.first(ctx, q, func(s *transfer.State) bool { return s.Session.Protocol.AppendsName() })
	return earlier != nil
}

// sameDestination returns a query, without a limit, for the transfers that have the namespace and the destination of t.
func sameDestination(t *transfer.State) index.Query {
	return index.Query{Namespace: namespace.Of(t.Spec.ID), Direction: t.Spec.Direction, Destination: index.DestinationKey(t)}
}

// displace cancels the transfer with an id if a later one displaces it, and reports whether it has. It waits while a
// stalled upload refuses, because its response is due.
func (in *Intake) displace(ctx context.Context, id string, later *transfer.State, requested bool) bool {
	deadline := time.Now().Add(message.DisplaceGrace + displaceDelay)
	for {
		displaced, err := in.tryDisplace(ctx, id, later, requested)
		if !errcode.Has(err, errcode.State) || time.Now().After(deadline) || retry.Sleep(ctx, displacePoll) != nil {
			return displaced // after any failure the destination stays busy, which the caller reports
		}
	}
}

// tryDisplace is one attempt of [Intake.displace].
func (in *Intake) tryDisplace(ctx context.Context, id string, later *transfer.State, requested bool) (bool, error) {
	view, err := in.Router.Get(ctx, id)
	if err != nil {
		return false, err
	}
	earlier := &view.State
	_, ofSync := syncid.SyncOf(id)
	standalone := requested && !ofSync && !warm.IsRunID(earlier.Spec.CompletionGroup)
	cancel := transfer.Cancel{By: later.Spec.CreatedBy, ByUser: later.Spec.CreatedByUser}
	// Without the ETag, the command would also cancel a transfer that has just been resumed or got its content.
	etag := view.ETag
	switch why := earlier.DisplacementBy(later, standalone); {
	case earlier.AwaitsContent() && !in.mayBeReceiving(ctx, id):
		cancel.Reason = "it had received no content"
	case why == transfer.DisplacedPaused:
		cancel.Reason = "it was paused"
	case why == transfer.DisplacedStalled:
		cancel.Reason = "it was making no progress"
		// Each attempt changes the ETag, and so does the revival after a crash, so the transfer itself checks again.
		cancel.IfStalled = true
		etag = ""
	default:
		return false, nil
	}
	cancel.Reason += " when transfer " + namespace.Plain(later.Spec.ID) + " needed its destination"
	view, err = in.Router.Command(ctx, id, cancel, etag)
	return err == nil && view.State.Phase.Terminal(), err
}

// mayBeReceiving asks all nodes, because a client may send content to any of them. A node that does not respond
// may be receiving it.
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

// ServeReceiving tells another node whether this node is receiving content for a stream.
func (in *Intake) ServeReceiving(_ context.Context, c *clusterpb.GetCall) (*wrapperspb.BoolValue, error) {
	return wrapperspb.Bool(in.receiving.has(c.GetId())), nil
}

// openRequests has a transfer's id once for each request that is sending its content.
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
