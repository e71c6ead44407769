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
	// Body is the response of an entity.
	Body []byte
	Err  *errcode.Error
	// Holder is the node that has the transfer, if that is known.
	Holder string
}

// Answer is a result that another actor forwards.
type Answer struct {
	To     *actor.PID
	Result *Result
}

// Asker sends requests to an actor of this node. It is safe for concurrent use.
type Asker interface {
	// Ask waits until the response arrives, ctx ends or all actors have stopped.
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

// Create records a new transfer. With Replace, an existing one gets the new spec. The sender must not modify it afterwards.
type Create struct {
	// View holds the initial state. Once the record is written, the shard completes and publishes it without a copy.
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

// DisplaceGrace is how long an attempt of a stalled upload may refuse a cancel for a later upload, to await its response.
const DisplaceGrace = 10 * time.Second

// Get requests a snapshot, with the reasons why the transfer does not run. Attached means that a
// client follows the transfer.
type Get struct {
	ID       string
	Attached bool
	// SkipQueued means that the result may omit the snapshot if the transfer is waiting for its
	// first slot.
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

// StopAll stops shards gracefully; each transfer is recorded. Grace is how long parts in flight
// may take to finish.
type StopAll struct {
	Grace time.Duration
	// NodeStays means that the shard is moving while the node keeps running. The shard's transfers
	// then keep running until the shard is ready to leave.
	NodeStays bool
	// Balancing means that the node could keep the shard: it is neither cordoned nor impaired.
	Balancing bool
}

// AskPins asks the actor of a record whether it pins its shard: whether it runs work that cannot resume. The response
// is Pins. Closed means that the actor must start no work until the next request, because the shard is about to move.
// Moving means that a move is in progress, whether or not the shard is closed yet.
type AskPins struct{ Closed, Moving bool }

// Pins is the response to AskPins. Closed is that of the request.
type Pins struct{ Yes, Closed bool }

// Respond sends the response, with the actor as its sender.
func (a *AskPins) Respond(ctx actor.Context, yes bool) {
	ctx.Request(ctx.Sender(), &Pins{Yes: yes, Closed: a.Closed})
}

// LinksChanged reports that transfers that waited for a link, or for the node, may be able to run.
type LinksChanged struct{}

// KeysChanged reports that the node may have keys for records that it could not read.
type KeysChanged struct{}

// Numbered wraps a request with a sequence number. An actor that becomes idle reports the last
// number that it has seen. If the message is nil, Numbered carries only the number.
type Numbered struct {
	Number  int
	Message any
}

// Stashed is a message that waits until an actor can handle it.
type Stashed struct {
	Message any
	Sender  *actor.PID
}
