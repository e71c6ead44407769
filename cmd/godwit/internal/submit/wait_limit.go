package submit

import (
	"errors"
	"fmt"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// errGaveUp is wrapped in the error returned when a command stops waiting for a transfer that exceeded its [waitLimit].
var errGaveUp = errors.New("retries exhausted")

// waitLimit makes the command apply --retries to attempts that fail because the network is down, the disk is full or
// the destination is unavailable. The node itself does not limit these attempts, because it cannot know whether a user
// is present to fix the problem. A nil *waitLimit means no limit.
type waitLimit struct {
	retries int32
	// failures counts the failed attempts since the command started or the transfer last made progress.
	failures int32
	// outages is the transfer's outage count at the previous update. position is its highest progress so far, in bytes.
	outages  int32
	position int64
	// If startOnly is set, the limit applies only to a bucket that has been down since the transfer began. storedPart
	// is set once some data has been stored, which shows that the bucket was up.
	startOnly, storedPart bool
}

// newWaitLimit decides whether the command should give up on transfer t after too many failed attempts during an
// outage. It returns nil if the command should keep waiting. A limit applies to every kind of outage only if a script
// lowered --retries: a higher value means that the user wants to wait, and a user at a terminal can fix the problem.
func (q *ensurer) newWaitLimit(want, t *pb.Transfer) *waitLimit {
	limit := &waitLimit{retries: retriesOf(want), outages: t.GetOutages(), position: progress.Position(t)}
	switch {
	case want.GetRetryFor().AsDuration() > 0:
		return nil
	case q.inScript && limit.retries < request.DefaultRetries:
		return limit
	case want.GetUpload().GetSpooled() && t.GetRetryFor().AsDuration() == 0:
		// If the bucket is down, the node rejects an upload from a file but queues an upload from standard input, so
		// the command has to limit the wait itself.
		limit.startOnly = true
		return limit
	}
	return nil
}

// check records a transfer update and returns an error if the retries are exhausted.
func (w *waitLimit) check(t *pb.Transfer) error {
	if w == nil || client.Terminal(t.GetStatus()) {
		return nil
	}
	if at := progress.Position(t); at > w.position {
		w.position = at
		w.failures = 0
	}
	if t.GetOutages() < w.outages { // the node reset its count
		w.outages = 0
	}
	w.failures += t.GetOutages() - w.outages
	w.outages = t.GetOutages()
	// Record whether any data has reached the bucket. Only partial progress proves that, because a small file may count
	// as fully transferred while it is still in memory. A stream has no total, so any progress counts.
	done := t.GetProgress().GetBytesDone()
	isPartial := done > 0 && done != progress.Total(t)
	w.storedPart = w.storedPart || isPartial
	hasStarted := w.storedPart || t.GetError().GetCode() != string(errcode.StoreUnavailable)
	if w.startOnly && hasStarted {
		return nil
	}
	if w.failures <= w.retries || t.GetError() == nil {
		return nil
	}
	cause := errcode.WithoutAdvice(t.GetError().GetMessage())
	return &cli.Error{
		Code:    t.GetError().GetCode(),
		Message: fmt.Sprintf("%s: %s (stopped waiting because of --retries %d)", progress.Name(t), cause, w.retries),
		Advice:  progress.WaitAdvice(t) + " To resume, run the command again.",
		Err:     errGaveUp,
	}
}

// giveUp pauses a transfer that exceeded its [waitLimit], and adds the next steps to err.
func (r *Runner) giveUp(s *session.Session, t *pb.Transfer, err error) error {
	s.PauseAll(t.GetId())
	next := "To resume, run the command again."
	switch {
	case !s.Embedded() || s.InBackground().Transfers[t.GetId()]:
		next = "The transfer keeps trying without this command."
	case t.GetUpload().GetSpooled():
		next = "The input is kept. To resume: " + r.command("resume", t.GetId())
	}
	cancel := r.command("cancel", t.GetId())
	cause := cli.Describe(err)
	return &cli.Error{
		Code:    cause.GetCode(),
		Message: cause.GetMessage(),
		Advice:  fmt.Sprintf("%s\n  %s\n  To cancel and delete the partial data: %s", progress.WaitAdvice(t), next, cancel),
	}
}
