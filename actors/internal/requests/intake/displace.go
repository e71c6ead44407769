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
	"godwit/transfer/request"
)

// A client that was killed or refused by a proxy leaves a stream that waits for content for ever. Such a
// stream gives up its destination when another transfer needs it.

// displaceDelay lets the client of a new stream begin its request, and lets a request that was just cut off end.
const displaceDelay = time.Second

// displaceStream cancels the stream of the same namespace that holds the destination of spec, unless it has
// content or is receiving some. It reports whether the destination may be free now.
func (in *Intake) displaceStream(ctx context.Context, spec *request.Spec) bool {
	page, err := in.Lister.List(ctx, index.Query{
		Namespace:   namespace.Of(spec.ID),
		Statuses:    []string{transfer.PhaseIdle.Status()},
		Direction:   request.Download,
		Destination: spec.Destination.Qualified(),
		Limit:       maxDisplaced,
	})
	if err != nil {
		return false
	}
	found := false
	for _, idle := range page.Transfers {
		if idle.State.AwaitsContent() && retry.Sleep(ctx, displaceDelay) == nil {
			in.cancelIfUnused(ctx, idle.State.Spec.ID, spec)
			found = true
		}
	}
	return found
}

// maxDisplaced bounds the streams that one request cancels. Each node of a cluster may have one for a destination.
const maxDisplaced = 8

func (in *Intake) cancelIfUnused(ctx context.Context, id string, next *request.Spec) {
	snap, err := in.Router.Get(ctx, id)
	if err != nil || !snap.State.AwaitsContent() || in.mayBeReceiving(ctx, id) {
		return
	}
	reason := "it had received no content when transfer " + namespace.Plain(next.ID) + " needed its destination"
	// Without the ETag, the command would also cancel a stream whose content has just been accepted.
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
