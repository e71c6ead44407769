package syncactor_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/actorstest"
	"godwit/actors/batchactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/copying/children"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/actors/syncactor"
	"godwit/actors/taskactor"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// fixture has a sync of small files between two real folders, and a node that runs only entities.
type fixture struct {
	*testing.T
	from, to string
	settings plan.Spec
	records  *storagetest.Memory
	backends *backend.Resolver

	// hook, onDemand and connections apply to the next node. hook returns the fault for each call to the
	// state store.
	hook        func(storagetest.Call) storagetest.Fault
	onDemand    bool
	connections int

	// host is the node, and syncs sends requests to it. lives counts the nodes.
	host  *entitytest.Host
	syncs *syncactor.Requests
	lives int
}

// inBubble runs a test in virtual time.
func inBubble(t *testing.T, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{
			T:           t,
			from:        t.TempDir(),
			to:          t.TempDir(),
			records:     storagetest.NewMemory(),
			backends:    &backend.Resolver{},
			connections: 32,
		}
		files, err := file.New(file.Config{Buffers: backend.NewBufferPool(64 << 20)})
		if err != nil {
			t.Fatal(err)
		}
		f.backends.Register(files.Bind, "file")
		template := request.Spec{
			Source:      place.EndAt("file://" + f.from + "/"),
			Destination: place.EndAt("file://" + f.to + "/"),
			Retries:     10,
		}
		spec, invalid := plan.Normalize(plan.Spec{Name: "s", Template: template, Delete: plan.DeleteAll})
		if invalid != nil {
			t.Fatalf("Normalize of the fixture's sync: %v", invalid)
		}
		f.settings = spec
		test(f)
	})
}

// start starts the node, or another one after it was killed.
func (f *fixture) start() {
	f.lives++
	records := storagetest.NewFaults(f.T, f.hook).Records(f.records)
	host := entitytest.NewHost(f.T, records, fmt.Sprint("life-", f.lives))
	stores := ends.Stores{Backends: f.backends}
	batches := &batchactor.Config{
		RolledBack:  func() bool { return false },
		Config:      host.Config,
		Cluster:     host,
		OnDemand:    f.onDemand,
		Stores:      stores,
		Pages:       records,
		Admission:   host.Admission(f.connections),
		Links:       admission.NewLinks(),
		Memory:      admission.NewMemory(backend.NewBufferPool(64 << 20)),
		Restriction: func(*request.Spec) string { return "" },
		HostRules:   func() *hostlimit.Rules { return nil },
		GateLimit:   func(*request.Spec) string { return "" },
		Transferred: func(string, request.Kind, int64) {},
		Transfers:   &children.Transfers{Engine: noTransfers{}},
		Traffic:     unmetered{},
	}
	cfg := &syncactor.Config{
		Config:  batches,
		OwnerOf: func(string) string { return "n1" },
		Nodes:   func() int { return 1 },
		Meter:   unmetered{},
		Endings: &syncactor.Endings{},
		Deleted: func(*syncs.RunEnd) {},
	}
	tasks := &taskactor.Config{
		Config:   host.Config,
		Delivery: &taskactor.Deliverer{HostRules: func() *hostlimit.Rules { return nil }, Logger: host.Config.Logger},
		Meter:    unmetered{},
		Reached:  func(string) {},
	}
	host.Start(func(start entity.Start) actor.Actor {
		switch start.At.Kind {
		case record.KindBatch:
			return batchactor.New(batches, start)
		case record.KindTask:
			return taskactor.New(tasks, start)
		}
		return syncactor.New(cfg, start)
	})
	f.host = host
	f.syncs = &syncactor.Requests{
		Endings:  cfg.Endings,
		Router:   host,
		Lister:   host,
		Access:   func(string) access.Rules { return access.AllowAll{} },
		Sealer:   actorstest.Sealer{},
		Stores:   stores,
		Pages:    records,
		OnDemand: f.onDemand,
	}
}

// noTransfers is an engine without transfers, which is enough for small files.
type noTransfers struct{ children.Engine }

func (noTransfers) WithPrefix(context.Context, string) ([]string, error) { return nil, nil }

type unmetered struct{}

func (unmetered) Received(string, string, int64)   {}
func (unmetered) Sent(string, string, int64)       {}
func (unmetered) HostFailed(string, time.Duration) {}
func (unmetered) SyncEnded(syncs.Status)           {}
func (unmetered) SyncRemoved(int64)                {}
func (unmetered) SyncHealth(string, *syncs.Health) {}
func (unmetered) GroupTrigger(string)              {}
func (unmetered) TaskDelivery(string)              {}

// startSync creates the sync of the fixture, or finds it, and starts or resumes a run.
func (f *fixture) startSync() (*syncs.State, error) {
	ctx, cancel := context.WithTimeout(f.Context(), 15*time.Second)
	defer cancel()
	spec := f.settings
	return f.syncs.Create(ctx, &spec, true, true)
}

func (f *fixture) mustSync(state *syncs.State, err error) *syncs.State {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
	return state
}

// awaitRun waits until the last run has ended with a status.
func (f *fixture) awaitRun(want syncs.Status) *syncs.Run {
	f.Helper()
	for end := time.Now().Add(10 * time.Minute); ; entitytest.Settle(time.Second) {
		state := f.mustSync(f.syncs.Get(f.Context(), "s"))
		run := state.Last()
		if (run != nil && run.Status.Ended() && !state.Queued) || time.Now().After(end) {
			if run == nil || run.Status != want {
				f.Fatalf("the run is %+v, want %s", run, want)
			}
			return run
		}
	}
}

func (f *fixture) runSync(want syncs.Status) *syncs.Run {
	f.Helper()
	f.mustSync(f.startSync())
	return f.awaitRun(want)
}

func (f *fixture) wantEqualFolders() {
	f.Helper()
	from, _ := os.ReadDir(f.from)
	if to, _ := os.ReadDir(f.to); len(from) != len(to) {
		f.Fatalf("the source has %v, the destination %v", from, to)
	}
	for _, file := range from {
		want, _ := os.ReadFile(filepath.Join(f.from, file.Name()))
		if got, err := os.ReadFile(filepath.Join(f.to, file.Name())); err != nil || !bytes.Equal(got, want) {
			f.Fatalf("%s differs: %v", file.Name(), err)
		}
	}
}

// wantNoTrace deletes the sync, and checks that no record and no page is left.
func (f *fixture) wantNoTrace() {
	f.Helper()
	if err := f.syncs.Delete(f.Context(), "s"); err != nil {
		f.Fatal(err)
	}
	entitytest.Settle(time.Minute)
	for _, prefix := range []string{"shards/", "pages/"} {
		if keys, err := f.records.List(f.Context(), prefix, "", 10); err != nil || len(keys) > 0 {
			f.Errorf("left: %v, %v", keys, err)
		}
	}
}

// published counts the files at the destination that are not temporary.
func (f *fixture) published() (n int) {
	names, _ := os.ReadDir(f.to)
	for _, file := range names {
		if !strings.HasPrefix(file.Name(), ".") {
			n++
		}
	}
	return n
}

func (f *fixture) state() *syncs.State {
	f.Helper()
	return f.mustSync(f.syncs.Get(f.Context(), "s"))
}

// write creates files of a size in a folder.
func (f *fixture) write(folder, prefix string, files, size int) {
	f.Helper()
	for i := range files {
		name := fmt.Sprintf("%s%03d", prefix, i)
		content := bytes.Repeat([]byte(name), size/len(name)+1)[:size]
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o644); err != nil {
			f.Fatal(err)
		}
	}
}

// isWrite reports whether a call changes a record of a shard, or a page.
func isWrite(c storagetest.Call) bool {
	return (c.Op == storagetest.OpCreate || c.Op == storagetest.OpSwap || c.Op == storagetest.OpDelete) &&
		(strings.HasPrefix(c.Name, "shards/") || strings.HasPrefix(c.Name, pages.Root))
}
