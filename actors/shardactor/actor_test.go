package shardactor

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/actorstest"
	"godwit/actors/completionactor"
	"godwit/actors/groupactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/actors/taskactor"
	"godwit/actors/transferactor"
	"godwit/internal/invariants/invariantstest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// parent stands in for the actors that a shard reports to: the registry, admission and groups.
type parent struct {
	mu sync.Mutex
	reports
	// groupDelay is how long a request takes to reach a group.
	groupDelay time.Duration
}

// reports has the messages of a shard.
type reports struct {
	entries       map[string]*index.Entry
	loaded, empty bool
	// slots are the transfers that requested a slot, groups those that were reported to a group.
	slots, groups []string
}

// take returns the reports when nothing runs any more, and resets the requests for slots.
func (a *parent) take() reports {
	synctest.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	out := a.reports
	out.entries = maps.Clone(a.entries)
	a.slots = nil
	slices.Sort(out.slots)
	return out
}

func (a *parent) Receive(ctx actor.Context) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch msg := ctx.Message().(type) {
	case *Loaded:
		a.loaded = true
	case *empty:
		a.empty = true
	case *admission.Request:
		a.slots = append(a.slots, msg.ID)
	}
}

func (a *parent) Put(e *index.Entry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.entries[e.ID] = e
}

func (a *parent) Remove(e *index.Entry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.entries, e.ID)
}

func (a *parent) Entry(id string) *index.Entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.entries[id]
}

func (a *parent) Shard(int) []*index.Entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.entries))
}

func (*parent) PutEntity(index.Summary)     {}
func (*parent) RemoveEntity(record.Address) {}

func (a *parent) Request(ctx context.Context, r message.ForTransfer) (*message.Result, error) {
	select {
	case <-time.After(a.groupDelay):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.groups = append(a.groups, r.(*message.EntityRequest).At.ID)
	return &message.Result{}, nil
}

func (*parent) Members(context.Context, record.Address) ([]message.Member, *errcode.Error) {
	return nil, nil
}

// fixture is a shard with its environment.
type fixture struct {
	*testing.T
	*parent
	system  *actor.ActorSystem
	records *record.Store
	shard   *actor.PID
	// actor may be read while nothing runs.
	actor *shard
	// entities may be changed until the shard starts an entity.
	entities *entity.Config
	// otherEnded: the node "alive" has ended.
	otherEnded atomic.Bool
}

func inShard(t *testing.T, test func(w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{T: t, parent: &parent{reports: reports{entries: map[string]*index.Entry{}}}, records: actorstest.Records()}
		quiet := slog.New(slog.DiscardHandler)
		w.system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet }))
		self := ownership.Owner{Node: "n", Incarnation: "2"}
		newScope := func() *owner.Scope { return owner.NewScope(t.Context()) }
		parent := w.system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return w.parent }))
		w.entities = &entity.Config{Self: self, Records: w.records, Logger: quiet, NewScope: newScope, Lists: parent}
		w.actor = New(&Config{
			Config: transferactor.Config{
				Self: self, Started: time.Now(), Records: w.records, Logger: quiet, Random: w.records.Random, NewScope: newScope, Admission: parent,
				Claims:      &ownership.Claims{Node: self.Node, Serves: func(o ownership.Owner) bool { return !w.alive(o.Node) }, Nodes: &ownership.Nodes{Records: w.records.Records}},
				CallTimeout: time.Second,
				Links:       admission.NewLinks(),
				Stores:      ends.Stores{Backends: actorstest.Backends(nil, nil)},
				Postpone:    func(string) bool { return false },
				Cordoned:    func() bool { return false },
				Shortage:    func(*request.Spec) string { return "" },
				Transferred: func(string, request.Kind, int64) {},
				Publish:     func(string, *record.View) {},
			},
			Entities:    w.entities,
			Groups:      &groupactor.Config{Config: w.entities, Cluster: w.parent},
			Completions: &completionactor.Config{Config: w.entities, Cluster: w.parent},
			Tasks:       &taskactor.Config{Config: w.entities, Cluster: w.parent},
			Registry:    parent, Index: w.parent,
			OnUnreadable: func(record.Address, record.Reason) {},
		}, 0)().(*shard)
		w.shard = w.system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return w.actor }))
		defer func() {
			_ = w.system.Root.StopFuture(w.shard).Wait()
			w.system.Shutdown()
			<-time.After(10 * time.Second) // what the library has started ends by itself
		}()
		test(w)
	})
}

// alive reports whether another node has not ended.
func (w *fixture) alive(node string) bool { return node == "alive" && !w.otherEnded.Load() }

// ask sends a request to the shard.
func (w *fixture) ask(msg any) *message.Result {
	w.Helper()
	answer, err := w.system.Root.RequestFuture(w.shard, msg, time.Minute).Result()
	if err != nil {
		w.Fatal(err)
	}
	return answer.(*message.Result)
}

// write records a transfer with a node as its owner.
func (w *fixture) write(spec request.Spec, phase transfer.Phase, node string) {
	state := actorstest.Transfer(spec, phase)
	actorstest.Write(w.records, &state, &recordpb.Owner{Node: node, Incarnation: "1"})
}

// TestLoad loads the records of an earlier owner, and starts what must run.
func TestLoad(t *testing.T) {
	inShard(t, func(w *fixture) {
		w.write(request.Spec{ID: "long-ago", Group: "q"}, transfer.PhaseRunning, "dead")
		<-time.After(time.Hour)
		w.write(request.Spec{ID: "ran"}, transfer.PhaseRunning, "dead")
		w.write(request.Spec{ID: "waits"}, transfer.PhaseQueued, "dead")
		w.write(request.Spec{ID: "ended"}, transfer.PhaseCompleted, "dead")
		w.write(request.Spec{ID: "theirs"}, transfer.PhaseRunning, "alive")
		w.write(request.Spec{ID: "member", Group: "p"}, transfer.PhaseRunning, "dead")
		if _, err := w.records.Records.Create(t.Context(), record.TransferKey("damaged"), []byte("?")); err != nil {
			t.Fatal(err)
		}
		ids := []string{"long-ago", "ran", "waits", "ended", "theirs", "member", "damaged"}
		var keys []string
		for _, id := range ids {
			keys = append(keys, "t/"+id)
		}
		w.system.Root.Send(w.shard, &load{Keys: keys})
		got := w.take()
		if !got.loaded || len(got.entries) != len(ids) {
			t.Fatalf("loaded %v: %v", got.loaded, got.entries)
		}
		for id, want := range map[string]string{"ran": "QUEUED", "ended": "COMPLETED", "theirs": "RUNNING", "damaged": "FAILED"} {
			if status := got.entries[id].Phase(); string(status) != want {
				t.Errorf("%s is %s, want %s", id, status, want)
			}
		}
		if !slices.Equal(got.slots, []string{"member", "ran", "waits"}) {
			t.Errorf("slots are wanted for %v", got.slots)
		}
		if !slices.Equal(got.groups, []string{"q"}) {
			t.Errorf("groups %v are asked for turns", got.groups)
		}
		w.otherEnded.Store(true)
		<-time.After(2 * time.Second)
		if got := w.take(); !slices.Equal(got.slots, []string{"theirs"}) {
			t.Errorf("after the end of its owner slots are wanted for %v", got.slots)
		}
	})
}

// TestPermitKept checks that a member runs again if it fails while it has its turn, and requests the
// turn again only after its backoff has already elapsed.
func TestPermitKept(t *testing.T) {
	inShard(t, func(w *fixture) {
		w.write(request.Spec{ID: "a", Group: "q"}, transfer.PhaseQueued, "dead")
		w.system.Root.Send(w.shard, &load{Keys: []string{"t/a"}})
		if got := w.take(); !slices.Equal(got.groups, []string{"q"}) {
			t.Fatalf("groups %v are asked for turns", got.groups)
		}
		w.ask(&message.PermitRequest{ID: "a", Group: "q", Granted: true})
		w.take()
		w.system.Root.Send(w.shard, &transferactor.PermitWanted{ID: "a", NotBefore: time.Now().Add(-time.Second), Started: true})
		if got := w.take(); !slices.Equal(got.slots, []string{"a"}) {
			t.Errorf("slots are wanted for %v", got.slots)
		}
	})
}

// TestCreate checks that a creation gets its response once it is recorded.
func TestCreate(t *testing.T) {
	inShard(t, func(w *fixture) {
		state := actorstest.Transfer(request.Spec{ID: "a"}, transfer.PhaseIdle)
		if res := w.ask(&message.Create{ID: "a", View: record.View{State: state}}); res.Err != nil || !res.Created {
			t.Fatalf("Create of a new transfer = %+v, want Created and no error", res)
		}
		if rec, err := w.records.Read(t.Context(), "a"); err != nil || rec.Envelope.GetOwner().GetNode() != "n" {
			t.Errorf("recorded: %v, %v", rec, err)
		}
	})
}

// TestCreateWaitsForGroup checks that a transfer group learns of a new member before its creator can add the next one,
// and that an unreachable group only delays the response briefly.
func TestCreateWaitsForGroup(t *testing.T) {
	for _, tt := range []struct {
		name        string
		spec        request.Spec
		delay, want time.Duration
	}{
		{"no group", request.Spec{}, time.Hour, 0},
		{"local group", request.Spec{Group: "q"}, 0, 0},
		{"distant group", request.Spec{Group: "q"}, 40 * time.Millisecond, 40 * time.Millisecond},
		{"unreachable group", request.Spec{Group: "q"}, time.Hour, maxReportWait},
		{"also a completion group", request.Spec{Group: "q", CompletionGroup: "c"}, 40 * time.Millisecond, 80 * time.Millisecond},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inShard(t, func(w *fixture) {
				w.groupDelay = tt.delay
				tt.spec.ID = "a"
				state := actorstest.Transfer(tt.spec, transfer.PhaseQueued)
				start := time.Now()
				res := w.ask(&message.Create{ID: "a", View: record.View{State: state}})
				if took := time.Since(start); res.Err != nil || !res.Created || took != tt.want {
					w.Errorf("Create = %+v after %v, want Created after %v", res, took, tt.want)
				}
			})
		})
	}
}

// TestGet reads transfers, including one that another node has accepted for this shard.
func TestGet(t *testing.T) {
	inShard(t, func(w *fixture) {
		if res := w.ask(&message.Get{ID: "b"}); !errors.Is(res.Err, &errcode.Error{Code: errcode.NotFound}) {
			t.Errorf("Get of an unknown transfer = %+v, want %s", res, errcode.NotFound)
		}
		w.write(request.Spec{ID: "b"}, transfer.PhaseIdle, "other")
		if res := w.ask(&message.Get{ID: "b"}); res.Err != nil || res.View.State.Spec.ID != "b" {
			t.Errorf("Get of another node's transfer = %+v, want the snapshot of b", res)
		}
		w.records.Records = storagetest.NewFaults(t, func(storagetest.Call) storagetest.Fault { return storagetest.Refused() }).Records(w.records.Records)
		if res := w.ask(&message.Get{ID: "c"}); !errors.Is(res.Err, &errcode.Error{Code: errcode.StoreUnavailable}) {
			t.Errorf("denied without the store: %+v", res)
		}
	})
}

// TestLeave: a shard that is released accepts nothing new.
func TestLeave(t *testing.T) {
	inShard(t, func(w *fixture) {
		w.system.Root.Send(w.shard, &message.StopAll{})
		if !w.take().empty {
			t.Error("it does not say that it has nothing left")
		}
		state := actorstest.Transfer(request.Spec{ID: "late"}, transfer.PhaseIdle)
		if res := w.ask(&message.Create{ID: "late", View: record.View{State: state}}); !errors.Is(res.Err, record.ErrNotHere) {
			t.Errorf("Create after StopAll = %+v, want ErrNotHere", res)
		}
	})
}

// TestStopStartsNothing: a stopped shard still gets messages until its actors have ended. An actor or a
// timer that it starts then would outlive it.
func TestStopStartsNothing(t *testing.T) {
	inShard(t, func(w *fixture) {
		var started atomic.Int32
		busy := make(chan struct{})
		w.entities.NewScope = func() *owner.Scope {
			started.Add(1)
			<-busy
			return owner.NewScope(w.Context())
		}
		get := func(id string) *message.EntityRequest {
			return &message.EntityRequest{At: record.Address{Kind: record.KindGroup, ID: id}, Op: message.OpGet}
		}
		root := w.system.Root
		root.Send(w.shard, get("a"))
		synctest.Wait()
		root.Stop(w.shard)
		child := w.system.NewLocalPID(w.shard.Id + "/" + string(record.KindGroup) + "-a.1")
		root.RequestWithCustomSender(w.shard, &entity.Idle{At: get("a").At, LastSeen: 1, Until: time.Now().Add(time.Hour)}, child)
		root.Send(w.shard, get("b"))
		synctest.Wait()
		close(busy)
		synctest.Wait()
		if n := started.Load(); n != 1 {
			w.Errorf("%d actors were started, want only the first", n)
		}
		subscription := w.system.EventStream.Subscribe(func(event any) { w.Errorf("after the end of the shard: %#v", event) })
		defer w.system.EventStream.Unsubscribe(subscription)
		<-time.After(2 * time.Hour)
	})
}

// TestUnknownMessageIsReported checks that a shard reports a message without a handler, but none of protoactor's own.
func TestUnknownMessageIsReported(t *testing.T) {
	inShard(t, func(w *fixture) {
		synctest.Wait()
		w.entities.OtherOwner = func(context.Context, *recordpb.Envelope) ownership.Owner { return ownership.Nobody }
		root := w.system.Root
		root.RequestWithCustomSender(w.system.NewLocalPID("stopped"), &message.AskPins{}, w.shard) // causes a DeadLetterResponse
		// This starts a child, whose passivation causes a Terminated message.
		w.ask(&message.EntityRequest{At: record.Address{Kind: record.KindTask, ID: "k"}, Op: message.OpGet})
		synctest.Wait()
		invariantstest.WantViolation(t, "time.Duration", func() {
			root.Send(w.shard, time.Second)
			synctest.Wait()
		})
		root.Poison(w.shard)
		synctest.Wait()
	})
}
