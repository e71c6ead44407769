package batchactor_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/actorstest"
	"godwit/actors/batchactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/children/childrentest"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// fixture acts as the sync that runs batches between two real folders, on a node that has only batches.
type fixture struct {
	*testing.T
	from, to string
	settings plan.Spec
	backends *backend.Resolver
	records  *storagetest.Memory
	store    *pages.Store
	prefix   string
	// outage is the error of every attempt to reach the folders, or nil.
	outage atomic.Pointer[errcode.Error]

	// hook and connections apply to the next node. hook returns the fault for each call to the state store.
	hook        func(storagetest.Call) storagetest.Fault
	connections int
	// engine has the transfers of large files.
	engine *childrentest.Engine
	// host is the node, and lives counts the nodes.
	host  *entitytest.Host
	lives int
}

// inBubble runs a test in virtual time, for a sync with a rate limit unless that is 0.
func inBubble(t *testing.T, rate int64, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{
			T:           t,
			from:        t.TempDir(),
			to:          t.TempDir(),
			backends:    &backend.Resolver{},
			records:     storagetest.NewMemory(),
			prefix:      pages.Prefix("s", time.Now()),
			connections: 32,
			engine:      childrentest.NewEngine(t),
		}
		f.store = pages.Open(f.records, f.prefix)
		files, err := file.New(file.Config{Buffers: backend.NewBufferPool(64 << 20)})
		if err != nil {
			t.Fatal(err)
		}
		f.backends.Register(func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
			if err := f.outage.Load(); err != nil {
				return nil, err
			}
			return files.Bind(at, guard)
		}, "file")
		template := request.Spec{
			Source:      place.EndAt("file://" + f.from + "/"),
			Destination: place.EndAt("file://" + f.to + "/"),
			RateLimit:   rate,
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
	f.host = entitytest.NewHost(f.T, records, fmt.Sprint("life-", f.lives))
	cfg := &batchactor.Config{
		RolledBack:  func() bool { return false },
		Config:      f.host.Config,
		Cluster:     busySync{},
		Stores:      ends.Stores{Backends: f.backends},
		Pages:       records,
		Admission:   f.host.Admission(f.connections),
		Links:       admission.NewLinks(),
		Memory:      admission.NewMemory(backend.NewBufferPool(64 << 20)),
		Restriction: func(*request.Spec) string { return "" },
		HostRules:   func() *hostlimit.Rules { return nil },
		GateLimit:   func(*request.Spec) string { return "" },
		Transferred: func(string, request.Kind, int64) {},
		Transfers:   f.engine.Transfers(),
		Traffic:     unmetered{},
	}
	f.host.Start(func(start entity.Start) actor.Actor { return batchactor.New(cfg, start) })
}

// busySync is a sync that needs all its batches.
type busySync struct{}

func (busySync) Request(context.Context, message.ForTransfer) (*message.Result, error) {
	return &message.Result{}, nil
}

type unmetered struct{}

func (unmetered) Received(string, string, int64)   {}
func (unmetered) Sent(string, string, int64)       {}
func (unmetered) HostFailed(string, time.Duration) {}

func batchAt(id string) record.Address { return record.Address{Kind: record.KindBatch, ID: id} }

// write creates files of a size in a folder.
func (f *fixture) write(folder, prefix string, files, size int) {
	f.Helper()
	for i := range files {
		name := fmt.Sprintf("%s%03d", prefix, i)
		if err := os.WriteFile(filepath.Join(folder, name), bytes.Repeat([]byte(name), size/len(name)+1)[:size], 0o644); err != nil {
			f.Fatal(err)
		}
	}
}

// plan returns the request that creates a batch for the difference between the folders.
func (f *fixture) plan(id string) *recordpb.Batch {
	f.Helper()
	rules := f.settings.Rules(1, time.Now())
	m, err := syncio.New(f.backends, &f.settings, rules)
	if err != nil {
		f.Fatal(err)
	}
	var entries []plan.Entry
	in := plan.Input{Source: m.Lister().ListSource(f.Context(), ""), Destination: m.Lister().ListDestination(f.Context(), ""), Index: f.store.Index(f.Context(), nil, "", nil)}
	for page, err := range plan.Pages(rules, in) {
		if err != nil {
			f.Fatal(err)
		}
		entries = append(entries, page.Entries...)
	}
	ref, err := f.store.Put(f.Context(), 1, entries)
	if err != nil {
		f.Fatal(err)
	}
	sealed, err := record.SealSync(&f.settings, batchAt(id).Key(), actorstest.Sealer{})
	if err != nil {
		f.Fatal(err)
	}
	return &recordpb.Batch{Sync: "s", Run: 1, Started: record.Timestamp(rules.Started), Sealed: sealed, Pages: f.prefix, Plan: pages.RefProto(ref)}
}

func (f *fixture) try(id, op string, body proto.Message) (*recordpb.BatchStatus, error) {
	ctx, cancel := context.WithTimeout(f.Context(), 15*time.Second)
	defer cancel()
	status := &recordpb.BatchStatus{}
	return status, entity.Ask(ctx, f.host, batchAt(id), op, body, status)
}

func (f *fixture) ask(id, op string, body proto.Message) *recordpb.BatchStatus {
	f.Helper()
	status, err := f.try(id, op, body)
	if err != nil {
		f.Fatalf("%s of batch %s: %v, want no error", op, id, err)
	}
	return status
}

// poll polls a batch as its sync does, for a time or until its end.
func (f *fixture) poll(id string, limit time.Duration) *recordpb.BatchStatus {
	f.Helper()
	for end := time.Now().Add(limit); ; entitytest.Settle(time.Second) {
		if status := f.ask(id, message.OpGet, nil); status.GetResult() != nil || !time.Now().Before(end) {
			return status
		}
	}
}

// finish waits for the end of a batch, and checks that it has copied the new files and left nothing
// else.
func (f *fixture) finish(id string, files int) {
	f.Helper()
	status := f.poll(id, 10*time.Minute)
	entries, err := f.store.Get(f.Context(), pages.RefOf(status.GetResult()))
	if err != nil || status.GetError() != nil || len(entries) != files {
		f.Fatalf("status %v has %d entries, want %d; %v", status, len(entries), files, err)
	}
	for _, e := range entries {
		want, _ := os.ReadFile(filepath.Join(f.from, e.Path))
		got, err := os.ReadFile(filepath.Join(f.to, e.Path))
		if err != nil || !bytes.Equal(got, want) || e.Action != plan.NoAction || e.Outcome != plan.New || e.Synced == nil || e.Synced.Destination.Size != int64(len(want)) {
			f.Fatalf("entry %+v: %d bytes of %d, %v", e, len(got), len(want), err)
		}
	}
	f.ask(id, message.OpDelete, nil)
	f.wantLeft(files)
}

// wantLeft checks the number of names at the destination, and that no batch or transfer has a record.
func (f *fixture) wantLeft(files int) {
	f.Helper()
	if names, _ := os.ReadDir(f.to); len(names) != files {
		f.Errorf("the destination has %v, want %d files", names, files)
	}
	if keys, err := f.records.List(f.Context(), "shards/", "", 10); err != nil || len(keys) > 0 {
		f.Errorf("records are left: %v, %v", keys, err)
	}
}

// isBatchWrite reports whether a call changes a record of a shard, or a page.
func isBatchWrite(c storagetest.Call) bool {
	return (c.Op == storagetest.OpCreate || c.Op == storagetest.OpSwap || c.Op == storagetest.OpDelete) &&
		(strings.HasPrefix(c.Name, "shards/") || strings.HasPrefix(c.Name, pages.Root))
}
