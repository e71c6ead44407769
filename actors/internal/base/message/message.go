package message

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Result is the response to a request: either a snapshot or an error.
type Result struct {
	View    *record.View
	Created bool
	// Performance is set for a transfer that runs on this node.
	Performance fetch.BottleneckReport
	Reasons     []string
	// WhyQueued is the reason why the transfer cannot request a slot yet, or "" if it can.
	WhyQueued string
	// Body is the encoded response to an EntityRequest, such as the state of a completion group or a task.
	Body []byte
	Err  *errcode.Error
	// Holder is the node that owns the transfer, if known.
	Holder string
}

// Answer asks an actor to forward Result to the actor To.
type Answer struct {
	To     *actor.PID
	Result *Result
}

// Asker sends requests to an actor of this node. It is safe for concurrent use.
type Asker interface {
	// Ask sends a request and waits until the response arrives, ctx is done or all actors have stopped.
	Ask(ctx context.Context, request any) (any, error)
}

// Ask sends a request to an actor, and expects a response of type R.
func Ask[R any](ctx context.Context, to Asker, request any) (R, error) {
	answer, err := to.Ask(ctx, request)
	res, ok := answer.(R)
	if err == nil && !ok {
		err = errcode.Errorf(errcode.Internal, "unexpected response type %T", answer)
	}
	return res, err
}

// Create creates a transfer. If Replace is set, an existing transfer gets the new spec. The sender must not modify the
// message after sending it.
type Create struct {
	// View holds the transfer's initial state. After writing the record, the shard fills in the remaining fields and
	// publishes the view without copying it.
	record.View
	ID      string
	Replace bool
}

// Command applies a command if ETag is empty or matches the current ETag.
type Command struct {
	ID    string
	Event transfer.Event
	ETag  string
}

// DisplaceGrace is how long a stalled upload may keep waiting for the server's response before a newer upload to the
// same destination can cancel it.
const DisplaceGrace = 10 * time.Second

// Get requests a snapshot, along with the reasons why the transfer is not running. Attached is set if a client is
// watching the transfer.
type Get struct {
	ID       string
	Attached bool
	// SkipQueued means that the caller has no use for the state of a transfer that is still queued and has never run.
	// The result for such a transfer may omit the snapshot.
	SkipQueued bool
}

// ForTransfer is a request for one transfer.
type ForTransfer interface{ TransferID() string }

// TransferID implements ForTransfer.
func (r *Create) TransferID() string { return r.ID }

// TransferID implements ForTransfer.
func (r *Command) TransferID() string { return r.ID }

// TransferID implements ForTransfer.
func (r *Get) TransferID() string { return r.ID }

// RecordsChanged tells a shard that another process has written or deleted some of its records. The response is a
// RecordsChanged with the keys that must be reported again later.
type RecordsChanged struct{ Keys []string }

// TransferID implements ForTransfer.
func (r *RecordsChanged) TransferID() string { return record.IDOfKey(r.Keys[0]) }

// StopAll stops shards gracefully and persists each transfer. Grace is how long in-flight parts may take to finish.
type StopAll struct {
	Grace time.Duration
	// NodeStays is set if the shard is migrating while the node keeps running. In that case, the shard's transfers keep
	// running until the shard is ready for handoff.
	NodeStays bool
	// Balancing is set if the shard is moving only to even out the load, rather than because the node is cordoned or
	// degraded.
	Balancing bool
}

// AskPins asks an actor whether it pins its shard to this node, that is, whether it is running a job that could not be
// resumed on another node. The response is Pins. Closed means that the shard is about to migrate, so the actor must not
// start new jobs until the next AskPins. Moving is set while a migration is in progress, regardless of Closed.
type AskPins struct{ Closed, Moving bool }

// Pins is the response to AskPins. Closed is copied from the request.
type Pins struct{ Yes, Closed bool }

// Respond sends the response, with the actor as its sender.
func (a *AskPins) Respond(ctx actor.Context, yes bool) {
	ctx.Request(ctx.Sender(), &Pins{Yes: yes, Closed: a.Closed})
}

// LinksChanged reports that transfers waiting for a network link or a node resource may be able to run.
type LinksChanged struct{}

// KeysChanged reports that the node may have new keys for records that it could not decrypt.
type KeysChanged struct{}

// Numbered wraps a request with a sequence number. An idle actor reports the last number it received, so that its shard
// does not stop it while another request is still on its way. Message may be nil.
type Numbered struct {
	Number  int
	Message any
}

// Stashed is a message that is buffered until an actor can handle it.
type Stashed struct {
	Message any
	Sender  *actor.PID
}
