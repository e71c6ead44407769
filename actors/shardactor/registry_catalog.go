package shardactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

type (
	// List requests a sorted page of index entries.
	List struct{ Query index.Query }
	// Listed is the response to List. Shards is the set of shards that were searched. Next is nil if there are no more
	// entries.
	Listed struct {
		Entries []*index.Entry
		Next    *index.Cursor
		Shards  index.ShardSet
	}
)

// askWriter defers a request if another transfer is writing to its destination, and reports whether it did. It checks
// with that transfer's shard, because clients can see a transfer finish before the registry does.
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

// onWriterGone releases the destination and retries the deferred request.
func (r *registry) onWriterGone(ctx actor.Context, msg *writerGone) {
	r.index.Release(msg.Destination, msg.Writer)
	switch request := msg.Request.(type) {
	case *message.Create:
		r.onCreate(ctx, request)
	case *message.Command:
		r.onCommand(ctx, request)
	}
}

// onList responds with this node's transfers and the shards that were searched, so that the caller can tell which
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
