package transferactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/link"
)

// useLinks selects the network links that the next request will use.
func (t *transferActor) useLinks() {
	t.slot.path = t.cfg.Links.Path(t.state.Server().Host(), &t.state.Spec)
	t.run.Through(t.slot.path)
}

// mustWait pauses the transfer if it may not run now. It returns false if the transfer may run or is too far along to
// be interrupted.
func (t *transferActor) mustWait(ctx actor.Context) bool {
	answer := t.decide()
	if answer.Pause == "" {
		return false
	}
	_ = t.apply(ctx, transfer.MustWait{Pause: answer.Pause, Until: answer.Until, Reason: answer.Message})
	if !t.state.Waits() && t.slot.path != nil {
		t.slot.path.StopThrottling()
	}
	return t.state.Waits()
}

// decide determines whether the transfer may run now.
func (t *transferActor) decide() link.Decision {
	answer := t.cfg.decide(&t.state)
	if answer.Pause == "" && t.state.Spec.WhileAttached && !t.attached(time.Now()) {
		return link.Decision{
			Pause:   transfer.PauseSystemPolicy,
			Message: "no client is watching the transfer; it resumes when one does",
		}
	}
	return answer
}

// decide determines whether a transfer may run on this node now.
func (c *Config) decide(s *transfer.State) link.Decision {
	spec := &s.Spec
	now := c.Links.Now()
	if why := c.Shortage(spec); why != "" {
		return link.Decision{Pause: transfer.PauseSystemPolicy, Message: why}
	}
	if c.Cordoned() && !s.LastRanOn(c.Self.Node) {
		why := "node " + c.Self.Node + " is cordoned and cannot start transfers; uncordon it or another node"
		return link.Decision{Pause: transfer.PauseSystemPolicy, Message: why}
	}
	if spec.Start.After(now) {
		why := "transfer is scheduled to start at " + link.FormatTime(now.Local(), spec.Start.Local())
		return link.Decision{Pause: transfer.PauseSystemPolicy, Until: spec.Start, Message: why}
	}
	if own := link.DecideOwn(spec, now); own.Pause != "" {
		return own
	}
	return c.Links.Decide(s.Server().Host(), spec)
}

// PauseIfMustWait checks whether a new transfer may run yet. If not, it returns a paused copy of v, so that the
// transfer is stored as paused from the start, saving a write and an actor. Otherwise it returns v.
func (c *Config) PauseIfMustWait(v *record.View) *record.View {
	if v.State.Phase != transfer.PhaseQueued {
		return v
	}
	if answer := c.decide(&v.State); answer.Pause != "" {
		v = new(*v) // the sender may retry with the original on another node
		ev := transfer.MustWait{Pause: answer.Pause, Until: answer.Until, Reason: answer.Message}
		// Ignore the effects. They would only release resources, and a new transfer holds none.
		_, _ = v.State.Apply(ev, transfer.Context{Now: time.Now(), Random: c.Random(), Node: c.Self.Node})
	}
	return v
}

// MayResume reports whether a waiting transfer may run on this node now. This happens if the resource it was waiting
// for was unavailable only on another node, or only before this node restarted.
func (c *Config) MayResume(s *transfer.State) bool {
	return s.Waits() && !s.Spec.WhileAttached && c.decide(s).Pause == ""
}

// attachTimeout is how long a client is considered attached after its last watch request. A client repeats that request
// every 5 s, and may be disconnected for 30 s.
const attachTimeout = 35 * time.Second

// attached reports whether a client is watching the transfer. A new or recently migrated transfer gets a grace period
// for clients to find it.
func (t *transferActor) attached(now time.Time) bool {
	if last := t.args.Followed.Load(); last != nil && now.Sub(*last) < attachTimeout {
		return true
	}
	return !t.state.Waits() && min(now.Sub(t.state.Created), now.Sub(t.args.AcquiredAt)) < attachTimeout
}

// limitRate applies the transfer's own rate limit, which may depend on the time of day.
func (t *transferActor) limitRate() { t.run.Limit(link.OwnRate(&t.state.Spec, t.cfg.Links.Now())) }

// checkLinks pauses a running transfer that is not allowed to run anymore. Otherwise it applies the rate schedule.
func (t *transferActor) checkLinks(ctx actor.Context) {
	if t.state.Phase == transfer.PhaseRunning && !t.mustWait(ctx) {
		t.limitRate()
	}
}

// checkWait resumes a waiting transfer if it may run now. It returns false if the transfer is not waiting.
func (t *transferActor) checkWait(ctx actor.Context) bool {
	if !t.state.Waits() {
		return false
	}
	if !t.mustWait(ctx) {
		_ = t.apply(ctx, transfer.MayRun{})
	}
	return true
}
