package syncactor_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// batchFixture acts as the sync that runs batches between two real folders.
type batchFixture struct {
	*systemtest.Bubble
	from, to string
	settings plan.Spec
	backends *backend.Resolver
	store    *pages.Store
	prefix   string
}

func newBatchFixture(b *systemtest.Bubble, rate int64) *batchFixture {
	b.Helper()
	files, err := file.New(file.Config{Buffers: backend.NewBufferPool(64 << 20)})
	if err != nil {
		b.Fatal(err)
	}
	f := &batchFixture{Bubble: b, from: b.TempDir(), to: b.TempDir(), backends: &backend.Resolver{}, prefix: pages.Prefix("s", time.Now())}
	f.backends.Register(files.Bind, "file")
	f.store = pages.Open(b.Records, f.prefix)
	template := request.Spec{Source: place.EndAt("file://" + f.from + "/"), Destination: place.EndAt("file://" + f.to + "/"), RateLimit: rate, Retries: 10}
	spec, invalid := plan.Normalize(plan.Spec{Name: "s", Template: template, Delete: plan.DeleteAll})
	if invalid != nil {
		b.Fatalf("Normalize of the fixture's sync: %v", invalid)
	}
	f.settings = spec
	b.Config = func(c *actors.Config) { c.Backends = f.backends }
	return f
}

// write creates files of a size in a folder.
func (f *batchFixture) write(folder, prefix string, files, size int) {
	f.Helper()
	for i := range files {
		name := fmt.Sprintf("%s%03d", prefix, i)
		if err := os.WriteFile(filepath.Join(folder, name), bytes.Repeat([]byte(name), size/len(name)+1)[:size], 0o644); err != nil {
			f.Fatal(err)
		}
	}
}

// plan returns the request that creates a batch for the difference between the folders.
func (f *batchFixture) plan(id string) *recordpb.Batch {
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

func batchAt(id string) record.Address { return record.Address{Kind: record.KindBatch, ID: id} }

func (f *batchFixture) try(sys *actors.System, id, op string, body proto.Message) (*recordpb.BatchStatus, error) {
	ctx, cancel := context.WithTimeout(f.Context(), 15*time.Second)
	defer cancel()
	status := &recordpb.BatchStatus{}
	return status, entity.Ask(ctx, sys.Internals().Router, batchAt(id), op, body, status)
}

func (f *batchFixture) ask(sys *actors.System, id, op string, body proto.Message) *recordpb.BatchStatus {
	f.Helper()
	status, err := f.try(sys, id, op, body)
	if err != nil {
		f.Fatalf("%s of batch %s: %v, want no error", op, id, err)
	}
	return status
}

// poll polls a batch as its sync does, for a time or until its end.
func (f *batchFixture) poll(sys *actors.System, id string, limit time.Duration) *recordpb.BatchStatus {
	f.Helper()
	for end := time.Now().Add(limit); ; systemtest.Settle(time.Second) {
		if status := f.ask(sys, id, message.OpGet, nil); status.GetResult() != nil || !time.Now().Before(end) {
			return status
		}
	}
}

// finish waits for the end of a batch, and checks that it has copied the new files and left nothing
// else.
func (f *batchFixture) finish(sys *actors.System, id string, files int) {
	f.Helper()
	status := f.poll(sys, id, 10*time.Minute)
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
	f.ask(sys, id, message.OpDelete, nil)
	f.wantLeft(files)
}

// wantLeft checks the number of names at the destination, and that no batch or transfer has a record.
func (f *batchFixture) wantLeft(files int) {
	f.Helper()
	if names, _ := os.ReadDir(f.to); len(names) != files {
		f.Errorf("the destination has %v, want %d files", names, files)
	}
	if keys, err := f.Records.List(f.Context(), "shards/", "", 10); err != nil || len(keys) > 0 {
		f.Errorf("records are left: %v, %v", keys, err)
	}
}

// isBatchWrite reports whether a call changes a record of a shard, or a page.
func isBatchWrite(c storagetest.Call) bool {
	return (c.Op == storagetest.OpCreate || c.Op == storagetest.OpSwap || c.Op == storagetest.OpDelete) &&
		(strings.HasPrefix(c.Name, "shards/") || strings.HasPrefix(c.Name, pages.Root))
}

func TestBatchTakeoverCopiesOnlyFilesInFlight(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		const files, size = 40, 1000
		f := newBatchFixture(c.Bubble, 2*size)
		c.Config = func(cfg *actors.Config) {
			cfg.Backends = f.backends
			cfg.HostRules = actorstest.HostConnections(2)
		}
		f.write(f.from, "f", files, size)
		c.Start("n1")
		c.Start("n2")
		systemtest.Settle(5 * time.Second)
		f.ask(c.Any(0), "b1", message.OpCreate, f.plan("b1"))
		f.poll(c.Any(0), "b1", 15*time.Second) // between two records of progress
		stored, err := c.Records.Get(c.Context(), batchAt("b1").Key())
		if err != nil {
			t.Fatal(err)
		}
		envelope, _ := record.OpenEnvelope(stored.Body)
		body := &recordpb.Batch{}
		if err := proto.Unmarshal(envelope.GetBody(), body); err != nil || len(body.GetFinished().GetEntries()) < 10 {
			t.Errorf("the record has %d finished entries after 15 s; %v", len(body.GetFinished().GetEntries()), err)
		}
		c.Kill(envelope.GetOwner().GetNode(), true)
		before := c.Meter.Count("received")
		systemtest.Settle(2 * time.Second)
		if c.Meter.Count("received") == before {
			t.Error("the batch has not resumed within 2 s")
		}
		f.finish(c.Any(0), "b1", files)
		if got := c.Meter.Count("received"); got > (files+4)*size {
			t.Errorf("%d bytes were read for %d", got, files*size)
		}
	})
}

func TestBatchResumesLargeFileAfterRestart(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		const size = plan.LargeFile + 1
		f := newBatchFixture(b, 1<<20)
		id := syncid.Of("s", "large000")
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			c.OnDemand = true
		}
		f.write(f.from, "large", 1, size)
		sys := b.Node()
		create := f.plan("b1")
		f.ask(sys, "b1", message.OpCreate, create)
		if status := f.poll(sys, "b1", 6*time.Second); status.GetInFlight() < 4<<20 || status.GetInFlight() > 8<<20 {
			t.Errorf("status after 6 s at 1 MiB/s: %v", status)
		}
		f.ask(sys, "b1", message.OpPause, nil)
		systemtest.Settle(time.Second)
		b.Want(sys, id, transfer.PhasePaused)
		f.ask(sys, "b1", message.OpCreate, create)
		f.poll(sys, "b1", 6*time.Second)
		sys.Abandon()
		sys = b.Node()
		if status := f.poll(sys, "b1", 10*time.Second); !status.GetPaused() {
			t.Errorf("no command has resumed the batch, but its status is %v", status)
		}
		f.ask(sys, "b1", message.OpCreate, create)
		f.finish(sys, "b1", 1)
		if got := b.Meter.Count("received"); got > size+size/2 {
			t.Errorf("%d bytes were read for %d", got, size)
		}
	})
}

func TestBatchLeavesNothingWhenCanceledOrOrphaned(t *testing.T) {
	t.Parallel()
	for _, orphan := range []bool{false, true} {
		systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
			f := newBatchFixture(b, 10<<10)
			f.write(f.from, "large", 1, plan.LargeFile+1)
			sys := b.Node()
			f.ask(sys, "b1", message.OpCreate, f.plan("b1"))
			f.poll(sys, "b1", 5*time.Second)
			if orphan {
				systemtest.Settle(time.Minute)
			} else {
				f.ask(sys, "b1", message.OpCancel, nil)
				if status := f.poll(sys, "b1", 2*time.Second); status.GetResult().GetCounts().GetPendingFiles() != 1 {
					t.Errorf("status %v, want a result with a pending entry", status)
				}
				f.ask(sys, "b1", message.OpDelete, nil)
			}
			f.wantLeft(0)
		})
	}
}

func TestBatchFollowsItsSchedule(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newBatchFixture(b, 0)
		f.settings.Template.RateSchedule = systemtest.ByMinute("2K", "0", "off")
		f.write(f.from, "f", 60, 4<<10)
		sys := b.Node()
		f.ask(sys, "b1", message.OpCreate, f.plan("b1"))
		counts := pages.CountsOf(f.poll(sys, "b1", 110*time.Second).GetCounts())
		if got := counts.Done[plan.New].Files; got < 25 || got > 35 {
			b.Errorf("%d files of 4 KiB were copied in a minute at 2 KiB/s and during a stop", got)
		}
		if status := f.poll(sys, "b1", 15*time.Second); status.GetResult() == nil {
			b.Errorf("the batch has not ended without a limit: %v", status)
		}
	})
}
