package transferactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/syncid"
)

// This file handles takeovers, and reports server errors to the metrics and to other transfers from the same host.

// maxHostBusy limits how long one Retry-After response may block other transfers from the same host.
const maxHostBusy = 5 * time.Minute

// serverError returns the error from a failed server request, or nil for other events.
func serverError(ev transfer.Event) *errcode.Error {
	switch ev := ev.(type) {
	case transfer.OpenFailed:
		return ev.Err
	case transfer.FetchFailed:
		return ev.Err
	case transfer.SendFailed:
		return ev.Err
	}
	return nil
}

// raisePanic crashes the actor if the error in an event is a recovered panic. Goroutines that
// several transfers share report their panics as errors, because they do not run in the context of
// any one transfer.
func raisePanic(ev transfer.Event) {
	err := serverError(ev)
	switch ev := ev.(type) {
	case transfer.StoreFailed:
		err = ev.Err
	case transfer.RemoveFailed:
		err = ev.Err
	}
	if err != nil {
		panics.Raise(err)
	}
}

// reportBusyHost counts a failed request, and notifies the admission actor if the host requested a delay.
func (t *transferActor) reportBusyHost(ctx actor.Context, ev transfer.Event) {
	err := serverError(ev)
	if err == nil {
		return
	}
	host := t.state.Server().Host()
	wait := min(err.RetryAfter, maxHostBusy)
	t.cfg.Meter.HostFailed(host, wait)
	if wait <= 0 {
		return
	}
	busy := &admission.HostBusy{Host: host, Status: err.Status, Until: time.Now().Add(wait)}
	if host == t.state.Spec.Server().Host() { // a mirror on another host gets no credentials
		busy.Host = string(t.state.Spec.HostKey())
		busy.Login = t.state.Spec.Login()
	}
	ctx.Send(t.cfg.Admission, busy)
}

// takeover tracks a transfer that was claimed from another process.
type takeover struct {
	reason takeoverReason // empty if there was no takeover, or once the transfer is running
	// isolation is set while the transfer waits for or is in an isolated run. If several nodes in a row died while
	// they owned a transfer, it runs in isolation from other such transfers, to find the one that causes the crashes.
	isolation *isolatedRun
}

// takeoverReason explains why a transfer was claimed from another process.
type takeoverReason string

const (
	// afterRestart means that an earlier incarnation of this node owned the transfer.
	afterRestart takeoverReason = "restart"
	// afterRelease means that the previous owner handed the transfer off.
	afterRelease takeoverReason = "release"
	// afterDeath means that the previous owner died.
	afterDeath takeoverReason = "death"
)

// takeoverOf returns the reason why this node took over a record from another process. acquiredAt is the time of the
// takeover.
func (c *Config) takeoverOf(ctx context.Context, written *recordpb.Envelope, state *transfer.State, acquiredAt time.Time) takeoverReason {
	switch owner := written.GetOwner(); {
	case state.Phase.Terminal() && state.Dormant(): // a finished transfer is not claimed
		return ""
	case owner.GetNode() == c.Self.Node && owner.GetIncarnation() != c.Self.Incarnation, c.isSiblingCommand(written):
		return afterRestart
	case c.Claims.WriterDied(ctx, written, !state.Dormant(), acquiredAt):
		return afterDeath
	}
	return afterRelease
}

// lostAt returns when the previous owner stopped responding, or zero if the transfer moved for another reason. If this
// node did not see the owner die, it uses the record's last update time.
func (t *transferActor) lostAt(owner string) time.Time {
	if t.takeover.reason != afterDeath {
		return time.Time{}
	}
	if t.cfg.DownSince != nil {
		if down := t.cfg.DownSince(owner); down.After(t.state.Updated) {
			return down
		}
	}
	return t.state.Updated
}

// runs reports whether ev shows that the transfer is up and running, that is, whether its server has responded.
func runs(ev transfer.Event) bool {
	switch ev.(type) {
	case transfer.Opened, transfer.SessionOpened, transfer.SessionFound, transfer.Confirmed, transfer.PartSent, transfer.Answered:
		return true
	}
	return false
}

// countTakeover records how long a claimed transfer took to run again. It measures from this node's start after a
// restart, and otherwise from when the node acquired the transfer.
func (t *transferActor) countTakeover(ev transfer.Event) {
	if t.takeover.reason != "" && runs(ev) {
		since := t.args.AcquiredAt
		if t.takeover.reason == afterRestart {
			since = t.cfg.Started
		}
		t.cfg.Meter.Takeover(string(t.takeover.reason), time.Since(since))
		t.takeover.reason = ""
	}
}

// HasOtherOwner reports whether a transfer still belongs to another owner. Finished transfers need no owner until they
// are modified. Nor do those that a sibling has paused: they run in the process that resumes them, with its settings.
func (c *Config) HasOtherOwner(ctx context.Context, written *recordpb.Envelope, state *transfer.State) bool {
	rests := state.Phase.Terminal() || (state.IsStopped() && c.isSiblingCommand(written))
	needsOwner := !rests || !state.Dormant()
	return needsOwner && !c.Claims.MayTake(ctx, c.Claims.Writer(written))
}

// isSiblingCommand reports whether a record was written by another command on the same data folder.
func (c *Config) isSiblingCommand(written *recordpb.Envelope) bool {
	return c.Claims.Runs != nil && c.Claims.Writer(written) != ownership.Nobody && record.LeftByCommand(written, c.Self.Node, true)
}

// Holds reports whether a transfer left behind by another process should stay paused until it is explicitly resumed.
// Transfers that belong to a sync do not get stuck, because the sync's batch resumes them.
func (c *Config) Holds(rec *record.Transfer) bool {
	_, ofSync := syncid.SyncOf(rec.Body.GetId())
	return c.OnDemand || record.LeftByCommand(rec.Envelope, c.Self.Node, ofSync)
}
