package router

import (
	"context"

	"google.golang.org/protobuf/encoding/protowire"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/cluster/placement"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Without a service, each process on a data folder runs a standalone node on the same state store. These nodes are
// siblings. A record belongs to the one that wrote it last, until that process ends or the job comes to rest; see
// ownership.Claims. The others forward requests for the record to its owner.

// Siblings reaches the other processes on a data folder. Implementations must be safe for concurrent use.
type Siblings interface {
	Peers
	// Runs reports whether the process of a node incarnation still exists, even if it is suspended. known is false for
	// a service and for a process of release 0.10.0, which accept no requests from siblings.
	Runs(node, incarnation string) (runs, known bool)
	// HasOtherMounts reports whether the last process of a node had another mount namespace. A path may then name
	// another file there, as with the private /tmp of a batch job, so its job cannot serve a request of this process.
	HasOtherMounts(node string) bool
	// WaitFor tells the user that a request waits for the job of such a process, and sleeps until it is time to look again.
	WaitFor(ctx context.Context, node string) error
	// Changes returns the keys of the records that other processes have written or deleted since the last call.
	Changes() []string
	// Lock waits for a lock that excludes the other processes. It fails if ctx is done, or after a few seconds, because
	// the holder may be suspended.
	Lock(ctx context.Context, name string) (unlock func(), err error)
}

// requestAmongSiblings sends a request to this node, or to the sibling that owns the record.
func (rt *Router) requestAmongSiblings(ctx context.Context, self placement.Member, msg message.ForTransfer) *message.Result {
	unlock, busy := rt.lockDestination(ctx, msg)
	if busy != nil {
		return &message.Result{Err: busy}
	}
	res := rt.requestAt(ctx, self, msg)
	unlock()
	switch {
	case res.Err == nil && isRead(msg):
		return rt.Live(ctx, msg, res)
	case res.Err == nil || res.Err.Code != errcode.NotOwner || expires(msg):
		return res
	}
	owner, body := rt.readOwner(ctx, msg)
	runs, known := rt.cfg.Siblings.Runs(owner.GetNode(), owner.GetIncarnation())
	r, _ := msg.(*message.EntityRequest)
	needsOwnMounts := r != nil && r.NeedsOwnMounts
	switch {
	case owner == nil, owner.GetNode() == rt.cfg.Node, known && !runs, rt.releaseLapsed(ctx, msg):
		return ownerChanged(msg)
	case !known && owner.GetNode() != record.LocalNode: // a service
		return res
	case needsOwnMounts && rt.cfg.Siblings.HasOtherMounts(owner.GetNode()):
		_ = rt.cfg.Siblings.WaitFor(ctx, owner.GetNode()) // the caller checks its context
		e := record.NotOwner(msg.TransferID())
		e.Err = record.ErrOtherMounts
		return &message.Result{Err: e}
	case known:
		res = rt.remote(ctx, placement.Member{Name: owner.GetNode(), Incarnation: owner.GetIncarnation()}, msg)
	default:
		res = &message.Result{Err: errcode.Errorf(errcode.NodeOutdated, "an older version of godwit is running this job")}
	}
	if res.Err == nil {
		return res
	}
	unanswered := res.Err.Code == errcode.ShuttingDown || !known
	isGet := r != nil && r.Op == message.OpGet
	if unanswered && isGet {
		return showRecord(r.At.Kind, body, res)
	}
	if res.Err.Code == errcode.NotOwner {
		return ownerChanged(msg)
	}
	return res
}

// ownerChanged returns the result that makes the router try again, because the record may be available by now.
func ownerChanged(msg message.ForTransfer) *message.Result {
	e := record.NotOwner(msg.TransferID())
	e.Err = record.ErrNotHere
	return &message.Result{Err: e}
}

// expires reports whether a request deletes a transfer only if it ended long ago. An owner would not get that condition.
func expires(msg message.ForTransfer) bool {
	command, ok := msg.(*message.Command)
	if !ok {
		return false
	}
	purge, _ := command.Event.(transfer.Purge)
	return !purge.EndedBefore.IsZero()
}

// showRecord answers a read from the record of an entity whose owner does not respond.
func showRecord(kind record.Kind, body []byte, failure *message.Result) *message.Result {
	switch kind {
	case record.KindSync:
		return &message.Result{Body: body}
	case record.KindGroup, record.KindCompletion, record.KindTask: // the record is the first field of the response
		return &message.Result{Body: protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), body)}
	}
	return failure
}

// readOwner returns the last writer of the record that a request is for, and the record's body if it is an entity. The
// owner is nil if the record is released or cannot be read.
func (rt *Router) readOwner(ctx context.Context, msg message.ForTransfer) (owner *recordpb.Owner, body []byte) {
	if r, ok := msg.(*message.EntityRequest); ok {
		if rec, err := rt.cfg.Records.ReadEntity(ctx, r.At); err == nil {
			owner = rec.Envelope.GetOwner()
			body = rec.Body
		}
	} else if rec, err := rt.cfg.Records.Read(ctx, msg.TransferID()); err == nil {
		owner = rec.Envelope.GetOwner()
	}
	if owner.GetReleased() {
		return nil, nil
	}
	return owner, body
}

// Live completes this node's response to a read. If a sibling owns the transfer, it returns that sibling's
// response instead, because the record lags behind the progress.
func (rt *Router) Live(ctx context.Context, msg message.ForTransfer, stored *message.Result) *message.Result {
	view := stored.View
	if rt.cfg.Siblings == nil || view == nil || view.Node == rt.cfg.Node {
		return stored
	}
	if view.State.Phase.Terminal() {
		return stored
	}
	owner, _ := rt.readOwner(ctx, msg)
	if runs, _ := rt.cfg.Siblings.Runs(owner.GetNode(), owner.GetIncarnation()); !runs {
		return stored
	}
	if res := rt.remote(ctx, placement.Member{Name: owner.GetNode(), Incarnation: owner.GetIncarnation()}, msg); res.Err == nil {
		res.View.State.Spec = view.State.Spec // a response from another node has no secrets
		return res
	}
	return stored
}

// lockDestination locks the destination that a request would occupy. The registry then checks it against an index that
// is up to date, and writes the record, before a sibling can do the same.
func (rt *Router) lockDestination(ctx context.Context, msg message.ForTransfer) (unlock func(), busy *errcode.Error) {
	var destination string
	switch msg := msg.(type) {
	case *message.Create:
		destination = index.DestinationKey(&msg.State)
	case *message.Command:
		if _, retries := msg.Event.(transfer.Retry); !retries {
			break
		}
		if rec, err := rt.cfg.Records.Read(ctx, msg.ID); err == nil {
			destination = index.DestinationKey(rec.State())
		}
	}
	if destination == "" {
		return func() {}, nil
	}
	unlock, err := rt.cfg.Siblings.Lock(ctx, "destination "+destination)
	if err != nil {
		return nil, errcode.Invalid(errcode.DestBusy, "destination.url", "another command is starting a transfer to this destination")
	}
	return unlock, nil
}

// releaseLapsed takes a transfer away from a sibling if the request starts it while it waits for new credentials, and
// reports whether it did. The keys in the sibling's environment cannot be renewed, but this process may have new ones.
func (rt *Router) releaseLapsed(ctx context.Context, msg message.ForTransfer) bool {
	command, ok := msg.(*message.Command)
	if !ok || command.Event != (transfer.Start{}) {
		return false
	}
	rec, unread := rt.cfg.Records.Read(ctx, command.ID)
	if unread != nil {
		return false
	}
	state := rec.State()
	owner := rec.Envelope.GetOwner()
	lapsed := state.Dormant() && state.Err.AwaitsLogin()
	if !lapsed || owner.GetRole() != recordpb.Owner_COMMAND {
		return false
	}
	owner.Released = true
	body, _, err := rec.Encode(state, owner, rec.Envelope.GetEpoch(), rt.cfg.Records.Sealer)
	if err == nil {
		_, err = rt.cfg.Records.Write(ctx, rec.Key, rec.Version, body)
	}
	rt.cfg.Changed(rec.Key)
	return err == nil
}
