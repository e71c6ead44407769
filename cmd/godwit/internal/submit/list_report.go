package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// report prints the results of all transfers and returns the command's error.
func (r *Runner) report(ctx context.Context, s *session.Session, results *results, all []*outcome, elapsed time.Duration) error {
	total := len(results.outcomes)
	list := &pb.ListTransfersResponse{}
	for _, o := range all {
		if o.last != nil || r.App.Structured() {
			if t := o.message(); t != nil {
				list.Transfers = append(list.Transfers, t)
			}
		}
		if o.id != "" && r.Detached() {
			s.Keep(o.id, o.status, o.want.Message())
		}
	}
	r.printAllWarnings(list.GetTransfers())
	if ctx.Err() == nil {
		r.acknowledgeMoves(ctx, s, list.GetTransfers()...)
	}
	if ctx.Err() == nil && !r.Detached() {
		// Dismiss warnings that these downloads have made obsolete. The destinations of successful transfers are no
		// longer in memory, so check the warnings for all destinations.
		DismissWarnings(ctx, s, list.GetTransfers(), func(string) bool { return true })
		r.markListSeen(ctx, s, all)
	}
	sum := results.summary(all)
	err := r.App.Print(list, func(w io.Writer) {
		switch {
		case r.outlivesCommand():
			printIDs(w, all)
		case !r.Quiet.Quiet:
			fmt.Fprintf(w, "%s  %s\n", sum, progress.TimeAndRate(elapsed, sum.MovedBytes-sum.ResumedBytes))
		}
	})
	lost := slices.IndexFunc(all, (*outcome).lostAccess)
	switch {
	case ctx.Err() != nil:
		return stopError(context.Cause(ctx), all)
	case lost >= 0:
		return cli.StillRunning(all[lost].err, "job", cli.SameCommand(r.App.Args))
	case err == nil && sum.Failed > 0 && results.isSingle():
		return r.explain(cmp.Or(all[0].last, all[0].want.Message()), all[0].failure())
	case r.outlivesCommand():
		return cmp.Or(err, someFailed(sum.Failed, total))
	}
	return cmp.Or(err, someFailed(sum.Failed+sum.Unfinished, total))
}

// someFailed returns an error with the number of failed transfers, or nil if none failed.
func someFailed(failed, total int) error {
	if failed == 0 {
		return nil
	}
	return &cli.Error{Code: cli.CodeSomeFailed, Message: fmt.Sprintf("%d of %d transfers failed", failed, total)}
}

// stopError annotates cause with what an unfinished transfer was waiting for.
func stopError(cause error, all []*outcome) error {
	for _, o := range all {
		switch {
		case o.ended():
		case o.why != "":
			return withReason(cause, o.last, o.why)
		case o.status == pb.Transfer_RUNNING:
			return withReason(cause, o.last, "still running")
		case o.id == "" && o.err != nil && cli.Describe(o.err).GetCode() == cli.CodeTimedOut:
			return o.err
		}
	}
	return cause
}

// printHowToContinue prints instructions for resuming after an interrupt.
func (r *Runner) printHowToContinue(s *session.Session, all []*outcome, cause error) {
	ids := unfinishedIDs(all)
	if !s.Embedded() && slices.ContainsFunc(all, func(o *outcome) bool { return o.id == "" && !o.ended() }) {
		r.note("The server did not receive the whole list. To continue: " + cli.SameCommand(r.App.Args))
		return
	}
	kept := s.InBackground().Transfers
	if len(ids) > 0 && !slices.ContainsFunc(ids, func(id string) bool { return !kept[id] }) {
		r.note("The transfers continue in the background. To check progress: " + r.App.CommandLine("status"))
		return
	}
	var known []*pb.Transfer
	for _, o := range all {
		if o.last != nil && o.unfinished() {
			known = append(known, o.last)
		}
	}
	r.printNextSteps(s, nil, cause, known...)
}

func printIDs(w io.Writer, all []*outcome) {
	for _, o := range all {
		if o.id != "" {
			fmt.Fprintln(w, cli.Printable(o.id))
		}
	}
}

func unfinishedIDs(all []*outcome) (ids []string) {
	for _, o := range all {
		if o.unfinished() {
			ids = append(ids, o.id)
		}
	}
	return ids
}
