package shardactor

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/transfer"
	"godwit/transfer/clock"
)

// registry runs this node's shards. It holds the state that spans shards: the sort orders for listings, and which
// transfer writes to which destination.
type registry struct {
	cfg         *RegistryConfig
	self        ownership.Owner // this incarnation of the node
	shardConfig *Config
	topology    placement.Topology

	manager      *ownership.Manager // acquires and releases shards; nil if the node is fenced or standalone
	managerScope *owner.Scope       // the manager's scope
	complete     bool               // this node has acquired all its shards
	loaded       bool               // all acquired shards are loaded
	shards       map[int]*shardRow
	numbers      map[string]int // the shards that have an actor, by actor ID
	spawned      int            // the number of actors started, which makes their names unique

	lists       *owner.Scope // for listing keys; canceled when this incarnation ends
	listings    int          // the number of listings started
	loading     []int        // shards waiting for a permit to load
	permits     int          // permits in use
	urgent      map[int]bool // shards with interrupted transfers
	loadWaiters []*actor.PID
	index       *index.Index     // all transfers on this node
	summaries   *index.Summaries // persists the summaries in index

	stopWaiters []*actor.PID // notified once all shards have stopped
	leaving     bool         // the node is about to stop, and starts no more shards
	leaveWaiter *actor.PID   // the sender of Leave
	fenced      bool
	stopping    bool
}

// Requests to the registry itself.
type (
	// AwaitLoaded requests a response once all of this node's shards are loaded.
	AwaitLoaded struct{}
	// loaded is the response to AwaitLoaded.
	loaded struct{}
	// allStopped is the response to message.StopAll.
	allStopped struct{}
	// Status requests a clusterpb.StatusResult. It counts the transfers of one namespace, or of all
	// if Namespace is "".
	Status struct{ Namespace string }
	// FindSummaries requests this incarnation's *index.Summaries.
	FindSummaries struct{}
)

// NewRegistry returns the producer for a node's registry actor.
func NewRegistry(cfg *RegistryConfig) actor.Producer {
	return func() actor.Actor {
		r := &registry{cfg: cfg, self: cfg.Self}
		r.reset()
		return r
	}
}

// reset removes all shards and their transfers.
func (r *registry) reset() {
	if r.index != nil {
		r.index.Close()
	}
	if r.lists != nil {
		r.lists.Stop()
	}
	r.lists = ownership.NewScope(r.self.Incarnation)
	r.shards = make(map[int]*shardRow, record.Shards)
	r.numbers = map[string]int{}
	r.loading = nil
	r.permits = 0
	r.urgent = map[int]bool{}
	r.complete = false
	r.loaded = false
	r.index = index.NewIndex(r.cfg.Meter)
}

// configure creates the shard configuration for this incarnation.
func (r *registry) configure(ctx actor.Context) {
	r.shardConfig = r.cfg.Shards(r.self, ctx.Self())
	r.shardConfig.Index = r.index
	r.shardConfig.Verifying = make(chan struct{}, parallelVerifications)
	r.shardConfig.Sweeping = make(chan struct{}, parallelSweeps)
	summaries := index.NewSummaries(r.cfg.Records, r.index, r.cfg.StoreOverNetwork)
	summaries.KeepPacked = r.shardConfig.OnDemand
	r.summaries = summaries
	r.lists.Go(ctx, func(c context.Context) any {
		summaries.Run(c)
		return nil
	})
}

func (r *registry) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		r.configure(ctx)
	case *actor.Stopping:
		r.stopping = true
		r.stopManager()
		r.lists.Stop()
	case *actor.Terminated:
		r.onTerminated(ctx, msg)
	case *message.Create:
		r.onCreate(ctx, msg)
	case *message.Command:
		r.onCommand(ctx, msg)
	case *message.Get, *message.RecordsChanged, *message.EntityRequest, *message.PermitRequest:
		r.forward(ctx, msg.(message.ForTransfer))
	case *List:
		r.onList(ctx, msg)
	case *writerGone:
		r.onWriterGone(ctx, msg)
	case *keysListed:
		r.onKeysListed(ctx, msg)
	case *Loaded:
		r.onShardLoaded(ctx, msg)
	case *empty:
		r.onShardEmpty(ctx, msg)
	case *pinned:
		r.onPinned(ctx, msg)
	case *releaseDue:
		r.onReleaseDue(ctx, msg)
	case *summariesExpire:
		r.onSummariesExpire(ctx, msg)
	case *FindExpired:
		r.onFindExpired(ctx, msg)
	case *AwaitLoaded:
		r.onAwaitLoaded(ctx)
	case *placement.Topology:
		r.onTopology(ctx, msg)
	case *ownership.LeaseLost:
		r.onLeaseLost(ctx)
	case *ownership.LeaseRegained:
		r.onLeaseRegained(ctx, msg)
	case *message.LinksChanged, *message.KeysChanged, clock.Jumped:
		r.tellShards(ctx, msg)
	case *Leave:
		r.onLeave(ctx)
	case *message.StopAll:
		r.onStopAll(ctx)
	default:
		r.receiveSets(ctx)
	}
	r.answerLeave(ctx)
}

func (r *registry) onAwaitLoaded(ctx actor.Context) {
	r.loadWaiters = append(r.loadWaiters, ctx.Sender())
	r.answerLoaded(ctx)
}

// forward sends a request to its transfer's shard. It returns false if the shard is not available on this node.
func (r *registry) forward(ctx actor.Context, msg message.ForTransfer) bool {
	run := r.shards[record.ShardOf(msg.TransferID())]
	if run == nil || run.state < shardReady || run.state == shardEnding {
		// The shard cannot serve requests until it has loaded its transfers.
		ctx.Respond(&message.Result{
			Err:    record.NotHere(msg.TransferID()),
			Holder: r.cfg.Owners.Owner(record.ShardOf(msg.TransferID())).Node,
		})
		return false
	}
	ctx.RequestWithCustomSender(r.actorOf(ctx, record.ShardOf(msg.TransferID()), run), msg, ctx.Sender())
	return true
}

// onCreate forwards a create request, unless another transfer is writing to the same destination.
func (r *registry) onCreate(ctx actor.Context, msg *message.Create) {
	if r.cfg.Alone && !r.allLoaded() {
		// A standalone node must reject a transfer whose destination is in use, and cannot tell until all shards are
		// loaded. A cluster node does not wait, since it can never be sure.
		ctx.Respond(&message.Result{Err: record.NotHere(msg.ID)})
		return
	}
	destination := index.DestinationKey(&msg.State)
	isNew := r.index.Entry(msg.ID) == nil && !msg.State.Phase.Terminal()
	if isNew && r.askWriter(ctx, "create transfer", destination, msg) {
		return
	}
	if isNew {
		r.index.Claim(destination, msg.ID)
	}
	if !r.forward(ctx, msg) && isNew {
		r.index.Release(destination, msg.ID)
	}
}

// onCommand forwards a command. A retry is rejected if another transfer is writing to the same destination; otherwise
// the retried transfer claims it.
func (r *registry) onCommand(ctx actor.Context, msg *message.Command) {
	_, retry := msg.Event.(transfer.Retry)
	if e := r.index.Entry(msg.ID); e != nil && retry && e.Terminal() {
		if r.askWriter(ctx, "retry transfer", e.Destination, msg) {
			return
		}
		r.index.Claim(e.Destination, msg.ID)
	}
	r.forward(ctx, msg)
}

// onLeaseLost stops all shards immediately, because nothing may be written without a lease.
func (r *registry) onLeaseLost(ctx actor.Context) {
	if r.fenced {
		return
	}
	r.fenced = true
	r.stopManager()
	ctx.Send(r.cfg.Admission, &admission.Reset{})
	for _, run := range r.shards {
		run.expiring.stop()
		if run.pid != nil {
			ctx.Stop(run.pid)
		}
	}
	r.reset()
	r.cfg.Logger.Warn("lease lost: stopping all transfers until it is reacquired")
}

// onLeaseRegained restarts the registry under a new incarnation ID, so all records must be claimed again.
func (r *registry) onLeaseRegained(ctx actor.Context, msg *ownership.LeaseRegained) {
	if !r.fenced || r.stopping {
		return
	}
	r.fenced = false
	r.self.Incarnation = msg.Incarnation
	r.configure(ctx)
	r.updateOwnership(ctx)
	r.cfg.Logger.Info("lease reacquired: resuming transfers", slog.String("incarnation", msg.Incarnation))
}

func (r *registry) onStopAll(ctx actor.Context) {
	r.stopping = true
	r.stopManager()
	r.stopWaiters = append(r.stopWaiters, ctx.Sender())
	for n := range r.shards {
		r.releaseShard(ctx, n)
	}
	r.answerStopped(ctx)
}

func (r *registry) answerStopped(ctx actor.Context) {
	if len(r.shards) > 0 || len(r.stopWaiters) == 0 {
		return
	}
	for _, pid := range r.stopWaiters {
		if pid != nil {
			ctx.Send(pid, &allStopped{})
		}
	}
	r.stopWaiters = nil
}

// reportedRunning is the maximum number of running transfers listed in a node's lease.
const reportedRunning = 256

func (r *registry) onReportRunning(ctx actor.Context) {
	counts, _ := r.index.Counts("")
	ctx.Respond(&ownership.Running{
		IDs:  r.index.SomeRunning(reportedRunning),
		Busy: counts[transfer.PhaseRunning.Status()] > 0,
	})
}

// actorOf returns a shard's actor, starting it if necessary.
func (r *registry) actorOf(ctx actor.Context, n int, run *shardRow) *actor.PID {
	if run.pid != nil {
		return run.pid
	}
	r.spawned++
	props := actor.PropsFromProducer(owner.LogCrashes(r.cfg.Logger, New(r.shardConfig, n)), actor.WithDispatcher(r.shardConfig.Pool))
	pid, err := ctx.SpawnNamed(props, fmt.Sprintf("s%03x.%d", n, r.spawned))
	if err != nil {
		panic(err) // names are never reused
	}
	run.pid = pid
	r.numbers[pid.Id] = n
	run.entities = map[record.Address]entity.Health{}
	return pid
}
