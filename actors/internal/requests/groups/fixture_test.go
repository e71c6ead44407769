package groups_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/actorstest"
	"godwit/actors/completionactor"
	"godwit/actors/groupactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/taskactor"
	"godwit/internal/webhook"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// fixture has a node that runs only groups and tasks, and the receiver of their webhooks. Members are
// records that the test writes.
type fixture struct {
	*testing.T
	store *record.Store
	// hook and actions apply to the next node. hook returns the fault for each call to the state store.
	hook    func(storagetest.Call) storagetest.Fault
	actions taskactor.Actions
	// answer returns the response to the n-th delivery, counted from 1; nil accepts all.
	answer func(n int) (webhook.Answer, error)

	// host is the node, and requests sends requests to it. lives counts the nodes.
	host     *entitytest.Host
	requests *groups.Requests
	lives    int

	mu         sync.Mutex
	deliveries []webhook.Delivery
	// writes has the key of each write of a record.
	writes []string
}

// deliveredEvent is the content of a delivery.
type deliveredEvent struct {
	Completion string
	Total      int
	Members    [][]byte
}

// inBubble runs a test in virtual time.
func inBubble(t *testing.T, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		event := func(id string, _ time.Time, c *groups.Completion, members [][]byte) (webhook.Event, error) {
			data, err := json.Marshal(deliveredEvent{c.State.Spec.ID, c.Total, members})
			return webhook.Event{ID: id, Data: data}, err
		}
		f := &fixture{T: t, store: actorstest.Records()}
		f.actions = taskactor.Actions{
			Deliver:  f.deliver,
			Member:   func(m *record.View) ([]byte, error) { return []byte(m.State.Spec.ID), nil },
			Finished: event,
			Summary: func(id string, at time.Time, c *groups.Completion) (webhook.Event, error) {
				return event(id, at, c, nil)
			},
		}
		test(f)
	})
}

// start starts the node, or another one after it was killed.
func (f *fixture) start() {
	faults := storagetest.NewFaults(f.T, f.hook)
	observer := storagetest.NewFaults(nil, func(call storagetest.Call) storagetest.Fault {
		if call.Op == storagetest.OpCreate || call.Op == storagetest.OpSwap {
			f.mu.Lock()
			f.writes = append(f.writes, call.Name)
			f.mu.Unlock()
		}
		return storagetest.Fault{}
	})
	f.lives++
	f.host = entitytest.NewHost(f.T, observer.Records(faults.Records(f.store.Records)), fmt.Sprint("life-", f.lives))
	node := cluster{f.host}
	shared := f.host.Config
	completions := &completionactor.Config{Config: shared, Cluster: node, Meter: unmetered{}, Reached: func(string) {}}
	tasks := &taskactor.Config{
		Config:  shared,
		Cluster: node,
		Delivery: &taskactor.Deliverer{
			HostRules: func() *hostlimit.Rules { return nil },
			Node:      shared.Self.Node,
			Cluster:   node,
			Records:   shared.Records,
			Actions:   f.actions,
			Logger:    shared.Logger,
		},
		Meter:   unmetered{},
		Reached: func(string) {},
	}
	f.host.Start(func(start entity.Start) actor.Actor {
		switch start.At.Kind {
		case record.KindGroup:
			return groupactor.New(&groupactor.Config{Config: shared, Cluster: node}, start)
		case record.KindCompletion:
			return completionactor.New(completions, start)
		}
		return taskactor.New(tasks, start)
	})
	allow := func(string, *task.Spec) *errcode.Error { return nil }
	f.requests = groups.NewRequests(node, shared.Records.Sealer, allow, time.Minute)
}

// cluster is a node that knows no transfer.
type cluster struct{ *entitytest.Host }

func (cluster) Members(context.Context, record.Address) ([]message.Member, *errcode.Error) {
	return nil, nil
}

func (cluster) List(context.Context, index.Query) (index.Page, error) { return index.Page{}, nil }

func (cluster) Get(_ context.Context, id string) (*record.View, error) {
	return nil, record.NotFound(id)
}

func (cluster) Command(_ context.Context, id string, _ transfer.Event, _ string) (*record.View, error) {
	return nil, record.NotFound(id)
}

func (cluster) Create(context.Context, request.Spec, bool) (*record.View, bool, error) {
	return nil, false, errors.ErrUnsupported
}

type unmetered struct{}

func (unmetered) GroupTrigger(string) {}
func (unmetered) TaskDelivery(string) {}

func (f *fixture) completion(id string, change ...func(*completion.Spec)) {
	f.Helper()
	hook := &task.Spec{
		Kind:   task.Webhook,
		URL:    "https://receiver.example/done",
		Secret: "whsec_" + strings.Repeat("A", 32),
	}
	spec := completion.Spec{ID: id, Policy: completion.AllFinished, Task: hook}
	for _, apply := range change {
		apply(&spec)
	}
	if _, created, err := f.requests.CreateCompletion(f.Context(), spec); err != nil || !created {
		f.Fatalf("completion group %s: %v, created %v", id, err, created)
	}
}

// record writes the record of a member in a phase.
func (f *fixture) record(group, id string, phase transfer.Phase) {
	f.Helper()
	key := record.TransferKey(id)
	if old, err := f.store.Records.Get(f.Context(), key); err == nil {
		if err := f.store.Delete(f.Context(), key, old.Version); err != nil {
			f.Fatal(err)
		}
	}
	state := actorstest.Transfer(request.Spec{ID: id, CompletionGroup: group}, phase)
	actorstest.Write(f.store, &state, f.host.Config.Self.Record())
}

// join adds a member to a group, and reports its phase as a shard does.
func (f *fixture) join(group, id string, phase transfer.Phase) {
	f.Helper()
	f.record(group, id, phase)
	if err := groups.Join(f.Context(), f.host, group, id); err != nil {
		f.Fatal(err)
	}
	at := record.Address{Kind: record.KindCompletion, ID: group}
	report := &clusterpb.MemberCall{Id: id, Status: string(phase)}
	if err := entity.Ask(f.Context(), f.host, at, message.OpMember, report, nil); err != nil {
		f.Fatal(err)
	}
}

// fired creates a group with some members that have completed, and enables it.
func (f *fixture) fired(id string, members int, change ...func(*completion.Spec)) {
	f.Helper()
	f.completion(id, change...)
	for i := range members {
		f.join(id, fmt.Sprintf("%s-%03d", id, i), transfer.PhaseCompleted)
	}
	f.enable(id)
}

// wantCompletion waits until a group is in a phase.
func (f *fixture) wantCompletion(id string, want completion.Phase) groups.Completion {
	f.Helper()
	for end := time.Now().Add(10 * time.Minute); ; entitytest.Settle(time.Second) {
		got := f.getCompletion(id)
		if got.State.Phase == want {
			return got
		}
		if time.Now().After(end) {
			f.Fatalf("completion group %s is %s, not %s: %+v", id, got.State.Phase, want, got)
		}
	}
}

// writesTo counts the writes of records whose keys end with suffix.
func (f *fixture) writesTo(suffix string) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, key := range f.writes {
		if strings.HasSuffix(key, suffix) {
			n++
		}
	}
	return n
}

func (f *fixture) enable(id string) {
	f.Helper()
	if _, err := f.requests.EnableCompletion(f.Context(), id); err != nil {
		f.Fatalf("enable %s: %v", id, err)
	}
}

func (f *fixture) getCompletion(id string) groups.Completion {
	f.Helper()
	got, err := f.requests.Completion(f.Context(), id)
	if err != nil {
		f.Fatalf("completion group %s: %v", id, err)
	}
	return got
}

func (f *fixture) deliver(_ context.Context, d webhook.Delivery) (webhook.Answer, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.deliveries = append(f.deliveries, d)
	if f.answer != nil {
		return f.answer(len(f.deliveries))
	}
	return webhook.Answer{Status: 200}, nil
}

// ids returns the ids of the deliveries, in order.
func (f *fixture) ids() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []string
	for _, d := range f.deliveries {
		out = append(out, d.ID)
	}
	return out
}

func (f *fixture) last() deliveredEvent {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out struct{ Data deliveredEvent }
	if err := json.Unmarshal(f.deliveries[len(f.deliveries)-1].Body, &out); err != nil {
		panic(err)
	}
	return out.Data
}

// taskOf is the id that a group's task has, or will have.
func (f *fixture) taskOf(id string) string {
	f.Helper()
	return completion.TaskID(id, f.getCompletion(id).State.Run)
}

func (f *fixture) getTask(id string) task.State {
	f.Helper()
	got, err := f.requests.Task(f.Context(), id)
	if err != nil {
		f.Fatalf("task %s: %v", id, err)
	}
	return got.State
}

func (f *fixture) wantTask(id string, want task.Phase, within time.Duration) task.State {
	f.Helper()
	for end := time.Now().Add(within); time.Now().Before(end); entitytest.Settle(10 * time.Minute) {
		if got := f.getTask(id); got.Phase == want {
			return got
		}
	}
	got := f.getTask(id)
	f.Fatalf("task %s is %s after %v, not %s: %+v", id, got.Phase, within, want, got)
	return got
}

// distinct returns the different ids of the deliveries.
func (f *fixture) distinct() []string { return slices.Compact(slices.Sorted(slices.Values(f.ids()))) }
