package shardactor

import (
	"errors"
	"log/slog"
	"slices"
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
	"godwit/actors/internal/copying/spool"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/actors/taskactor"
	"godwit/actors/transferactor"
	"godwit/cluster/placement"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// uncounted is a Meter that counts nothing.
type uncounted struct{}

func (uncounted) Transfers(string, string, int)                  {}
func (uncounted) NamespaceTransfers(string, string, string, int) {}

// testFixture is the registry of a node without a cluster, which grants no slots.
type testFixture struct {
	// ended has the transfers that get summaries, nil if none do.
	ended *index.Index
	*testing.T
	system   *actor.ActorSystem
	records  *record.Store
	registry *actor.PID
	// retention may be changed before begin.
	retention *record.Retention
}

// inRegistry runs a test with a node that reads all records at the start, and with one that has
// summaries of the ended transfers.
func inRegistry(t *testing.T, test func(w *testFixture)) {
	t.Helper()
	t.Run("all read", func(t *testing.T) { inRegistryWith(t, false, test) })
	t.Run("summarized", func(t *testing.T) { inRegistryWith(t, true, test) })
}

func inRegistryWith(t *testing.T, summarized bool, test func(w *testFixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		quiet := slog.New(slog.DiscardHandler)
		w := &testFixture{T: t, records: actorstest.Records()}
		if summarized {
			w.ended = index.NewIndex(nil)
		}
		w.system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet }))
		nobody := w.system.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
		self := ownership.Owner{Node: "n", Incarnation: "2"}
		newScope := func() *owner.Scope { return owner.NewScope(t.Context()) }
		claims := &ownership.Claims{Node: "n", Alone: true, Nodes: &ownership.Nodes{Records: w.records.Records}}
		w.registry = w.system.Root.Spawn(actor.PropsFromProducer(NewRegistry(&RegistryConfig{
			Self: self, Alone: true, Records: w.records, Owners: &ownership.Directory{}, Admission: nobody, Meter: uncounted{}, Logger: quiet,
			Failed: func(err error) { t.Error(err) },
			Frozen: func() bool { return false },
			Shards: func(_ ownership.Owner, parent *actor.PID) *Config {
				entities := &entity.Config{Self: self, Records: w.records, NewScope: newScope, Retention: record.Retention{Period: 24 * time.Hour}}
				w.retention = &entities.Retention
				return &Config{
					Config: transferactor.Config{
						Self: self, Alone: true, Started: time.Now(), Records: w.records, Logger: quiet, Random: w.records.Random, NewScope: newScope, Admission: nobody,
						Stores: ends.Stores{Backends: actorstest.Backends(nil, nil)},
						Claims: claims, CallTimeout: time.Second, Spool: &spool.Spool{},
						Postpone: func(string) bool { return false },
						Publish:  func(string, *record.View) {}, Links: admission.NewLinks(), Cordoned: func() bool { return false },
						Shortage:    func(*request.Spec) string { return "" },
						Transferred: func(string, request.Kind, int64) {},
					},
					Entities: entities, Groups: &groupactor.Config{Config: entities},
					Completions: &completionactor.Config{Config: entities},
					Tasks:       &taskactor.Config{Config: entities}, Registry: parent,
					OnUnreadable: func(record.Address, record.Reason) {},
				}
			},
		})))
		defer func() {
			_ = w.system.Root.StopFuture(w.registry).Wait()
			w.system.Shutdown()
			<-time.After(10 * time.Second) // what the library has started ends by itself
		}()
		synctest.Wait() // it has started before a test changes what is stored
		test(w)
	})
}

func (w *testFixture) ask(msg any) any {
	w.Helper()
	answer, err := w.system.Root.RequestFuture(w.registry, msg, time.Minute).Result()
	if err != nil {
		w.Fatal(err)
	}
	return answer
}

// begin tells the registry that it has all shards, and waits until they are loaded.
func (w *testFixture) begin() {
	w.Helper()
	w.summarize()
	w.system.Root.Send(w.registry, &placement.Topology{Members: []placement.Member{{Name: "n", Incarnation: "2", State: placement.Alive}}})
	w.ask(&AwaitLoaded{})
}

// store writes the record of an earlier incarnation.
func (w *testFixture) store(spec request.Spec, phase transfer.Phase) {
	w.Helper()
	state := actorstest.Transfer(spec, phase)
	if phase.Terminal() {
		state.Finished = time.Now()
	}
	w.write(&state)
}

func (w *testFixture) write(state *transfer.State) *record.Transfer {
	rec := actorstest.Write(w.records, state, &recordpb.Owner{Node: "n", Incarnation: "1"})
	if e := index.EntryOf(state); w.ended != nil && e.Terminal() {
		w.ended.Put(e.Summarize("earlier", 0)) // an outdated summary makes its page due, however few there are
		w.ended.Put(e.Summarize(rec.Version, 0))
	}
	return rec
}

// summarize stores the summaries of the ended transfers that were written so far.
func (w *testFixture) summarize() {
	if w.ended != nil {
		index.NewSummaries(w.records, w.ended, false).Flush(w.Context())
	}
}

func (w *testFixture) create(spec request.Spec) *message.Result {
	w.Helper()
	return w.ask(&message.Create{ID: spec.ID, View: record.View{State: actorstest.Transfer(spec, transfer.PhaseQueued)}}).(*message.Result)
}

// TestKnowsWhatIsStored lists the transfers of an earlier incarnation.
func TestKnowsWhatIsStored(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		for _, id := range []string{"c", "a", "b"} {
			w.store(request.Spec{ID: id}, transfer.PhaseRunning)
			<-time.After(time.Second)
		}
		if res := w.ask(&message.Get{ID: "a"}).(*message.Result); !errors.Is(res.Err, record.ErrNotHere) {
			t.Errorf("before it has any shards: %+v", res)
		}
		w.begin()
		listed := w.ask(&List{Query: index.Query{Limit: 10}}).(*Listed)
		var got []string
		for _, e := range listed.Entries {
			got = append(got, e.ID+" "+string(e.Phase()))
		}
		if want := []string{"c QUEUED", "a QUEUED", "b QUEUED"}; !slices.Equal(got, want) || len(listed.Shards.Missing()) > 0 {
			t.Errorf("listed %v, want %v", got, want)
		}
	})
}

// TestOneWriter lets one transfer at a time write to a destination.
func TestOneWriter(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		w.begin()
		same := "file:///results/same"
		if res := w.create(request.Spec{ID: "first", Destination: place.EndAt(same)}); res.Err != nil {
			t.Fatal(res.Err)
		}
		if res := w.create(request.Spec{ID: "second", Destination: place.EndAt(same)}); !errors.Is(res.Err, &errcode.Error{Code: errcode.DestBusy}) {
			t.Errorf("Create of a second transfer to one destination = %+v, want %s", res, errcode.DestBusy)
		}
		if res := w.create(request.Spec{ID: "third"}); res.Err != nil {
			t.Error(res.Err)
		}
	})
}

// TestRetriedTogether retries two failed transfers with the same destination at the same time:
// only one runs.
func TestRetriedTogether(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		ids := []string{"a", "b"}
		for _, id := range ids {
			w.store(request.Spec{ID: id, Destination: place.EndAt("file:///results/same")}, transfer.PhaseFailed)
		}
		w.begin()
		var answers []*actor.Future
		for _, id := range ids {
			answers = append(answers, w.system.Root.RequestFuture(w.registry, &message.Command{ID: id, Event: transfer.Retry{}}, time.Minute))
		}
		var refused []error
		for _, f := range answers {
			answer, err := f.Result()
			if err != nil {
				t.Fatal(err)
			}
			if res := answer.(*message.Result); res.Err != nil {
				refused = append(refused, res.Err)
			}
		}
		if len(refused) != 1 || !errors.Is(refused[0], &errcode.Error{Code: errcode.DestBusy}) {
			t.Errorf("of two retries these were refused: %v", refused)
		}
	})
}

// TestRefusedRetry: after a refused retry the destination is free.
func TestRefusedRetry(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		for _, id := range []string{"a", "b"} {
			w.store(request.Spec{ID: id, Destination: place.EndAt("file:///results/same")}, transfer.PhaseFailed)
		}
		w.begin()
		if res := w.ask(&message.Command{ID: "a", Event: transfer.Retry{}, ETag: "another"}).(*message.Result); res.Err == nil {
			t.Error("retried in spite of its etag")
		}
		synctest.Wait()
		if res := w.ask(&message.Command{ID: "b", Event: transfer.Retry{}}).(*message.Result); res.Err != nil {
			t.Error(res.Err)
		}
	})
}

// TestStop stops all shards, and then refuses requests.
func TestStop(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		w.begin()
		w.create(request.Spec{ID: "a"})
		w.ask(&message.StopAll{})
		if res := w.ask(&message.Get{ID: "a"}).(*message.Result); !errors.Is(res.Err, record.ErrNotHere) {
			t.Errorf("Get after StopAll = %+v, want ErrNotHere", res)
		}
	})
}

func TestMembersInPages(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		w.begin()
		for id, group := range map[string]string{"a": "q", "b": "other", "c": "q", "d": "q"} {
			w.ask(&message.Create{ID: id, View: record.View{State: actorstest.Transfer(request.Spec{ID: id, Group: group}, transfer.PhaseIdle)}})
		}
		q := record.Address{Kind: record.KindGroup, ID: "q"}
		first := w.ask(&Members{Of: q, Limit: 2}).(*FoundMembers)
		last := w.ask(&Members{Of: q, Limit: 2, After: first.Next}).(*FoundMembers)
		if len(first.Members) != 2 || first.Next != "c" || len(last.Members) != 1 || last.Members[0].ID != "d" || last.Next != "" {
			w.Errorf("%v up to %q, then %v up to %q", first.Members, first.Next, last.Members, last.Next)
		}
	})
}
