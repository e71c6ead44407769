package actors

import (
	"cmp"
	"context"
	"time"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/message"
	"godwit/actors/internal/places"
	"godwit/actors/record"
	"godwit/transfer"
)

// explainRequest requests a transfer with the reasons why it does not run.
type explainRequest struct{ id string }

func (r *explainRequest) TransferID() string { return r.id }

// Explain returns the reasons why a transfer does not run, the most important first. For a running
// transfer, it returns the speed and the limiting factor.
func (s *System) Explain(ctx context.Context, id string) (*record.Snapshot, []string, error) {
	res, err := s.Request(ctx, &explainRequest{id: id})
	if err != nil {
		return nil, nil, err
	}
	return res.Snapshot, res.Reasons, nil
}

// explainHere explains a transfer of this node.
func (s *System) explainHere(ctx context.Context, id string) *message.Result {
	res := s.local(ctx, &message.Get{ID: id})
	if res.Err != nil {
		return res
	}
	waiting := ""
	switch state := &res.Snapshot.State; {
	case state.Phase.Terminal():
	case res.Snapshot.Node != s.cfg.Node:
		waiting = "node " + res.Snapshot.Node + " owns the transfer and may still be running, so its lease must expire first"
	case state.Phase == transfer.PhaseQueued:
		why, err := askFor[*admission.Explanation](ctx, s.router, s.slots, &admission.Explain{ID: id})
		if err != nil {
			return &message.Result{Err: record.AsError(err)}
		}
		if waiting = cmp.Or(why.Text, res.WhyQueued); waiting == "" {
			waiting = s.whyNoTurn(ctx, state)
		}
	}
	now := explainRunning{BottleneckReport: res.Performance, Host: places.Host(res.Snapshot.State.SourceURL()), InFlight: res.Snapshot.InFlight}
	return &message.Result{Snapshot: res.Snapshot, Reasons: explainState(&res.Snapshot.State, waiting, now)}
}

// whyNoTurn returns why a queued transfer does not request a slot.
func (s *System) whyNoTurn(ctx context.Context, state *transfer.State) string {
	now := time.Now()
	if state.NotBefore.After(now) {
		return admission.Delayed(state.NotBefore)
	}
	if state.Spec.Group == "" {
		return ""
	}
	of, err := s.setRequests.Group(ctx, state.Spec.Group)
	if err != nil {
		return "the transfer waits for its turn in the transfer group " + state.Spec.Group + ", which is counting its members or does not respond"
	}
	return of.State.WhyWaiting(of.Running, now)
}
