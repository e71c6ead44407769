package groups_test

import (
	"strings"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/webhook"
	"godwit/storage/storagetest"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// TestTaskDelivery delivers to receivers with every kind of behavior.
func TestTaskDelivery(t *testing.T) {
	unavailable := &errcode.Error{Code: errcode.WebhookStatus, Status: 503}
	lost := &errcode.Error{Code: errcode.Reset, Message: "the reply was lost"}
	for name, tc := range map[string]struct {
		answer   func(n int, since time.Duration) (int, *errcode.Error)
		phase    task.Phase
		group    completion.Phase
		attempts int
	}{
		"takes it": {
			func(int, time.Duration) (int, *errcode.Error) { return 200, nil },
			task.PhaseSucceeded, completion.PhaseDone, 1,
		},
		"takes it and the reply is lost": {
			func(n int, _ time.Duration) (int, *errcode.Error) {
				if n == 1 {
					return 0, lost
				}
				return 200, nil
			}, task.PhaseSucceeded, completion.PhaseDone, 2,
		},
		"fails four times": {
			func(n int, _ time.Duration) (int, *errcode.Error) {
				if n <= 4 {
					return 503, unavailable
				}
				return 204, nil
			}, task.PhaseSucceeded, completion.PhaseDone, 5,
		},
		"is down for a day": {
			func(_ int, since time.Duration) (int, *errcode.Error) {
				if since < 24*time.Hour {
					return 0, &errcode.Error{Code: errcode.Connect}
				}
				return 200, nil
			}, task.PhaseSucceeded, completion.PhaseDone, 8,
		},
		"never takes it": {
			func(int, time.Duration) (int, *errcode.Error) { return 503, unavailable },
			task.PhaseDeadLetter, completion.PhaseFailed, 10,
		},
		"is gone": {
			func(int, time.Duration) (int, *errcode.Error) {
				return 410, &errcode.Error{Code: errcode.WebhookGone, Status: 410}
			}, task.PhaseDeadLetter, completion.PhaseFailed, 1,
		},
		"redirects": {
			func(n int, _ time.Duration) (int, *errcode.Error) {
				if n == 1 {
					return 302, &errcode.Error{Code: errcode.WebhookRedirect, Status: 302}
				}
				return 200, nil
			}, task.PhaseSucceeded, completion.PhaseDone, 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				f.start()
				began := time.Now()
				f.answer = func(n int) (webhook.Answer, error) {
					status, err := tc.answer(n, time.Since(began))
					if err != nil {
						return webhook.Answer{Status: status}, err
					}
					return webhook.Answer{Status: status}, nil
				}
				f.fired("g", 2)
				entitytest.Settle(time.Second)
				id := f.taskOf("g")
				got := f.wantTask(id, tc.phase, 80*time.Hour)
				if got.Attempts != tc.attempts || len(f.ids()) != tc.attempts || len(f.distinct()) != 1 {
					f.Errorf("%d attempts, %d deliveries of %v, want %d", got.Attempts, len(f.ids()), f.distinct(), tc.attempts)
				}
				if len(got.History) != tc.attempts || got.History[0].Node == "" {
					f.Errorf("history %+v", got.History)
				}
				if n := f.writesTo("/k/" + id); n > 4+tc.attempts {
					f.Errorf("the task's record was written %d times for %d attempts", n, tc.attempts)
				}
				f.wantCompletion("g", tc.group)
			})
		})
	}
}

func TestTaskRedelivered(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		gone := true
		f.answer = func(int) (webhook.Answer, error) {
			if gone {
				return webhook.Answer{Status: 410}, &errcode.Error{Code: errcode.WebhookGone, Status: 410}
			}
			return webhook.Answer{Status: 200}, nil
		}
		f.fired("g", 1)
		f.wantCompletion("g", completion.PhaseFailed)
		gone = false
		id := f.taskOf("g")
		if _, err := f.requests.RedeliverTask(f.Context(), id); err != nil {
			f.Fatal(err)
		}
		f.wantTask(id, task.PhaseSucceeded, time.Hour)
		if got := f.wantCompletion("g", completion.PhaseDone); got.State.Err != nil {
			f.Errorf("a group whose task was delivered in the end says %v", got.State.Err)
		}
		if ids := f.ids(); len(ids) != 2 || ids[0] != ids[1] {
			f.Errorf("delivered %v", ids)
		}
		if _, err := f.requests.RedeliverTask(f.Context(), "nothing"); !errcode.Has(err, errcode.TaskNotFound) {
			f.Errorf("RedeliverTask of an unknown task: %v, want %s", err, errcode.TaskNotFound)
		}
	})
}

// TestTaskRedeliveredWhileCreated redelivers a task manually while its record is being written.
// This counts as the first attempt, not as a lost attempt.
func TestTaskRedeliveredWhileCreated(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpCreate && strings.Contains(call.Name, "/k/") {
				return storagetest.Fault{Delay: 500 * time.Millisecond}
			}
			return storagetest.Fault{}
		}
		f.start()
		f.fired("g", 0)
		entitytest.Settle(100 * time.Millisecond)
		id := f.taskOf("g")
		// RedeliverTask would first read the task, and so wait for the write.
		redeliver := &message.EntityRequest{At: record.Address{Kind: record.KindTask, ID: id}, Op: message.OpRedeliver}
		if _, err := f.host.Request(f.Context(), redeliver); err != nil {
			t.Fatal(err)
		}
		entitytest.Settle(5 * time.Minute)
		if got := f.getTask(id); got.Phase != task.PhaseSucceeded || got.Attempts != 1 || len(f.ids()) != 1 {
			t.Errorf("%s after %d attempts, delivered %v: %+v", got.Phase, got.Attempts, f.ids(), got.History)
		}
	})
}

// TestTaskRedeliveredBeforeItsReport redelivers a task while its cancellation is being recorded.
func TestTaskRedeliveredBeforeItsReport(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.hook = func(storagetest.Call) storagetest.Fault { return storagetest.Fault{Delay: 100 * time.Millisecond} }
		f.answer = func(int) (webhook.Answer, error) { return webhook.Answer{}, &errcode.Error{Code: errcode.Connect} }
		f.start()
		f.fired("g", 0)
		f.wantCompletion("g", completion.PhaseTriggered)
		id := f.taskOf("g")
		go f.requests.CancelTask(f.Context(), id)
		entitytest.Settle(10 * time.Millisecond)
		if _, err := f.requests.RedeliverTask(f.Context(), id); err != nil {
			f.Fatal(err)
		}
		f.wantTask(id, task.PhaseDeadLetter, 80*time.Hour)
		f.wantCompletion("g", completion.PhaseFailed)
	})
}
