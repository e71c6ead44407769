package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

// report prints the results of all transfers and returns the command's error.
func (r *Runner) report(ctx context.Context, s *session.Session, results *results, elapsed time.Duration) error {
	all := results.kept()
	total := len(results.outcomes)
	list := &pb.ListTransfersResponse{}
	var failed []*outcome
	for _, o := range all {
		if o.last != nil {
			list.Transfers = append(list.Transfers, o.last)
		}
		if o.failure() != nil {
			failed = append(failed, o)
		}
		if o.id != "" && r.Detached() {
			s.Keep(o.id, o.status, o.want.Message())
		}
	}
	r.printAllWarnings(list.GetTransfers())
	if ctx.Err() != nil {
		r.leaveList(s, unfinishedIDs(all), context.Cause(ctx), unfinished(list.GetTransfers()))
		for _, o := range all {
			if o.why != "" {
				return withReason(context.Cause(ctx), o.last, o.why)
			} else if o.err != nil && cli.Describe(o.err).GetCode() == cli.CodeTimedOut {
				return o.err
			}
		}
		return context.Cause(ctx)
	}
	r.acknowledgeMoves(ctx, s, list.GetTransfers()...)
	if total > 1 {
		r.reportFailures(failed)
	}
	err := r.App.Print(list, func(w io.Writer) {
		switch {
		case r.Detached() || r.NoStart:
			printIDs(w, all)
		case !r.Quiet.Quiet:
			sum := results.summary()
			fmt.Fprintf(w, "%s  %s", sum, progress.TimeAndRate(elapsed, sum.MovedBytes-sum.ResumedBytes))
			if sum.Kept > 0 {
				fmt.Fprint(w, r.notAsked(results.first.Message()))
			}
			fmt.Fprintln(w)
		}
	})
	if err != nil || len(failed) == 0 {
		return err
	}
	if total == 1 {
		return r.explain(cmp.Or(failed[0].last, failed[0].want.Message()), failed[0].failure())
	}
	return &cli.Error{
		Code:    cli.CodeSomeFailed,
		Message: fmt.Sprintf("%d of %d transfers failed", len(failed), total),
	}
}

// leaveList pauses the unfinished transfers of an interrupted command, and says how to continue. The argument
// known has the states of some of them.
func (r *Runner) leaveList(s *session.Session, ids []string, cause error, known []*pb.Transfer) {
	s.PauseAll(ids...)
	kept := s.InBackground().Transfers
	if len(ids) > 0 && !slices.ContainsFunc(ids, func(id string) bool { return !kept[id] }) {
		r.note("The transfers continue in the background. To see them: " + cli.QuoteAll(append([]string{"godwit", "status"}, r.Target.Flags()...)))
		return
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

func unfinished(all []*pb.Transfer) []*pb.Transfer {
	return slices.DeleteFunc(slices.Clone(all), func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
}

func (r *Runner) reportFailures(failed []*outcome) {
	if r.App.Format != cli.Table {
		return
	}
	for _, o := range failed {
		want := o.want.Message()
		m := cli.Describe(o.failure())
		destination := shownPlace(want.GetDestination()) + cli.Printable(want.GetUpload().GetName())
		text := cli.Printable(m.GetMessage())
		if subject := subjectOf(cmp.Or(o.last, want), m); subject == shownPlace(want.GetSource()) {
			text = withSubject(subject, text)
		}
		if !progress.CodeMisleads(o.last) {
			text += " [" + m.GetCode() + "]"
		}
		fmt.Fprintln(r.App.Stderr, withSubject(destination, text))
	}
}
