package groups_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/record"
	"godwit/actors/taskactor"
	"godwit/internal/webhook"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// A group knows only that its members have completed, but its command and its notification must learn of a doubt.
func TestGroupReportsTheWarningOfAMember(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.actions.Run = func(_ context.Context, c taskactor.Command) taskactor.CommandResult {
			return taskactor.CommandResult{HasExit: true, Output: string(c.Attention)}
		}
		f.actions.Channel = func(string) (request.Webhook, bool) { return request.Webhook{URL: "https://channel.example/"}, true }
		texts := make(chan string, 1)
		f.actions.Notice = func(id string, _ time.Time, t *task.State) (webhook.Event, error) {
			texts <- t.Spec.Text
			return webhook.Event{ID: id, Data: []byte("{}")}, nil
		}
		f.start()
		f.completion("g", func(s *completion.Spec) {
			s.Task = &task.Spec{Kind: task.Exec, Command: "index"}
			s.Notifications = []request.Notification{{Channel: "ops", Success: "all have arrived"}}
		})
		for _, id := range []string{"a", "b", "c"} {
			f.join("g", id, transfer.PhaseCompleted)
		}
		f.addWarning("g", "b")
		f.enable("g")
		entitytest.Settle(2 * time.Second)

		if got := f.getTask(f.taskOf("g")).History; len(got) != 1 || got[0].Output != string(errcode.Protocol) {
			f.Errorf("the attempts of the command are %+v, want one that got the code of the doubt", got)
		}
		if text := <-texts; !strings.HasPrefix(text, "all have arrived (needs attention: b: the file may be incomplete") {
			f.Errorf("the notification is %q, want that it names the doubtful member", text)
		}
	})
}

// addWarning replaces the record of a member with one that has completed with a doubt.
func (f *fixture) addWarning(group, id string) {
	f.Helper()
	key := record.TransferKey(id)
	old, err := f.store.Records.Get(f.Context(), key)
	if err == nil {
		err = f.store.Delete(f.Context(), key, old.Version)
	}
	if err != nil {
		f.Fatal(err)
	}
	state := actorstest.Transfer(request.Spec{ID: id, CompletionGroup: group}, transfer.PhaseCompleted)
	state.Gen.Number = 1
	state.Gen.Warning = errcode.Errorf(errcode.Protocol, "the file may be incomplete")
	actorstest.Write(f.store, &state, f.host.Config.Self.Record())
}
