package children_test

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/internal/copying/children/childrentest"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/internal/retry"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func upload(id string, phase transfer.Phase) transfer.State {
	spec := request.Spec{ID: id, Direction: request.Upload, Source: place.EndAt("file:///a")}
	return transfer.State{Spec: spec, Phase: phase}
}

// failFirst makes the first requests of a kind fail, as while a transfer moves.
func failFirst(e *childrentest.Engine, op string, times int32) {
	var calls atomic.Int32
	e.Before = func(called, id string) error {
		if called == op && calls.Add(1) <= times {
			return record.NotHere(id)
		}
		return nil
	}
}

func TestRunResumesOrReplaces(t *testing.T) {
	for _, tc := range []struct {
		name   string
		phase  transfer.Phase
		change func(*transfer.State)
		begun  bool
		want   string
	}{
		{name: "running", phase: transfer.PhaseQueued},
		{name: "paused", phase: transfer.PhasePaused, want: "resume"},
		{name: "failed", phase: transfer.PhaseFailed, want: "retry"},
		{name: "own result", phase: transfer.PhaseCompleted, begun: true},
		{name: "result of another parent", phase: transfer.PhaseCompleted, want: "purge start"},
		{
			name:   "result of another parent that was not replaced yet",
			phase:  transfer.PhaseCompleted,
			begun:  true,
			want:   "purge start",
			change: func(s *transfer.State) { s.Finished = s.Finished.Add(-time.Second) },
		},
		{name: "canceled for another parent", phase: transfer.PhaseCanceled, want: "purge start"},
		{
			name: "own result that is being deleted", phase: transfer.PhaseCompleted, begun: true, want: "purge start",
			change: func(s *transfer.State) { s.Purging = true },
		},
		{
			name: "other source", phase: transfer.PhaseQueued, want: "cancel purge start",
			change: func(s *transfer.State) { s.Spec.Source = place.EndAt("file:///b") },
		},
		{
			name: "other version of the source", phase: transfer.PhaseFailed, want: "purge start",
			change: func(s *transfer.State) { s.Err = errcode.Errorf(errcode.SourceChanged, "changed") },
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := childrentest.NewEngine(t)
			old := upload("a", tc.phase)
			old.Finished = time.Now()
			spec := old.Spec
			var since time.Time
			if tc.begun {
				since = time.Now()
			}
			if tc.change != nil {
				tc.change(&old)
			}
			e.Set(old)
			end, err := e.Transfers().Run(t.Context(), t.Context(), &spec, since, func(view *record.View) {
				if view.State.Phase == transfer.PhaseQueued {
					e.Set(upload("a", transfer.PhaseCompleted))
				}
			})
			if err != nil || end.Phase != transfer.PhaseCompleted || e.Changes() != tc.want {
				t.Errorf("%s: requests %q, want %q; %v", tc.name, e.Changes(), tc.want, err)
			}
		})
	}
}

func TestParentsWaitForAnUnservedTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		aside := upload("a", transfer.PhaseFailed)
		aside.Err = record.Unreadable(record.TransferAt("a"), record.ErrUnserved)
		e.Set(aside)
		began := time.Now()
		e.Before = func(op, _ string) error {
			if op != "get" && time.Since(began) <= time.Minute {
				return aside.Err
			}
			return nil
		}
		time.AfterFunc(time.Minute, func() {
			done := upload("a", transfer.PhaseCompleted)
			done.Finished = time.Now()
			e.Set(done)
		})
		followed := make(chan *transfer.State, 1)
		go e.Transfers().Follow(t.Context(), []string{"a"}, func(_ string, end *transfer.State) { followed <- end })
		end, err := e.Transfers().Run(t.Context(), t.Context(), &aside.Spec, began, func(*record.View) {})
		for _, end := range []*transfer.State{end, <-followed} {
			if end == nil || end.Phase != transfer.PhaseCompleted {
				t.Errorf("the end is %+v, %v", end, err)
			}
		}
	})
}

func TestRunCreatesADeletedTransferAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		var gets atomic.Int32
		e.Before = func(op, id string) error {
			if op == "get" && gets.Add(1) == 1 {
				faulttest.Hit(t)
				e.Transfers().Remove(t.Context(), []string{id}, false)
			}
			return nil
		}
		spec := upload("a", transfer.PhaseQueued).Spec
		_, err := e.Transfers().Run(t.Context(), t.Context(), &spec, time.Time{}, func(view *record.View) {
			if view.State.Phase == transfer.PhaseQueued {
				e.Set(upload("a", transfer.PhaseCompleted))
			}
		})
		if want := "start cancel purge start"; err != nil || e.Changes() != want {
			t.Errorf("requests %q, want %q; %v", e.Changes(), want, err)
		}
	})
}

// distantEngine executes a request to start after a delay, even if the caller has given up.
type distantEngine struct {
	*childrentest.Engine
	delay time.Duration
}

func (e distantEngine) Start(ctx context.Context, spec request.Spec, replace bool) (*record.View, bool, error) {
	time.AfterFunc(e.delay, func() { e.Set(upload(spec.ID, transfer.PhaseQueued)) })
	if err := retry.Sleep(ctx, 2*e.delay); err != nil {
		return nil, false, err
	}
	return e.Engine.Start(ctx, spec, replace)
}

func TestStoppedRunWaitsForItsRequestForAWhile(t *testing.T) {
	for delay, want := range map[time.Duration]int{2 * time.Second: 1, time.Hour: 0} {
		synctest.Test(t, func(t *testing.T) {
			e := childrentest.NewEngine(t)
			transfers := e.Transfers()
			transfers.Engine = distantEngine{e, delay}
			wanted, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			spec := upload("a", transfer.PhaseQueued).Spec
			_, err := transfers.Run(t.Context(), wanted, &spec, time.Time{}, func(*record.View) {})
			if got := len(e.States()); err == nil || got != want {
				t.Errorf("a request of %v: Run returns with %d transfers, want %d; %v", delay, got, want, err)
			}
		})
	}
}

func TestCreateReportsOnlyRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		existing := upload("existing", transfer.PhaseQueued)
		existing.Spec.Source = place.EndAt("file:///b")
		e.Set(existing)
		var moving atomic.Int32
		e.Before = func(_, id string) error {
			if id == "moving" && moving.Add(1) < 4 {
				return record.NotHere(id)
			}
			if id == "refused" {
				return errcode.Errorf(errcode.DestExists, "exists")
			}
			return nil
		}
		var specs []request.Spec
		for _, id := range []string{"existing", "moving", "refused"} {
			specs = append(specs, upload(id, transfer.PhaseQueued).Spec)
		}
		refused := e.Transfers().Create(t.Context(), t.Context(), specs)
		if len(refused) != 1 || refused["refused"].Code != errcode.DestExists || len(e.States()) != 2 {
			t.Errorf("refused %v, %d transfers", refused, len(e.States()))
		}
	})
}

func TestCreateFinishesItsRequestsButSendsNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		var sent atomic.Int32
		e.Before = func(string, string) error {
			faulttest.Hit(t)
			sent.Add(1)
			<-time.After(time.Minute)
			return nil
		}
		specs := make([]request.Spec, 100)
		for i := range specs {
			specs[i].ID = fmt.Sprint(i)
		}
		wanted, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		e.Transfers().Create(t.Context(), wanted, specs)
		if n := len(e.States()); n != int(sent.Load()) || n == 0 || n == len(specs) {
			t.Errorf("%d transfers after %d requests", n, sent.Load())
		}
	})
}

func TestFollowReportsEachEndOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		e.Set(upload("early", transfer.PhaseFailed))
		e.Set(upload("late", transfer.PhaseQueued))
		failFirst(e, "get", 5)
		time.AfterFunc(time.Hour, func() { e.Set(upload("late", transfer.PhaseCompleted)) })
		got := map[string]string{}
		e.Transfers().Follow(t.Context(), []string{"early", "late", "missing"}, func(id string, end *transfer.State) {
			if end == nil {
				got[id] += "nothing"
			} else {
				got[id] += string(end.Phase)
			}
		})
		want := map[string]string{
			"early":   string(transfer.PhaseFailed),
			"late":    string(transfer.PhaseCompleted),
			"missing": "nothing",
		}
		if !maps.Equal(got, want) {
			t.Errorf("ends %v, want %v", got, want)
		}
	})
}

func TestCancelWaitsForATransferThatIsPublished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		e.Set(upload("a", transfer.PhaseQueued))
		e.Set(upload("b", transfer.PhaseCompleting))
		ids := []string{"a", "b", "missing"}
		if _, err := e.Transfers().Cancel(t.Context(), ids, transfer.Cancel{}); !errcode.Has(err, errcode.Overloaded) {
			t.Errorf("while a transfer does not end: %v", err)
		}
		time.AfterFunc(time.Second, func() { e.Set(upload("b", transfer.PhaseCompleted)) })
		ends, err := e.Transfers().Cancel(t.Context(), ids, transfer.Cancel{})
		if err != nil || len(ends) != 2 || ends[0].Phase != transfer.PhaseCanceled || ends[1].Phase != transfer.PhaseCompleted {
			t.Errorf("ends %v, %v", ends, err)
		}
	})
}

func TestPauseRetriesAndSkipsWhatCannotBePaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		e.Set(upload("a", transfer.PhaseQueued))
		e.Set(upload("b", transfer.PhaseCompleted))
		failFirst(e, "pause", 6)
		e.Transfers().Pause(t.Context(), []string{"a", "b", "missing"})
		if e.Changes() != "pause" {
			t.Errorf("requests %q", e.Changes())
		}
	})
}

func TestRemove(t *testing.T) {
	for _, tc := range []struct {
		phase   transfer.Phase
		done    int64
		partial bool
	}{
		{transfer.PhaseQueued, 0, true},
		{transfer.PhaseCompleting, 9, true},
		{transfer.PhasePaused, 0, false},
		{transfer.PhasePaused, 1, true},
		{transfer.PhaseFailed, 0, false},
		{transfer.PhaseFailed, 1, true},
		{transfer.PhaseCanceled, 1, false},
		{transfer.PhaseCompleted, 9, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := childrentest.NewEngine(t)
			s := upload("sync.s.1", tc.phase)
			s.Session.Offset = tc.done
			e.Set(s)
			e.Transfers().Remove(t.Context(), []string{"sync.s.1", "missing"}, true)
			if kept := len(e.States()) == 1; kept != tc.partial {
				t.Errorf("%s with %d bytes: kept %v", tc.phase, tc.done, kept)
			}

			e.Set(upload("sync.t.1", transfer.PhaseQueued))
			var publishing sync.WaitGroup
			if tc.phase == transfer.PhaseCompleting {
				publishing.Go(func() {
					<-time.After(time.Second)
					e.Set(upload("sync.s.1", transfer.PhaseCompleted))
				})
			}
			e.Transfers().RemoveAll(t.Context(), "sync.s.")
			publishing.Wait()
			if left := e.States(); len(left) != 1 || left[0].Spec.ID != "sync.t.1" {
				t.Errorf("%s with %d bytes: %d transfers are left", tc.phase, tc.done, len(left))
			}
		})
	}
}

func TestRunReplacesATransferThatRefusesItsRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := childrentest.NewEngine(t)
		old := upload("a", transfer.PhaseFailed)
		e.Set(old)
		e.Before = func(op, _ string) error {
			if op == "retry" {
				return errcode.Errorf(errcode.State, "it is being deleted")
			}
			return nil
		}
		end, err := e.Transfers().Run(t.Context(), t.Context(), &old.Spec, time.Time{}, func(view *record.View) {
			if view.State.Phase == transfer.PhaseQueued {
				e.Set(upload("a", transfer.PhaseCompleted))
			}
		})
		if err != nil || end.Phase != transfer.PhaseCompleted || e.Changes() != "purge start" {
			t.Errorf("requests %q; %v", e.Changes(), err)
		}
	})
}
