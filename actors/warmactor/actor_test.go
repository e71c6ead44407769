package warmactor_test

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/copying/children/childrentest"
	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/warmactor"
	"godwit/internal/faulttest"
	"godwit/internal/retry"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

// fixture has the set "w" on a node that has only warm sets. It implements [warmactor.Engine].
type fixture struct {
	*testing.T
	warmactor.Node
	sets      *warmactor.Requests
	downloads *childrentest.Engine
	// isCurrent responds to the check of an item. Without it, all items have changed.
	isCurrent func(ctx context.Context, name string) (bool, error)
	// writeDelay and groupDelay are the durations of a write of the record and of enabling a group.
	writeDelay, groupDelay atomic.Int64

	mu sync.Mutex
	// groups says for each completion group whether it is open.
	groups map[string]bool
}

// inBubble runs a test in virtual time.
func inBubble(t *testing.T, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t, downloads: childrentest.NewEngine(t), groups: map[string]bool{}}
		faults := storagetest.NewFaults(t, faulttest.Optional(t, func(c storagetest.Call) storagetest.Fault {
			if c.Op == storagetest.OpSwap {
				return storagetest.Fault{Delay: time.Duration(f.writeDelay.Load())}
			}
			return storagetest.Fault{}
		}))
		host := entitytest.NewHost(t, faults.Records(storagetest.NewMemory()), "life-1")
		cfg := &warmactor.Config{Config: host.Config, Cluster: host, Transfers: f.downloads.Transfers(), Node: f}
		host.Start(func(start entity.Start) actor.Actor { return warmactor.New(cfg, start) })
		f.sets = &warmactor.Requests{
			Router:  host,
			Records: host.Config.Records,
			Access:  func(string) access.Rules { return access.AllowAll{} },
		}
		test(f)
	})
}

func (f *fixture) setGroup(id string, open bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.groups[id] = open
}

func (f *fixture) isOpen(group string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.groups[group]
}

func (f *fixture) RecreateCompletion(_ context.Context, spec completion.Spec) (groups.Completion, bool, error) {
	f.setGroup(spec.ID, true)
	return groups.Completion{}, true, nil
}

func (f *fixture) EnableCompletion(ctx context.Context, id string) (groups.Completion, error) {
	err := retry.Sleep(ctx, time.Duration(f.groupDelay.Load()))
	f.setGroup(id, false)
	return groups.Completion{}, err
}

func (f *fixture) DeleteCompletion(_ context.Context, id string) error {
	f.setGroup(id, false)
	return nil
}

func (f *fixture) IsCurrent(ctx context.Context, spec request.Spec, _ *current.Remembered) (bool, *current.Source, error) {
	if f.isCurrent == nil {
		return false, nil, nil
	}
	unchanged, err := f.isCurrent(ctx, path.Base(spec.Source.URL()))
	return unchanged, nil, err
}

// create creates the set, with one item for each name and each on a host of its own.
func (f *fixture) create(spec warm.Spec, names ...string) {
	f.Helper()
	spec.Name = "w"
	spec.Download = request.Spec{Destination: place.EndAt("file:///results/"), Size: content.UnknownSize, Retries: 5}
	for _, name := range names {
		spec.List = fmt.Appendf(spec.List, "https://%[1]s.example/%[1]s\n", name)
	}
	if _, _, err := f.sets.Create(f.Context(), spec, true, ""); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) get() warm.State {
	f.Helper()
	s, err := f.sets.Get(f.Context(), "w")
	if err != nil {
		f.Fatal(err)
	}
	return s
}

// complete lets the download of an item complete within 10 s. It fails the test if none is running.
func (f *fixture) complete(name string) {
	f.Helper()
	entitytest.Settle(5 * time.Second)
	for _, s := range f.downloads.States() {
		if s.Phase == transfer.PhaseQueued && path.Base(s.Spec.Source.URL()) == name {
			s.Phase = transfer.PhaseCompleted
			f.downloads.Set(s)
			entitytest.Settle(5 * time.Second)
			return
		}
	}
	f.Fatalf("%s is not being downloaded: %+v", name, f.get())
}

// A caller that waits for the run must not find the set idle before the run has begun.
func TestWarmSetRunsWhenItsSettingsAreAccepted(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.writeDelay.Store(int64(time.Second))
		for _, name := range []string{"created", "replaced"} {
			f.create(warm.Spec{}, name)
			if s := f.get(); !s.Running {
				t.Errorf("the set was %s, and does not run: %+v", name, s)
			}
			f.complete(name)
		}
	})
}

func TestHangingDownloadHoldsUpNoOtherItem(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.create(warm.Spec{Every: time.Minute}, "slow", "good")
		f.complete("good")
		first := f.get()
		if !first.Running || first.Items[0].Outcome != "" || first.Items[1].Outcome != warm.New {
			t.Fatalf("while slow hangs the set is %+v, want it running, slow without an outcome and good new", first)
		}
		entitytest.Settle(time.Minute)
		f.complete("good")
		second := f.get()
		if second.Run == first.Run || second.Items[0].Transfer != first.Items[0].Transfer || !second.Succeeded.IsZero() {
			t.Errorf("the second run has not taken over the download: %+v", second)
		}
		f.complete("slow")
		if last := f.get(); last.Running || !last.Succeeded.Equal(last.Started) {
			t.Errorf("after slow has completed the set is %+v, want it ended, with Succeeded equal to Started", last)
		}
	})
}

func TestHangingCheckHoldsUpNoOtherItem(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.isCurrent = func(ctx context.Context, name string) (bool, error) {
			if name == "slow" {
				<-ctx.Done()
			}
			return false, ctx.Err()
		}
		f.create(warm.Spec{Every: time.Minute}, "slow", "good")
		f.complete("slow")
		f.complete("good")
		for range 2 {
			entitytest.Settle(50 * time.Second)
			f.complete("good")
		}
	})
}

func TestCheckOfAnItemIsRetriedLikeItsDownload(t *testing.T) {
	for refusals, want := range map[int32]warm.Outcome{5: warm.Unchanged, 6: warm.Failed} {
		inBubble(t, func(f *fixture) {
			var checks atomic.Int32
			f.isCurrent = func(context.Context, string) (bool, error) {
				if checks.Add(1) <= refusals {
					return false, errcode.Errorf(errcode.StatusRetry, "busy")
				}
				return true, nil
			}
			f.create(warm.Spec{Every: time.Hour}, "a")
			f.complete("a")
			entitytest.Settle(time.Hour + time.Minute)
			if item := f.get().Items[0]; item.Outcome != want || checks.Load() != 6 {
				t.Errorf("%d checks with %d refusals: %+v", checks.Load(), refusals, item)
			}
		})
	}
}

// The next owner closes only the group of the recorded run.
func TestRecordNamesNoNewRunWhileTheLastGroupIsOpen(t *testing.T) {
	inBubble(t, func(f *fixture) {
		// The next run begins while a checkpoint waits behind a slow write.
		f.writeDelay.Store(int64(70 * time.Second))
		f.groupDelay.Store(int64(10 * time.Second))
		f.create(warm.Spec{Every: time.Minute}, "a", "b")
		run := f.get().Run
		for range 300 {
			entitytest.Settle(time.Second)
			if recorded := f.get().Run; recorded != run && f.isOpen(run) {
				t.Fatalf("the record names %s while the group of %s is open", recorded, run)
			}
		}
		if f.get().Run == run {
			t.Error("no second run has begun")
		}
	})
}

// A list whose items do not fit into a record fails the run before anything is created.
func TestOversizedWarmSetFails(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.sets.Records.Sealer = paddingSealer{}
		f.create(warm.Spec{}, "a")
		entitytest.Settle(time.Minute)
		s := f.get()
		if s.Running || s.Err == nil || s.Err.Code != errcode.TooLarge || len(f.downloads.States()) > 0 || f.isOpen(s.Run) {
			t.Errorf("the oversized set is %+v with %d downloads, want it ended with %s, no downloads and its run closed",
				s, len(f.downloads.States()), errcode.TooLarge)
		}
	})
}

// paddingSealer is a Sealer that makes a record oversized if the record names downloads of a warm
// set's run.
type paddingSealer struct{ actorstest.Sealer }

func (p paddingSealer) Seal(name string, plain []byte) ([]byte, error) {
	if strings.Count(string(plain), "warm-w-") > 1 {
		return make([]byte, 5<<20), nil
	}
	return p.Sealer.Seal(name, plain)
}

func TestFailedDownloadLeavesNoPartialFile(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.create(warm.Spec{}, "a")
		entitytest.Settle(5 * time.Second)
		s := f.downloads.States()[0]
		s.Phase = transfer.PhaseFailed
		s.Err = errcode.Errorf(errcode.Status, "the server has lost the rest")
		s.Gen.Upload = transfer.UploadRef{ID: "partial"}
		f.downloads.Set(s)
		entitytest.Settle(5 * time.Second)
		s = f.downloads.States()[0]
		if item := f.get().Items[0]; s.HasLeftovers() || item.Outcome != warm.Failed {
			f.Errorf("the download keeps %+v, and the item is %+v", s.Gen.Upload, item)
		}
	})
}
