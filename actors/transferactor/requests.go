package transferactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file handles client requests and slot grants.

// slot holds the resources that the scheduler granted to the transfer.
type slot struct {
	granted     time.Time
	connections int             // how many connections the transfer may open
	path        *admission.Path // meters and limits network link traffic; nil before the first request
	abandonErr  *errcode.Error  // set if the host was abandoned, so that the transfer can fail fast
}

func (t *transferActor) onGranted(ctx actor.Context, msg *admission.Granted) {
	if t.buffer.flushing { // the shard does not know that the slot was released early
		ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
		return
	}
	if msg.HostErr != nil && t.state.TakesHostError(msg.HostErr) {
		_ = t.apply(ctx, transfer.HostAway{Err: msg.HostErr})
		return
	}
	t.slot.granted = time.Now()
	t.slot.connections = msg.Connections
	t.slot.abandonErr = msg.AbandonErr
	t.run.Share(msg.Connections, nil)
	if !t.awaitIsolation(ctx) {
		t.useSlot(ctx)
	}
}

func (t *transferActor) onShare(ctx actor.Context, msg *admission.ConnectionsChanged) {
	t.slot.connections = msg.Connections
	root := ctx.ActorSystem().Root
	t.run.Share(msg.Connections, func() { root.Send(t.cfg.Admission, &admission.ConnectionsClosed{Change: msg}) })
}

// useSlot starts the transfer, unless it must wait.
func (t *transferActor) useSlot(ctx actor.Context) {
	if t.state.Phase != transfer.PhaseQueued || !t.mustWait(ctx) {
		_ = t.apply(ctx, transfer.Granted{})
	}
}

func (t *transferActor) command(ctx actor.Context, msg *message.Command, sender *actor.PID) {
	var err *errcode.Error
	switch purge, _ := msg.Event.(transfer.Purge); {
	case msg.ETag != "" && msg.ETag != t.etag():
		err = record.StaleETag(t.ID)
	case !purge.EndedBefore.IsZero() && t.state.HasLeftovers() && t.cfg.Stores.LacksCredentials(&t.state.Spec):
		err = errcode.Errorf(errcode.State, "cannot delete expired transfer: missing credentials to remove its partial data")
	case t.refusesDisplacement(msg.Event):
		err = errcode.Errorf(errcode.State, "upload is still waiting for the server's response")
	default:
		t.withdrawFor(ctx, msg.Event)
		err = t.apply(ctx, msg.Event)
	}
	if _, retry := msg.Event.(transfer.Retry); retry && err != nil {
		ctx.Send(t.args.Reports, &RetryRefused{ID: t.ID})
	}
	switch {
	case err == nil && t.answerWhenGone(msg.Event, sender):
	case sender == nil: // no response is needed
	case err != nil:
		ctx.Send(sender, &message.Result{Err: err})
	default:
		t.Queue(owner.Reply{
			To:      sender,
			Through: t.args.Reports,
			Make:    func() *message.Result { return &message.Result{View: t.view()} },
		})
	}
}

// recreate handles a second create request with the same ID. It is a conflict unless the specs are the same, apart from
// renewed credentials.
func (t *transferActor) recreate(ctx actor.Context, msg *message.Create, sender *actor.PID) {
	if t.state.NeedsOtherDisk(msg.State.Spec.Disks()) { // otherwise the caller would wait for a disk that it just replaced
		ctx.Send(sender, &message.Result{Err: record.OtherDisk(t.ID)})
		return
	}
	begun := t.state.Spec.Site
	wanted := msg.State.Spec.Site
	other := place.IsOtherSite(begun, wanted) || place.IsOtherSite(wanted, begun) // either may be AWS
	difference := "object store"
	if !other {
		difference = t.renew(ctx, &msg.State.Spec)
	}
	same := difference == ""
	if same {
		_ = t.apply(ctx, transfer.Repeated{})
	}
	switch {
	case !same && msg.Replace && !other && t.mayTake(&msg.State.Spec):
		t.command(ctx, &message.Command{ID: t.ID, Event: transfer.Replace{Spec: msg.State.Spec, Nonce: msg.State.Nonce}}, sender)
	case !same:
		ctx.Send(sender, &message.Result{Err: record.OtherSetting(t.ID, difference)})
	case t.state.TakesRetryForOf(&msg.State.Spec):
		t.command(ctx, &message.Command{ID: t.ID, Event: transfer.Update{RetryFor: &msg.State.Spec.RetryFor}}, sender)
	case t.visibleState() != &t.state:
		// The transfer has just finished, but is still shown as running until that is persisted. Wait for the final
		// state before responding. The transfer may have failed because of a newer file that this request is allowed to
		// replace, and with the stale state the caller would watch it fail instead of retrying it.
		t.command(ctx, &message.Command{ID: t.ID, Event: transfer.Repeated{}}, sender)
	default:
		ctx.Send(sender, &message.Result{View: t.view()})
	}
}

// renew updates the transfer's credentials from a repeated create request, provided that nothing else differs.
// Otherwise it returns the name of the setting that differs. It does not update transfers with automatically derived
// IDs, because the commands that create them handle credential changes themselves.
func (t *transferActor) renew(ctx actor.Context, repeated *request.Spec) (difference string) {
	difference = record.Difference(repeated, &t.state.Spec)
	if difference == "" || repeated.HasDerivedID() {
		return difference
	}
	renewed := t.state.Spec.RenewedBy(repeated)
	if difference = record.Difference(repeated, &renewed); difference == "" {
		_ = t.apply(ctx, transfer.Renew{Source: renewed.Source, Destination: renewed.Destination})
	}
	return difference
}

// onPermitRevoked releases the slot. A transfer that is already publishing its result continues.
func (t *transferActor) onPermitRevoked(ctx actor.Context) {
	switch t.state.Phase {
	case transfer.PhaseRunning, transfer.PhaseVerifying:
		if unsent := t.unsent(); unsent || !t.state.Session.Sent {
			_ = t.apply(ctx, transfer.Revoked{Unsent: unsent})
		}
	case transfer.PhaseQueued:
		t.stopAwaitingIsolation()
		ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
		ctx.Send(t.args.Reports, &PermitWanted{ID: t.ID, NotBefore: t.state.NotBefore, Started: hasRun(&t.state)})
	}
}

// mayTake reports whether the transfer can resume with a different spec. A download always can; an
// upload can only if it would send the same content in the same way.
func (t *transferActor) mayTake(spec *request.Spec) bool {
	if !t.uploads() {
		return true
	}
	// Do not let a second command change the user of a waiting upload, or the file would never reach the original
	// user's folder. Allow it after an error, though, because the second command may be correcting the user name. See
	// TestUploadKeepsItsUser.
	otherUser := hasOtherUser(t.state.Spec.Source, spec.Source) || hasOtherUser(t.state.Spec.Destination, spec.Destination)
	if otherUser && t.state.Err == nil {
		return false
	}
	changed := t.state.Spec.WithOptionsOf(spec)
	return record.SameSpec(spec, &changed)
}

// hasOtherUser reports whether two file server locations have different users, who may see different files.
func hasOtherUser(a, b place.End) bool {
	return a.Scheme().ServesFiles() && place.OtherUser(a.UserKey(), b.UserKey())
}
