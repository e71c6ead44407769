package groups_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/actors/taskactor"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/task"
)

// TestWebhookForms delivers to receivers that reject the formats they cannot read. After such a
// rejection, the same attempt must continue with a format that the receiver accepts.
func TestWebhookForms(t *testing.T) {
	for name, tc := range map[string]struct {
		hook    task.Hook
		refuses []int
		types   []string
		members int
	}{
		"all":               {task.Hook{}, nil, []string{webhook.EventContentType}, 2},
		"too large":         {task.Hook{}, []int{413}, []string{webhook.EventContentType, webhook.EventContentType}, 0},
		"JSON only":         {task.Hook{}, []int{415}, []string{webhook.EventContentType, webhook.JSONContentType}, 2},
		"JSON, and small":   {task.Hook{}, []int{415, 413}, []string{webhook.EventContentType, webhook.JSONContentType, webhook.JSONContentType}, 0},
		"JSON on request":   {task.Hook{Format: task.JSON}, nil, []string{webhook.JSONContentType}, 2},
		"summary":           {task.Hook{Summary: true}, nil, []string{webhook.EventContentType}, 0},
		"binary":            {task.Hook{Format: task.Binary}, nil, []string{webhook.JSONContentType}, -1},
		"headers, and time": {task.Hook{Headers: []place.Header{{Name: "Authorization", Value: "Bearer x"}}, Timeout: time.Minute}, nil, []string{webhook.EventContentType}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				f.start()
				f.answer = func(n int) (webhook.Answer, error) {
					if n <= len(tc.refuses) {
						status := tc.refuses[n-1]
						return webhook.Answer{Status: status}, &errcode.Error{Code: errcode.WebhookStatus, Status: status}
					}
					return webhook.Answer{Status: 200}, nil
				}
				f.fired("g", 2, func(s *completion.Spec) { s.Task.Hook = tc.hook })
				f.wantCompletion("g", completion.PhaseDone)
				if got := f.wantTask(f.taskOf("g"), task.PhaseSucceeded, time.Minute); got.Attempts != 1 || got.Err != nil {
					f.Errorf("the delivered task is %+v, want one attempt and no error", got)
				}
				var types []string
				for _, d := range f.deliveries {
					types = append(types, d.ContentType)
				}
				last := f.deliveries[len(f.deliveries)-1]
				if !slices.Equal(types, tc.types) || last.Timeout != tc.hook.Timeout || len(last.Headers) < len(tc.hook.Headers) {
					f.Errorf("sent as %v, the last %+v", types, last)
				}
				if tc.members < 0 {
					if !strings.HasPrefix(string(last.Body), `{"Completion":"g"`) || last.Headers[0].Name != "ce-specversion" {
						f.Errorf("the last delivery is %+v, want the bare data of group g and ce-specversion as its first header", last)
					}
				} else if got := f.last(); got.Total != 2 || len(got.Members) != tc.members {
					f.Errorf("told %+v", got)
				}
			})
		})
	}
}

// TestLargeEvent checks that the rendering of members stops once they no longer fit into the event.
func TestLargeEvent(t *testing.T) {
	var rendered atomic.Int64
	inBubble(t, func(f *fixture) {
		f.actions.Member = func(*record.View) ([]byte, error) {
			rendered.Add(1)
			return make([]byte, 9<<20), nil
		}
		f.start()
		f.fired("g", 5)
		f.wantCompletion("g", completion.PhaseDone)
		if got := f.last(); got.Total != 5 || len(got.Members) != 0 || rendered.Load() != 2 {
			f.Errorf("%d of %d members were sent, %d rendered", len(got.Members), got.Total, rendered.Load())
		}
	})
}

// TestLargeInput checks that a command gets all members, which are rendered while it reads them.
// The command is stopped if a member cannot be rendered, and it need not read them all.
func TestLargeInput(t *testing.T) {
	speedtest.Slow(t)
	const members, size = 5, 9 << 20
	for name, tt := range map[string]struct {
		read, failAt int64
		want         string
	}{
		"all":          {read: 2 * members * size, want: `"g-000","g-001","g-002","g-003","g-004"]}`},
		"the first":    {read: size, want: `"data":["g-000`},
		"with a fault": {read: 2 * members * size, failAt: 5, want: "ended"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				var rendered atomic.Int64
				f.actions.Member = func(m *record.View) ([]byte, error) {
					if rendered.Add(1) == tt.failAt {
						return nil, errors.New("broken")
					}
					return fmt.Appendf(nil, `"%s%s"`, m.State.Spec.ID, strings.Repeat(" ", size)), nil
				}
				f.actions.Finished = func(_ string, _ time.Time, _ *groups.Completion, members [][]byte) (webhook.Event, error) {
					return webhook.Event{Data: fmt.Appendf(nil, "[%s]", bytes.Join(members, []byte(",")))}, nil
				}
				f.actions.Run = func(ctx context.Context, c taskactor.Command) taskactor.CommandResult {
					if n := rendered.Load(); n > 3 {
						f.Errorf("%d members were rendered before any was read", n)
					}
					var input unpadded
					_, _ = io.CopyN(&input, c.Input, tt.read)
					if ctx.Err() != nil {
						return taskactor.CommandResult{Output: "ended"}
					}
					return taskactor.CommandResult{HasExit: true, Output: string(input)}
				}
				f.start()
				f.fired("g", members, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Exec, Command: "index"} })
				entitytest.Settle(2 * time.Second)
				got := f.getTask(f.taskOf("g")).History
				if len(got) != 1 || !strings.HasSuffix(got[0].Output, tt.want) || (got[0].Err != nil) != (tt.failAt > 0) {
					f.Errorf("history of the task = %+v, want one attempt whose output ends in %q, failed: %t",
						got, tt.want, tt.failAt > 0)
				}
			})
		})
	}
}

// unpadded keeps what is written to it, without the spaces.
type unpadded []byte

func (u *unpadded) Write(p []byte) (int, error) {
	first := bytes.IndexByte(p, ' ')
	last := bytes.LastIndexByte(p, ' ')
	*u = append(append(*u, p[:max(first, 0)]...), p[last+1:]...)
	return len(p), nil
}

// TestTaskChanged changes a task's receiver, abandons the task, and deletes it.
func TestTaskChanged(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		f.answer = func(int) (webhook.Answer, error) {
			if d := f.deliveries[len(f.deliveries)-1]; d.URL == "https://right.example/" && len(d.Headers) == 1 && d.Secret != "" {
				return webhook.Answer{Status: 200}, nil
			}
			return webhook.Answer{Status: 404}, &errcode.Error{Code: errcode.WebhookStatus, Status: 404}
		}
		f.fired("g", 1)
		entitytest.Settle(time.Hour)
		id := f.taskOf("g")
		if err := f.requests.DeleteTask(f.Context(), id); !errcode.Has(err, errcode.State) {
			f.Errorf("deleted while it continues: %v", err)
		}
		if got, err := f.requests.CancelTask(f.Context(), "task_g"); err != nil || got.State.Err.Code != errcode.TaskCanceled {
			f.Errorf("CancelTask = %+v, %v; want a task that ended with %s, nil", got, err, errcode.TaskCanceled)
		}
		f.wantCompletion("g", completion.PhaseFailed)
		for _, by := range []task.Spec{
			{Kind: task.Webhook, URL: "https://right.example/"},
			{Kind: task.Webhook, Hook: task.Hook{Headers: []place.Header{{Name: "Authorization", Value: "Bearer x"}}}},
		} {
			if _, err := f.requests.UpdateTask(f.Context(), "task_g", by); err != nil {
				f.Fatal(err)
			}
			entitytest.Settle(time.Second)
		}
		f.wantTask(id, task.PhaseSucceeded, time.Minute)
		if err := f.requests.DeleteTask(f.Context(), "task_g"); err != nil {
			f.Error(err)
		}
		if _, err := f.requests.Task(f.Context(), id); !errcode.Has(err, errcode.TaskNotFound) {
			f.Errorf("Task after DeleteTask: %v, want %s", err, errcode.TaskNotFound)
		}
		f.wantCompletion("g", completion.PhaseDone)
	})
}
