package submit

import (
	"cmp"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// Verdict is how a transfer or a run has ended. A waiting command and a keeper both report it, so --detach
// cannot change an outcome.
type Verdict struct {
	// Name identifies the work for a person. Status is its value of GODWIT_STATUS.
	Name, Status string
	// Err is the error with which a waiting command exits. It is nil if the work has completed.
	Err error
	// Attention is the field of the work. Without Err, it is a doubt.
	Attention *pb.Error
}

// JudgeTransfer returns the verdict on a transfer that has ended, or would have failed without patience.
func JudgeTransfer(t *pb.Transfer) Verdict {
	v := Verdict{Name: t.GetId(), Status: t.GetStatus().String(), Err: failureOf(t), Attention: t.GetAttention()}
	if t.GetDestination() != nil {
		v.Name = progress.Name(t)
	}
	if session.WouldHaveFailed(t) {
		v.Err = stillWaiting(t.GetAttention(), "godwit transfer cancel "+cli.Quote(t.GetId()))
	}
	return v
}

// stillWaiting returns the error of a command that does not wait for patient work, because released scripts expect
// a failure at this point. The argument stop is the command that ends the work.
func stillWaiting(cause *pb.Error, stop string) error {
	e := &cli.Error{
		Code:    cause.GetCode(),
		Message: cause.GetMessage() + "; the work continues automatically",
		Advice:  "To stop it: " + stop,
	}
	return cli.WithExit(e, cli.ExitOf(client.CodeCanceled))
}

// LeftWaiting replaces the error of stillWaiting if the work is not in the background. Such work stops with its command,
// so a user who walked away would find it unfinished. The argument resume is the command that hands it over.
func LeftWaiting(cause *pb.Error, resume string) error {
	e := &cli.Error{
		Code:    cause.GetCode(),
		Message: cause.GetMessage(),
		Advice:  "To keep trying in the background: " + resume,
	}
	return cli.WithExit(e, cli.ExitOf(client.CodeCanceled))
}

// JudgeRun returns the verdict on a run that has ended or has stopped.
func (r *Runner) JudgeRun(m *pb.Sync) Verdict {
	_, destination := progress.SyncEnds(m)
	v := Verdict{
		Name:      cmp.Or(destination, m.GetName()),
		Status:    m.GetStatus().String(),
		Err:       syncFollower{Runner: r}.outcome(m),
		Attention: m.GetAttention(),
	}
	if m.GetStatus() == pb.Sync_PAUSED { // an error has stopped the run, and nothing resumes it unasked
		v.Status = pb.Sync_FAILED.String()
	}
	return v
}

// String describes the verdict in one sentence.
func (v Verdict) String() string {
	text := v.Name + ": " + cli.Lowered(v.Status)
	switch {
	case v.Status == pb.Transfer_CANCELED.String():
	case v.Status == pb.Transfer_QUEUED.String(), v.Status == pb.Sync_RUNNING.String():
		text = v.Name + ": waiting, and continues automatically: " + v.Attention.GetMessage()
	case v.Err != nil:
		text += ": " + cli.Describe(v.Err).GetMessage()
	case v.Attention != nil:
		text += ", but needs attention: " + v.Attention.GetMessage()
	}
	return text
}
