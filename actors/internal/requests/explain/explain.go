// Package explain generates human-readable explanations of why a transfer is not running or what limits its speed. It
// also covers the files of syncs and warm sets.
package explain

import (
	"cmp"
	"context"
	"time"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Explainer collects the reasons from a transfer's shard, from admission and from the transfer's
// group. It is safe for concurrent use.
type Explainer struct {
	// Node is the name of this node. Slots is the actor that grants its transfer slots.
	Node   string
	Slots  message.Asker
	Router *router.Router
	Lister *lists.Lister
	Groups *groups.Requests
	// GateLimit names the host limit that a job's requests are waiting on, or returns "".
	GateLimit func(*request.Spec) string
}

// Explain returns the reasons why a transfer is not running, most important first. For a running transfer, it describes
// the speed and the limiting factor.
func (e *Explainer) Explain(ctx context.Context, id string) (*record.View, []string, error) {
	res, err := e.Router.Explain(ctx, id, e.here)
	if err != nil {
		return nil, nil, err
	}
	if res.View.State.Phase.Terminal() {
		return res.View, res.Reasons, nil
	}
	return res.View, append(res.Reasons, e.troubles(id)...), nil
}

// troubles returns a sentence about each degraded node, for use in explaining the job with the given ID. Causes are
// included only for jobs in the default namespace, because they may reveal other namespaces' servers and folders.
func (e *Explainer) troubles(id string) (sentences []string) {
	t := e.Router.Topology()
	if t == nil {
		return nil
	}
	for _, m := range t.Members {
		if namespace.Of(id) != namespace.Default {
			m.Cause = ""
		}
		if trouble := m.Trouble(); trouble != "" {
			sentences = append(sentences, "node "+m.Name+" is degraded: "+trouble)
		}
	}
	return sentences
}

// Serve handles another node's request to explain a local transfer.
func (e *Explainer) Serve(ctx context.Context, c *clusterpb.ExplainCall) (*clusterpb.Result, error) {
	return e.Router.ServeExplain(ctx, c, e.here)
}

// here returns the explanation for a transfer that this node owns.
func (e *Explainer) here(ctx context.Context, id string) *message.Result {
	res := e.Router.Local(ctx, &message.Get{ID: id})
	if res.Err != nil {
		return res
	}
	waiting := ""
	switch state := &res.View.State; {
	case state.Phase.Terminal():
	case res.View.Node != e.Node:
		waiting = "node " + res.View.Node + " owns the transfer and may still be running, so its lease must expire first"
	case state.Phase == transfer.PhaseQueued:
		why, err := message.Ask[*admission.Explanation](ctx, e.Slots, &admission.Explain{ID: id})
		if err != nil {
			return &message.Result{Err: backend.AsError(err)}
		}
		if waiting = cmp.Or(why.Text, res.WhyQueued); waiting == "" {
			waiting = e.whyNoPermit(ctx, state)
		}
	}
	now := progress{
		BottleneckReport: res.Performance,
		Host:             res.View.State.Server().Host(),
		InFlight:         res.View.InFlight,
		Gate:             e.GateLimit(&res.View.State.Spec),
	}
	sentences := reasons(&res.View.State, waiting, now)
	for i, sentence := range sentences { // sentences may contain text from a server
		sentences[i] = chars.EscapeInvalid(sentence)
	}
	return &message.Result{View: res.View, Reasons: sentences}
}

// whyNoPermit explains why a queued transfer is not yet allowed to request a slot: either it is delayed until a later
// time, or its transfer group is holding it back. It returns "" if neither applies.
func (e *Explainer) whyNoPermit(ctx context.Context, state *transfer.State) string {
	now := time.Now()
	if state.NotBefore.After(now) {
		return admission.Delayed(state.NotBefore)
	}
	if state.Spec.Group == "" {
		return ""
	}
	of, err := e.Groups.Group(ctx, state.Spec.Group)
	if err != nil {
		return "the transfer is queued in transfer group " + state.Spec.Group + ", which is still loading or is not responding"
	}
	return of.State.WhyWaiting(of.Running, now)
}
