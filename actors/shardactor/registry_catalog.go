package shardactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

type (
	// List requests entries in order.
	List struct{ Query index.Query }
	// Listed is the response to List. Shards has the shards of the entries. Next is nil if there
	// are no more entries.
	Listed struct {
		Entries []*index.Entry
		Next    *index.Cursor
		Shards  index.ShardSet
	}
)

// askWriter delays a request if another transfer writes to its destination. It asks that transfer's
// shard, because the end of a transfer becomes visible before the registry learns of it.
func (r *registry) askWriter(ctx actor.Context, op, destination string, request message.ForTransfer) bool {
	writer := r.index.Writer(destination)
	if writer == "" || writer == request.TransferID() {
		return false
	}
	run := r.shards[record.ShardOf(writer)]
	if run == nil || run.pid == nil || run.state == shardEnding {
		r.index.Release(destination, writer)
		return false
	}
	ctx.RequestWithCustomSender(run.pid, &askWriter{Writer: writer, Destination: destination, Op: op, Request: request}, ctx.Sender())
	return true
}

// onWriterGone handles the request again.
func (r *registry) onWriterGone(ctx actor.Context, msg *writerGone) {
	r.index.Release(msg.Destination, msg.Writer)
	switch request := msg.Request.(type) {
	case *message.Create:
		r.onCreate(ctx, request)
	case *message.Command:
		r.onCommand(ctx, request)
	}
}

// onList responds with the transfers of this node and their shards, so that the caller knows which
// shards are missing.
func (r *registry) onList(ctx actor.Context, msg *List) {
	out := &Listed{Shards: r.loadedShards()}
	out.Entries, out.Next = r.list(&msg.Query)
	ctx.Respond(out)
}

func (r *registry) onStatus(ctx actor.Context, msg *Status) {
	out := &clusterpb.StatusResult{}
	out.Transfers, out.Attention = r.index.Counts(msg.Namespace)
	for _, run := range r.shards {
		if run.state >= shardReady {
			out.Shards++
		}
		for _, at := range run.pinnedBy {
			out.Finishing = append(out.Finishing, at.Describe())
		}
		out.Unverified = out.Unverified || run.unverified
	}
	ctx.Respond(out)
}
