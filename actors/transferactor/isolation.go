package transferactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/transfer"
)

// isolatedRun is one run of a transfer that is suspected of crashing nodes; see transfer.Suspicion. It covers both
// waiting for and holding the Config.Isolation semaphore. The transfer keeps its slot while it waits.
type isolatedRun struct {
	begun bool
	end   context.CancelFunc
}

type (
	// isolationDue reports that a transfer suspected of crashing nodes may start its isolated run. isolationSurvived
	// reports that the run lasted long enough without a crash.
	isolationDue      struct{ isolation *isolatedRun }
	isolationSurvived struct{ isolation *isolatedRun }
	// endIsolation is the effect that lets the next isolated run start.
	endIsolation struct{ isolation *isolatedRun }
)

// ownerDied reports whether a record's previous owner exited abnormally.
func (c *Config) ownerDied(ctx context.Context, rec *record.Transfer) bool {
	switch owner := rec.Envelope.GetOwner(); {
	case owner.GetReleased() || owner.GetIncarnation() == c.Self.Incarnation:
		return false
	case c.OnDemand:
		// In on-demand mode, count only confirmed crashes. Users routinely kill commands, and transfers never resume
		// automatically.
		return owner.GetIncarnation() == c.Crashed
	case rec.Body.GetSuspicion().GetDeaths() == 0:
		return true // the first crash has no effect, so skip reading the lease
	default:
		ctx, cancel := context.WithTimeout(ctx, c.CallTimeout)
		defer cancel()
		return ownership.Died(ctx, c.Records.Records, owner.GetNode(), owner.GetIncarnation())
	}
}

// awaitIsolation makes a transfer that holds a slot wait for an isolated run if it is suspected of crashing nodes. It
// returns false for other transfers.
func (t *transferActor) awaitIsolation(ctx actor.Context) bool {
	delay, needed := t.state.NextTrial()
	if !needed || t.takeover.isolation != nil {
		return needed
	}
	if t.cfg.OnDemand {
		delay = 0 // the crashes are confirmed
	}
	c, end := context.WithCancel(t.Scope)
	next := &isolatedRun{end: end}
	report := t.Reporter(ctx)
	t.takeover.isolation = next
	t.Go(ctx, func(context.Context) any {
		if retry.Sleep(c, delay) != nil {
			return nil
		}
		select {
		case t.cfg.Isolation <- struct{}{}:
			defer func() { <-t.cfg.Isolation }()
		case <-c.Done():
			return nil
		}
		report(&isolationDue{next})
		if retry.Sleep(c, transfer.TrialTime) == nil {
			report(&isolationSurvived{next})
		}
		<-c.Done()
		return nil
	})
	return true
}

func (t *transferActor) onIsolationDue(ctx actor.Context, msg *isolationDue) {
	if msg.isolation == t.takeover.isolation {
		t.takeover.isolation.begun = true
		t.useSlot(ctx)
	}
}

func (t *transferActor) onIsolationSurvived(ctx actor.Context, msg *isolationSurvived) {
	if msg.isolation == t.takeover.isolation {
		_ = t.apply(ctx, transfer.Survived{})
	}
}

// updateIsolation ends the transfer's isolated run, or stops waiting for one, if the transfer no longer needs to be
// isolated.
func (t *transferActor) updateIsolation() {
	if t.takeover.isolation == nil || t.state.Suspicion.OnTrial {
		return
	}
	if _, needed := t.state.NextTrial(); needed && !t.takeover.isolation.begun {
		return
	}
	// Release the semaphore only after the pending record writes finish. Otherwise, if the next isolated transfer
	// crashed the node, this transfer's record would still show it as isolated too.
	t.Queue(endIsolation{t.takeover.isolation})
	if !t.takeover.isolation.begun {
		t.Queue(transfer.Release{}) // the state machine does not know about the slot
	}
	t.takeover.isolation = nil
}

// awaitsIsolation reports whether the transfer holds a slot and is waiting for its isolated run.
func (t *transferActor) awaitsIsolation() bool {
	return t.takeover.isolation != nil && !t.takeover.isolation.begun
}

// stopAwaitingIsolation cancels the wait for an isolated run when the transfer loses its slot.
func (t *transferActor) stopAwaitingIsolation() {
	if t.awaitsIsolation() {
		t.takeover.isolation.end()
		t.takeover.isolation = nil
	}
}

// whyQueued returns the reason why a queued transfer that holds a slot is not running, or "" for other transfers.
func (t *transferActor) whyQueued() string {
	if !t.awaitsIsolation() {
		return ""
	}
	return "a node crashed several times while running this transfer; transfers suspected of causing crashes run one at a time"
}
