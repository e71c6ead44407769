package batchactor_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestBatchOfSmallFilesCostsFourWrites(t *testing.T) {
	speedtest.Slow(t)
	inBubble(t, 0, func(f *fixture) {
		var writes atomic.Int32
		f.hook = func(c storagetest.Call) storagetest.Fault {
			if isBatchWrite(c) {
				faulttest.Hit(t)
				writes.Add(1)
			}
			return storagetest.Fault{}
		}
		f.write(f.from, "f", 50, 100)
		f.start()
		create := f.plan("b1")
		f.ask("b1", message.OpCreate, create)
		f.ask("b1", message.OpCreate, create)
		f.finish("b1", 50)
		if writes.Load() != 4 {
			t.Errorf("%d writes, want 4", writes.Load())
		}
	})
}

// The node is killed during each write in turn, both before and after the write takes effect.
func TestBatchSurvivesCrashAtEveryWrite(t *testing.T) {
	speedtest.Slow(t)
	faulttest.Total(t)
	for crashed, n := true, 0; crashed; n++ {
		inBubble(t, 1024, func(f *fixture) {
			var writes int
			var reached atomic.Bool
			f.hook = func(c storagetest.Call) storagetest.Fault {
				if reached.Load() {
					return storagetest.Fault{Delay: time.Hour}
				}
				if isBatchWrite(c) {
					writes++
					if writes > n/2 {
						reached.Store(true)
						return storagetest.Fault{Kind: storage.ErrUnknown, Executed: n%2 == 1}
					}
				}
				return storagetest.Fault{}
			}
			f.write(f.from, "f", 3, 5000)
			f.start()
			create := f.plan("b1")
			for status := (&recordpb.BatchStatus{}); !reached.Load() && status.GetResult() == nil; entitytest.Settle(time.Second) {
				status, _ = f.try("b1", message.OpCreate, create)
			}
			crashed = reached.Load()
			f.host.Kill()
			f.hook = nil
			f.start()
			f.ask("b1", message.OpCreate, create)
			f.finish("b1", 3)
		})
	}
}

func TestBatchReportsProblemsOfTheRun(t *testing.T) {
	inBubble(t, 0, func(f *fixture) {
		f.write(f.from, "f", 5, 100)
		f.start()
		first := f.plan("b1")
		second := f.plan("b2")
		f.outage.Store(errcode.Errorf(errcode.Login, "the login was refused"))
		f.ask("b1", message.OpCreate, first)
		if status := f.poll("b1", time.Minute); status.GetError().GetCode() != string(errcode.Login) || status.GetResult().GetCounts().GetPendingFiles() != 5 {
			t.Errorf("status %v, want an end with the error and pending entries", status)
		}
		f.ask("b1", message.OpDelete, nil)

		f.outage.Store(errcode.Errorf(errcode.Offline, "there is no network"))
		f.ask("b2", message.OpCreate, second)
		if status := f.poll("b2", 10*time.Second); status.GetResult() != nil || !strings.Contains(status.GetReason(), "no network") {
			t.Errorf("status %v, want a batch that waits", status)
		}
		f.outage.Store(nil)
		f.finish("b2", 5)
	})
}

func TestOutageOfTheServiceUsesNoRetries(t *testing.T) {
	for name, c := range map[string]struct {
		err   *errcode.Error
		waits bool
	}{
		"state store": {&errcode.Error{Code: errcode.StoreUnavailable}, true},
		"node":        {record.NotHere("t"), true},
		"destination": {&errcode.Error{Code: errcode.StoreUnavailable, Field: "destination.url"}, false},
	} {
		inBubble(t, 0, func(f *fixture) {
			f.settings.Template.Retries = 1
			f.write(f.from, "f", 1, plan.LargeFile+1)
			var over atomic.Bool
			f.engine.Before = func(string, string) error {
				if over.Load() {
					return nil
				}
				return c.err
			}
			f.start()
			f.ask("b", message.OpCreate, f.plan("b"))
			f.poll("b", time.Minute)
			over.Store(true)
			status := f.poll("b", time.Minute)
			if started := len(f.engine.States()) == 1; started != c.waits || (status.GetResult() == nil) != c.waits {
				f.Errorf("%s: the transfer has started: %v; status %v", name, started, status)
			}
		})
	}
}

func TestBatchDeletesOnlyWhenAsked(t *testing.T) {
	inBubble(t, 0, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.start()
		for _, deletes := range []bool{false, true} {
			create := f.plan("b1")
			create.Deletes = deletes
			f.ask("b1", message.OpCreate, create)
			counts := pages.RefOf(f.poll("b1", time.Minute).GetResult()).Counts
			f.ask("b1", message.OpDelete, nil)
			if deleted := counts.Done[plan.Deleted].Files; deleted+counts.Deletable.Files != 3 || (deleted == 3) != deletes {
				t.Errorf("deletes %v: counts %+v", deletes, counts)
			}
			f.wantLeft(int(counts.Deletable.Files))
		}
	})
}

func TestBatchesShareTheConnectionsToAHost(t *testing.T) {
	inBubble(t, 1024, func(f *fixture) {
		f.connections = 2
		f.start()
		for _, id := range []string{"a", "b"} {
			f.from = f.TempDir()
			f.to = f.TempDir()
			f.settings.Template.Source.Place = place.Of("file://" + f.from + "/")
			f.settings.Template.Destination.Place = place.Of("file://" + f.to + "/")
			f.write(f.from, id, 20, 1000)
			f.ask(id, message.OpCreate, f.plan(id))
			entitytest.Settle(time.Second)
		}
		entitytest.Settle(6 * time.Second)
		for _, id := range []string{"a", "b"} {
			if counts := pages.CountsOf(f.ask(id, message.OpGet, nil).GetCounts()); counts.Done[plan.New].Files < 3 || counts.Pending.Files == 0 {
				t.Errorf("batch %s has counts %+v, want both to be in progress", id, counts)
			}
		}
	})
}
