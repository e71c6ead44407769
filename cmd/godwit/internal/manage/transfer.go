package manage

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

// NewTransfer returns the "transfer" command and its subcommands.
func NewTransfer(a *cli.App) *cobra.Command {
	return a.Group("transfer", "List, watch, pause, resume and cancel transfers",
		`  godwit transfer ls --server http://127.0.0.1:7480   # list transfers and their nodes
  godwit transfer show ID                             # show a transfer's history
  godwit transfer pause ID
  godwit transfer explain ID`,
		newTransferLs(a), newTransferSummary(a), newTransferWatch(a), newTransferSet(a), newTransferCat(a), newTransferOpen(a),
		session.NewVerb(a, session.Verb[*pb.Transfer]{
			Use:     "show ID",
			Short:   "Show a transfer's details and history, including node takeovers",
			Example: "  godwit transfer show t2jr36mp\n  godwit transfer show big.iso",
			Resolve: (*session.Session).ResolveTransfers,
			Do:      (*session.Session).Get,
			Print: func(a *cli.App, t *pb.Transfer) error {
				return a.Print(t, func(w io.Writer) { transferDetails(w, t, time.Now()) })
			},
		}),
		session.NewVerb(a, session.Verb[*pb.ExplainTransferResponse]{
			Use:     "explain ID",
			Short:   "Explain why a transfer is waiting or slow",
			Resolve: (*session.Session).ResolveTransfers,
			Print:   printReasons,
			Do: func(s *session.Session, ctx context.Context, id string) (*pb.ExplainTransferResponse, error) {
				found, reasons, err := s.Explain(ctx, id)
				return &pb.ExplainTransferResponse{Transfer: found, Reasons: reasons}, err
			},
		}),
		newTransferCommand(a, transferVerb{
			name:   "start",
			action: pb.BulkTransfersRequest_START,
			short:  "Start transfers that were created with --no-start",
			do:     (*session.Session).Start,
			runs:   "IDLE",
		}),
		newTransferCommand(a, transferVerb{
			name:   "pause",
			action: pb.BulkTransfersRequest_PAUSE,
			short:  "Pause transfers, keeping partial data",
			do:     (*session.Session).Pause,
		}),
		newTransferCommand(a, transferVerb{
			name:   "resume",
			action: pb.BulkTransfersRequest_RESUME,
			short:  "Resume paused transfers",
			do:     resumeTransfer,
			runs:   "PAUSED",
		}),
		newTransferCommand(a, transferVerb{
			name:   "retry",
			action: pb.BulkTransfersRequest_RETRY,
			short:  "Retry failed transfers from where they stopped",
			do:     (*session.Session).Retry,
			runs:   "FAILED",
		}),
		newTransferCommand(a, transferVerb{
			name:   "ack",
			action: pb.BulkTransfersRequest_ACKNOWLEDGE,
			short:  "Acknowledge finished transfers",
			do:     acknowledgeTransfer,
		}),
		newTransferCancel(a), newTransferRm(a),
	)
}

// resumeTransfer makes a transfer try at once. If a transfer with slowed retries has lost its process, the first request
// only takes it over, as a background worker's request does after a reboot, and the second ends its delay.
func resumeTransfer(s *session.Session, ctx context.Context, id string) (*pb.Transfer, error) { //nolint:revive // has the signature of (*Session).Retry
	t, err := s.Resume(ctx, id)
	if err == nil && session.WouldHaveFailed(t) {
		return s.Resume(ctx, id)
	}
	return t, err
}

func acknowledgeTransfer(s *session.Session, ctx context.Context, id string) (*pb.Transfer, error) { //nolint:revive // has the signature of (*Session).Retry
	if err := dismissThen(s, id, ""); err != nil {
		return nil, err
	}
	return s.Acknowledge(ctx, id)
}

func printReasons(a *cli.App, r *pb.ExplainTransferResponse) error {
	return a.Print(r, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s\n", cli.Printable(r.GetTransfer().GetId()), progress.StatusLine(r.GetTransfer(), time.Now()))
		for _, reason := range r.GetReasons() {
			fmt.Fprintf(w, "  %s\n", cli.Printable(reason))
		}
	})
}

// transferVerb describes a subcommand that applies an action to each transfer given by ID or selected by a filter.
type transferVerb struct {
	name, short string
	action      pb.BulkTransfersRequest_Action
	do          func(*session.Session, context.Context, string) (*pb.Transfer, error)
	// runs is set for subcommands that start transfers, and names the status that those transfers have beforehand.
	// Without a server, such a subcommand also runs them to completion or sends them to the background.
	runs string
}

func newTransferCommand(a *cli.App, v transferVerb) *cobra.Command {
	w := &watchCommand{a: a, resume: true}
	var selection selectionFlags
	cmd := &cobra.Command{
		Use:   v.name + " [ID...]",
		Short: v.short,
		Example: "  godwit transfer " + v.name + ` ID
  godwit transfer ` + v.name + ` --search images.example.com --dry-run`,
		RunE: func(cmd *cobra.Command, ids []string) error {
			bulkRequest, err := selection.request(v.action, ids)
			if err != nil {
				return err
			}
			if err := w.target.CheckDetach(); err != nil {
				return err
			}
			return w.target.With(cmd.Context(), a, func(s *session.Session) error {
				if err := s.ResolveTransfersFor(cmd.Context(), v.action, ids); err != nil {
					return err
				}
				if v.action == pb.BulkTransfersRequest_PAUSE && selection.all && !selection.dryRun {
					defer noteActiveSyncs(cmd.Context(), a, s)
				}
				here := v.runs != "" && s.Embedded()
				runsHere := here && !selection.dryRun
				switch {
				case bulkRequest != nil && !runsHere:
					return changeInBulk(cmd.Context(), a, s, bulkRequest)
				case bulkRequest != nil:
					if ids, err = selectedTransfers(cmd.Context(), s, bulkRequest.GetFilter(), v.runs); err != nil || len(ids) == 0 {
						return err
					}
					return w.finish(cmd.Context(), s, ids, v.do)
				case here:
					return w.finish(cmd.Context(), s, ids, v.do)
				}
				return eachTransfer(a, ids, func(id string) (*pb.Transfer, error) { return v.do(s, cmd.Context(), id) })
			})
		},
	}
	if v.runs != "" {
		cmd.Long = v.short + `.

Without --server, the transfers run in the foreground until they finish, unless you pass --detach.`
		w.target.AddWork(cmd)
	}
	selection.add(cmd)
	w.target.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}

// selectedTransfers returns the IDs of the transfers that match filter and have the given status.
func selectedTransfers(ctx context.Context, s *session.Session, filter *pb.ListTransfersRequest, status string) (ids []string, err error) {
	for t, err := range s.List(ctx, filter) {
		if err != nil {
			return nil, err
		}
		if t.GetStatus().String() == status {
			ids = append(ids, t.GetId())
		}
	}
	return ids, nil
}

// finish starts transfers, and then waits for them to finish or sends them to the background.
func (w *watchCommand) finish(ctx context.Context, s *session.Session, ids []string, do func(*session.Session, context.Context, string) (*pb.Transfer, error)) error {
	for _, id := range ids {
		s.RenewProxy(ctx, w.a, id)
	}
	if w.target.Detach.On {
		return eachTransfer(w.a, ids, func(id string) (*pb.Transfer, error) {
			t, err := do(s, ctx, id)
			if err != nil {
				return t, err
			}
			if s.Embedded() && t.GetRetryFor() == nil && t.GetRetries() == request.DefaultRetries {
				// Give the transfer the long retry period of background jobs. Ignore errors, since a transfer that has
				// already finished does not need it.
				_, _ = s.Update(ctx, &pb.UpdateTransferRequest{Id: id, RetryFor: durationpb.New(request.BackgroundRetryFor)})
			}
			s.Keep(t.GetId(), t.GetStatus(), t)
			return t, nil
		})
	}
	for _, id := range ids {
		if _, err := do(s, ctx, id); err != nil {
			return err
		}
	}
	err := w.run(ctx, s, ids)
	if cli.StoppedWaiting(err) {
		s.PauseAll(ids...)
	}
	return err
}

// eachTransfer calls do for every named transfer, even after a failure, and prints the resulting states. It
// returns the first error.
func eachTransfer(a *cli.App, ids []string, do func(id string) (*pb.Transfer, error)) error {
	list := &pb.ListTransfersResponse{}
	var first error
	for _, id := range ids {
		t, err := do(id)
		switch {
		case err == nil:
			list.Transfers = append(list.Transfers, t)
		case first == nil:
			first = err
		default:
			a.ReportError(err)
		}
	}
	if err := printTransfers(a, list, len(ids)); err != nil {
		return err
	}
	return first
}

// stateAfterCommand describes the state of a transfer after a subcommand was applied to it. After "set" it omits any
// earlier error, which would make the update appear to have failed.
func stateAfterCommand(a *cli.App, t *pb.Transfer) string {
	next := map[pb.Transfer_Status]string{pb.Transfer_FAILED: "retry", pb.Transfer_PAUSED: "resume"}[t.GetStatus()]
	if a.Command.Name() == "set" && t.GetError() != nil && next != "" {
		return cli.Printable("updated; to continue: " + a.CommandLine(kindTransfer, next, t.GetId()))
	}
	return progress.StatusLine(t, time.Now())
}

// printTransfers prints a single transfer on its own, and several transfers as a list.
func printTransfers(a *cli.App, list *pb.ListTransfersResponse, asked int) error {
	brief := func(w io.Writer) {
		for _, t := range list.GetTransfers() {
			fmt.Fprintf(w, "%s %s\n", cli.Printable(t.GetId()), stateAfterCommand(a, t))
		}
	}
	switch {
	case asked == 1 && len(list.GetTransfers()) == 0:
		return nil
	case asked == 1:
		return a.Print(list.GetTransfers()[0], brief)
	}
	return a.Print(list, brief)
}
