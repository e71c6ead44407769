// Package entitytest runs entity actors in a testing/synctest bubble, without shards, leases or transfers.
package entitytest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/local"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

const (
	// retryDelay is the delay before a request is retried. It is also the minimum delay before an idle entity is
	// reactivated.
	retryDelay = 100 * time.Millisecond
	// maxRecords is larger than the number of records in any test.
	maxRecords = 1000
)

// Host is one incarnation of a node that has all entities of a store. Like a shard, it starts an actor
// for a request, stops it when it is idle, and starts it again when it is due. It implements
// [entity.Requester] and [entity.Lister].
type Host struct {
	// Config is the configuration for the host's entities.
	Config *entity.Config

	t      *testing.T
	system *actor.ActorSystem
	// ctx is canceled when the host is killed.
	ctx  context.Context
	kill context.CancelFunc
	// pids lists the top-level actors. The first one is the parent of all entity actors.
	pids     []*actor.PID
	newActor func(entity.Start) actor.Actor
	rows     map[record.Address]*row
}

// row holds the host's bookkeeping for one entity.
type row struct {
	// pid is nil while the entity is idle. sent is the number of requests sent to the actor.
	pid    *actor.PID
	sent   int
	expiry record.Expiry
	timer  *time.Timer
}

// due is sent when it is time to start an entity's actor.
type due struct{ at record.Address }

// NewHost returns a host that is killed at the end of the test.
func NewHost(t *testing.T, records storage.RecordStore, incarnation string) *Host {
	store := actorstest.Records()
	store.Records = records
	h := &Host{t: t, rows: map[record.Address]*row{}}
	h.ctx, h.kill = context.WithCancel(context.WithoutCancel(t.Context())) // Kill must still stop the actors
	h.system = local.New(store.Logger).System
	h.Config = &entity.Config{
		Self:       ownership.Owner{Node: "n1", Incarnation: incarnation},
		Alone:      true,
		Records:    store,
		Retention:  record.Retention{Period: 7 * 24 * time.Hour},
		Logger:     store.Logger,
		Random:     store.Random,
		OtherOwner: func(context.Context, *recordpb.Envelope) ownership.Owner { return ownership.Nobody },
		NewScope:   func() *owner.Scope { return owner.NewScope(h.ctx) },
		Lists:      h.spawn(func() actor.Actor { return actor.ReceiveFunc(h.receive) }),
	}
	t.Cleanup(func() {
		h.Kill()
		Settle(10 * time.Second) // the goroutines of the library end without being stopped
	})
	return h
}

// Settle advances the fake clock by d and waits until all goroutines are blocked.
func Settle(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// Admission starts the actor that grants slots. limit is both the number of slots and the per-host connection limit.
func (h *Host) Admission(limit int) *actor.PID {
	self := h.Config.Self
	pid := h.spawn(admission.NewSlots(admission.Config{Node: self.Node, Slots: limit, HostRules: actorstest.HostConnections(limit)}))
	member := placement.Member{Name: self.Node, Incarnation: self.Incarnation, State: placement.Alive}
	h.system.Root.Send(pid, &placement.Topology{Version: 1, Members: []placement.Member{member}})
	return pid
}

// spawn starts an actor that is stopped when the host is killed.
func (h *Host) spawn(producer actor.Producer) *actor.PID {
	pid := h.system.Root.Spawn(actor.PropsFromProducer(producer, actor.WithSupervisor(failOnCrash{h.t})))
	h.pids = append(h.pids, pid)
	return pid
}

// failOnCrash is a supervisor strategy that fails the test.
type failOnCrash struct{ t *testing.T }

func (f failOnCrash) HandleFailure(
	_ *actor.ActorSystem, parent actor.Supervisor, pid *actor.PID, _ *actor.RestartStatistics, reason, _ any,
) {
	f.t.Errorf("%s has crashed: %v", pid.Id, reason)
	parent.StopChildren(pid)
}

// Start starts an actor for each entity that has a record, using newActor to create it.
func (h *Host) Start(newActor func(entity.Start) actor.Actor) {
	h.newActor = newActor
	all, err := h.addresses(h.ctx)
	if err != nil {
		h.t.Fatal(err)
	}
	for _, at := range all {
		h.system.Root.Send(h.pids[0], &due{at})
	}
}

// Kill stops the host immediately, simulating a process crash.
func (h *Host) Kill() {
	if h.ctx.Err() != nil {
		return
	}
	h.kill()
	for _, pid := range h.pids {
		_ = h.system.Root.StopFuture(pid).Wait() // a timeout shows up as a leaked goroutine
	}
	h.system.Shutdown()
}

func (h *Host) receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *message.EntityRequest:
		r := h.wake(ctx, msg.At)
		r.sent++
		ctx.RequestWithCustomSender(r.pid, &message.Numbered{Number: r.sent, Message: msg}, ctx.Sender())
	case *due:
		h.wake(ctx, msg.at)
	case *entity.Idle:
		r := h.rows[msg.At]
		if r.pid == nil || !r.pid.Equal(ctx.Sender()) || r.sent != msg.LastSeen {
			return
		}
		ctx.Stop(r.pid)
		r.pid = nil
		if !msg.Until.IsZero() {
			r.timer = owner.SendLater(ctx, max(time.Until(msg.Until), retryDelay), &due{msg.At})
		}
	case *entity.Faulty:
		h.t.Errorf("the record of %s is invalid: %v", msg.At, msg.Err)
	case *actor.Stopping:
		for _, r := range h.rows {
			entity.StopTimers(r.timer)
		}
	}
}

// wake starts an entity's actor if it is not running, and returns the entity's row.
func (h *Host) wake(ctx actor.Context, at record.Address) *row {
	if h.rows[at] == nil {
		h.rows[at] = &row{}
	}
	r := h.rows[at]
	if r.pid == nil {
		entity.StopTimers(r.timer)
		start := entity.Start{At: at, Reports: ctx.Self(), Expiry: &r.expiry}
		r.pid = ctx.Spawn(actor.PropsFromProducer(func() actor.Actor { return h.newActor(start) }))
		r.sent = 0
	}
	return r
}

// Request implements [entity.Requester]. Requests for transfers always fail with a not-found error.
func (h *Host) Request(ctx context.Context, request message.ForTransfer) (*message.Result, error) {
	if _, ok := request.(*message.EntityRequest); !ok {
		return nil, record.NotFound(request.TransferID())
	}
	results := make(chan *message.Result, 1)
	sender := h.system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if result, ok := ctx.Message().(*message.Result); ok {
			results <- result
		}
	}))
	defer h.system.Root.Stop(sender)
	for {
		h.system.Root.RequestWithCustomSender(h.pids[0], request, sender)
		select {
		case result := <-results:
			if result.Err == nil {
				return result, nil
			}
			if !errors.Is(result.Err, record.ErrNotHere) || retry.Sleep(ctx, retryDelay) != nil {
				return nil, result.Err
			}
		case <-ctx.Done():
			return nil, record.OutcomeUnknown(request.TransferID())
		case <-h.ctx.Done():
			return nil, record.OutcomeUnknown(request.TransferID())
		}
	}
}

// Entities implements [entity.Lister].
func (h *Host) Entities(ctx context.Context, q entity.Query) ([]string, bool, error) {
	all, err := h.addresses(ctx)
	var ids []string
	for _, at := range all {
		if at.Kind == q.Kind && at.ID > q.After {
			ids = append(ids, at.ID)
		}
	}
	slices.Sort(ids)
	return ids[:min(len(ids), q.Limit)], len(ids) > q.Limit, err
}

func (h *Host) addresses(ctx context.Context) (all []record.Address, _ error) {
	keys, err := h.Config.Records.Records.List(ctx, "shards/", "", maxRecords)
	for _, key := range keys {
		if at := record.AddressOf(key); at.Kind != record.KindTransfer {
			all = append(all, at)
		}
	}
	return all, err
}
