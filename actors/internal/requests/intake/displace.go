package intake

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/router"
	"godwit/cluster/placement"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// Two kinds of transfers give up their destination when another transfer needs it. One is a stream that waits for
// content for ever, because its client was killed or refused by a proxy. The other is a stopped upload, which would
// replace the newer file if it were resumed.

// displaceDelay lets the client of a new stream begin its request, and lets a request that was just cut off end.
const displaceDelay = time.Second

// maxDisplaced bounds the transfers that one request cancels. Each node of a cluster may have one for a destination.
const maxDisplaced = 8

// freeDestination is called when the destination of the new transfer t is busy. It reports whether another attempt to
// create t may succeed.
func (in *Intake) freeDestination(ctx context.Context, t *transfer.State) bool {
	// The URL may be a tus endpoint, which takes many files. Without the probe, the upload of one file would refuse
	// or cancel that of another. See TestUploadsShareAnEndpoint in package node.
	if t.Spec.Outgoing.Protocol == outgoing.ProtocolAuto && !t.Spec.Destination.Scheme().ServesFiles() {
		session, err := in.Inspector.Probe(ctx, &t.Spec)
		if err != nil {
			return false
		}
		if !session.Protocol.AppendsName() {
			t.Session = session
			return true
		}
	}
	q := sameDestination(t)
	q.Statuses = []string{transfer.PhaseIdle.Status(), transfer.PhasePaused.Status()}
	q.Limit = maxDisplaced
	page, err := in.Lister.List(ctx, q)
	if err != nil {
		return false
	}
	found := false
	for _, rival := range page.Transfers {
		if isStoppedUpload(&rival.State) || (rival.State.AwaitsContent() && retry.Sleep(ctx, displaceDelay) == nil) {
			in.cancelIfUnused(ctx, rival.State.Spec.ID, &t.Spec)
			found = true
		}
	}
	return found
}

// sameDestination returns a query, without a limit, for the transfers that have the namespace and the destination of t.
func sameDestination(t *transfer.State) index.Query {
	return index.Query{Namespace: namespace.Of(t.Spec.ID), Direction: t.Spec.Direction, Destination: index.DestinationKey(t)}
}

func isStoppedUpload(s *transfer.State) bool {
	return s.Spec.Direction == request.Upload && s.IsStopped()
}

func (in *Intake) cancelIfUnused(ctx context.Context, id string, next *request.Spec) {
	snap, err := in.Router.Get(ctx, id)
	if err != nil {
		return
	}
	reason := "it was paused"
	switch {
	case snap.State.AwaitsContent() && !in.mayBeReceiving(ctx, id):
		reason = "it had received no content"
	case !isStoppedUpload(&snap.State):
		return
	}
	reason += " when transfer " + namespace.Plain(next.ID) + " needed its destination"
	// Without the ETag, the command would also cancel a transfer that has just been resumed or got its content.
	// After any failure the destination stays busy, which the caller reports.
	_, _ = in.Router.Command(ctx, id, transfer.Cancel{By: next.CreatedBy, Reason: reason}, snap.ETag)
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
