package submit

import (
	"cmp"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// Result is the final result of a transfer or sync run. It is the same whether the job ran in the foreground or the background.
type Result struct {
	// Name is the job's display name. Status is the value for GODWIT_STATUS.
	Name, Status string
	// Err is the error that a foreground command exits with, or nil if the job completed.
	Err error
	// Attention describes a problem that requires user action, if any. It is only a warning if Err is nil.
	Attention *pb.Error
}

// TransferResult returns the result of a transfer that has finished or exhausted its normal retries.
func TransferResult(t *pb.Transfer) Result {
	v := Result{Name: t.GetId(), Status: t.GetStatus().String(), Err: client.ErrorOf(t), Attention: t.GetAttention()}
	if t.GetDestination() != nil {
		v.Name = progress.Name(t)
	}
	if session.WouldHaveFailed(t) {
		v.Err = stillWaiting(t.GetAttention(), "transfer", "cancel", t.GetId())
	}
	return v
}

// stillWaiting returns the error for a job that is still being retried in the background. This is an error because
// existing scripts expect the command to fail once the regular retries are used up.
func stillWaiting(cause *pb.Error, stop ...string) error {
	e := &cli.Error{
		Code:    cause.GetCode(),
		Message: cause.GetMessage() + "; retrying automatically",
		Advice:  "To stop it:",
		Command: stop,
	}
	return cli.WithExit(e, cli.ExitOf(client.CodeCanceled))
}

// LeftWaiting returns the error for a foreground job that is still retrying when the command exits. resume is the command that
// continues the job in the background.
func LeftWaiting(cause *pb.Error, resume string) error {
	e := &cli.Error{
		Code:    cause.GetCode(),
		Message: cause.GetMessage(),
		Advice:  "To keep trying in the background: " + resume,
	}
	return cli.WithExit(e, cli.ExitOf(client.CodeCanceled))
}

// RunResult returns the result of a sync run that has finished or stopped.
func (r *Runner) RunResult(m *pb.Sync) Result {
	_, destination := progress.SyncEnds(m)
	v := Result{
		Name:      cmp.Or(destination, m.GetName()),
		Status:    m.GetStatus().String(),
		Err:       syncFollower{Runner: r}.outcome(m),
		Attention: m.GetAttention(),
	}
	if m.GetStatus() == pb.Sync_PAUSED { // stopped by an error; it will not resume automatically
		v.Status = pb.Sync_FAILED.String()
	}
	return v
}

// String returns a one-line summary of the result.
func (v Result) String() string {
	text := v.Name + ": " + cli.Lowered(v.Status)
	switch {
	case v.Status == pb.Transfer_CANCELED.String():
	case v.Status == pb.Transfer_QUEUED.String(), v.Status == pb.Sync_RUNNING.String():
		text = v.Name + ": will retry automatically: " + v.Attention.GetMessage()
	case v.Err != nil:
		text += ": " + cli.Describe(v.Err).GetMessage()
	case v.Attention != nil:
		text += ", but needs attention: " + v.Attention.GetMessage()
	}
	return text
}
