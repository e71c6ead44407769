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

// waitLimit applies --retries to attempts that fail because there is no network, no free space or an unavailable
// destination. The node does not count these attempts, because it cannot know whether a user is present to fix the
// problem. A nil *waitLimit means no limit.
type waitLimit struct {
	retries int32
	// failures counts the failed attempts since the command started or the transfer last made progress.
	failures int32
	// outages is the transfer's outage count at the previous update. position is its highest progress so far, in bytes.
	outages  int32
	position int64
	// startOnly applies the limit only if the bucket is down from the start. storedPart is set once some data was
	// stored, which shows that it was not.
	startOnly, storedPart bool
}

// newWaitLimit returns the limit for transfer t with the options in want, or nil if there is none. All waits are
// limited only for a script that lowered --retries: users raise that flag to wait longer, and a user at a terminal can
// fix the problem.
func (q *acquirer) newWaitLimit(want, t *pb.Transfer) *waitLimit {
	limit := &waitLimit{retries: request.DefaultRetries, outages: t.GetOutages(), position: progress.Position(t)}
	if want.Retries != nil {
		limit.retries = want.GetRetries()
	}
	switch {
	case want.GetRetryFor().AsDuration() > 0:
		return nil
	case q.inScript && limit.retries < request.DefaultRetries:
		return limit
	case want.GetUpload().GetSpooled() && t.GetRetryFor().AsDuration() == 0:
		// If the bucket is down, the node rejects a file upload but still queues standard input, so limit the wait
		// here.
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
	// Ignore a small file whose bytes all count as done, because they may still be only in memory. A stream has no
	// total.
	done := t.GetProgress().GetBytesDone()
	w.storedPart = w.storedPart || (done > 0 && done != progress.Total(t))
	if w.startOnly && (w.storedPart || t.GetError().GetCode() != string(errcode.StoreUnavailable)) {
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
		next = "The input is kept. To resume: " + cli.QuoteAll(r.command("resume", t.GetId()))
	}
	cancel := cli.QuoteAll(r.command("cancel", t.GetId()))
	cause := cli.Describe(err)
	return &cli.Error{
		Code:    cause.GetCode(),
		Message: cause.GetMessage(),
		Advice:  fmt.Sprintf("%s\n  %s\n  To cancel and delete the partial data: %s", progress.WaitAdvice(t), next, cancel),
	}
}
