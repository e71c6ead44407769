package manage

import (
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/cmd/godwit/internal/cli"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func TestStatusOfWaitingLongRetryJobs(t *testing.T) {
	now := time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	since := now.Add(-time.Hour)
	cause := errcode.Errorf(errcode.Connect, "no route")
	spec := request.Spec{ID: "a", RetryFor: 24 * time.Hour}

	snap := &record.View{State: transfer.State{
		Spec:         spec,
		Phase:        transfer.PhaseQueued,
		Err:          cause,
		Overdue:      true,
		FailingSince: since,
		NotBefore:    now.Add(40 * time.Second),
	}}
	want := "queued, " + cause.Text() + ", next try in 40s, retried until 2026-05-05T11:00:00Z"
	if got := transferStatus(&cli.App{}, translate.ToMessage(snap), now).GetDescription(); got != want {
		t.Errorf("the transfer is %q, want %q", got, want)
	}

	state := &syncs.State{Spec: plan.Spec{Name: "s", Template: spec}, Outage: syncs.Outage{Since: since, Err: cause}}
	run := &syncs.Run{Number: 1, Status: syncs.StatusRunning}
	state.ShowPause(run)
	want = "waiting, 0/0 files, 0 B/0 B, retrying until 2026-05-05T11:00:00Z: " + cause.Text()
	row := syncStatus(&cli.App{}, translate.ToSync(state, run), now)
	if got := row.GetDescription(); got != want {
		t.Errorf("the sync is %q, want %q", got, want)
	}
	if row.GetNextStep() != "godwit sync resume s" || row.GetDismissStep() != "godwit sync cancel s" {
		t.Errorf("the steps are %q and %q, want resume and cancel", row.GetNextStep(), row.GetDismissStep())
	}
}

func TestStatusAdvisesRedeliveryOnlyIfItCanHelp(t *testing.T) {
	for code, want := range map[errcode.Code]string{
		errcode.ExecFailed: "godwit task redeliver t",
		errcode.Command:    "godwit task show t",
	} {
		task := &pb.Task{Id: "t", Status: pb.Task_PENDING, Error: &pb.Error{Code: string(code)}}
		if got := taskRow(&cli.App{}, task, false, time.Now()).GetNextStep(); got != want {
			t.Errorf("the next step after %s is %q, want %q", code, got, want)
		}
	}
}
