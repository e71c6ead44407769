package manage

import (
	"context"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
)

// backgroundStatus annotates status rows with the data folder's information about background jobs.
type backgroundStatus struct {
	app      *cli.App
	followed session.Followed
	// stalls holds the unfinished jobs that no process is running.
	stalls map[work]stall
	// commands holds a row for each running or failed --then command.
	commands []statusRow
}

// work identifies a transfer or a sync.
type work struct{ kind, id string }

// stall explains why a background job is not progressing.
type stall struct {
	reason string
	// resumable reports whether "godwit background" would resume the job.
	resumable bool
	// denied reports whether part of the job failed because of missing credentials and will be retried.
	denied bool
}

func readBackgroundStatus(ctx context.Context, a *cli.App, s *session.Session) *backgroundStatus {
	b := &backgroundStatus{app: a, followed: s.InBackground(), stalls: map[work]stall{}}
	folder, ok := s.BackgroundFolder()
	if !ok {
		return b
	}
	folder.WarnOfLogout(ctx, a.Warn)
	idle, err := folder.Idle()
	if err != nil {
		a.Warn("failed to list some background jobs: " + err.Error())
	}
	for _, t := range idle {
		switch {
		case t.Owner == background.Paused, t.Expired():
		case t.Owner == background.Failed:
			row := thenRow(t, pb.StatusRow_NEEDS_ATTENTION, t.Problem)
			row.NextStep = cli.QuoteAll([]string{"tail", folder.LogPath()})
			row.DismissStep = a.CommandLine(row.GetKind(), "ack", row.GetId())
			row.Time = timestamppb.New(t.Since)
			b.commands = append(b.commands, statusRow{StatusRow: row, result: "failed"})
		default:
			why := stallOf(ctx, t)
			why.denied = t.Denied
			for _, w := range workOf(t) {
				b.stalls[w] = why
			}
		}
	}
	followed, _ := folder.Followed() // unreadable tickets have no background worker
	for _, t := range followed {
		if folder.BeganThen(t) {
			row := thenRow(t, pb.StatusRow_RUNNING, t.ThenName()+" is running")
			b.commands = append(b.commands, statusRow{StatusRow: row, result: "running"})
		}
	}
	return b
}

// thenRow returns the status row for a background job's --then command. The command has no ID of its own, so the row
// shows that of the job's first transfer or sync.
func thenRow(t *background.Ticket, section pb.StatusRow_Section, description string) *pb.StatusRow {
	first := workOf(t)[0]
	return &pb.StatusRow{Section: section, Kind: first.kind, Id: first.id, Destination: cli.Printable(t.Then), Description: description}
}

// dismissThen dismisses the failed --then command of a transfer or sync.
func dismissThen(s *session.Session, transfer, sync string) error {
	if folder, ok := s.BackgroundFolder(); ok {
		return folder.Dismiss(transfer, sync)
	}
	return nil
}

func workOf(t *background.Ticket) (all []work) {
	for _, id := range t.Transfers {
		all = append(all, work{kindTransfer, id})
	}
	for _, run := range t.Syncs {
		all = append(all, work{kindSync, run.Name})
	}
	return all
}

func stallOf(ctx context.Context, t *background.Ticket) stall {
	if t.Elsewhere() {
		return stall{reason: "started in the background on another machine"}
	}
	if lacks := t.Lacks(ctx); lacks != "" {
		return stall{reason: "waiting for credentials: " + lacks}
	}
	return stall{reason: "interrupted while running in the background", resumable: true}
}

// describe updates the status row of a transfer or sync to say whether it is running in the background or, if it has
// stalled, why and how to resume it. interrupted is set if the job is paused even though no user paused it.
func (b *backgroundStatus) describe(row statusRow, interrupted bool) statusRow {
	followed := b.followed.Transfers[row.GetId()]
	if row.GetKind() == kindSync {
		followed = b.followed.Syncs[row.GetId()]
	}
	why, stalled := b.stalls[work{row.GetKind(), row.GetId()}]
	switch {
	case followed && interrupted:
		row.Section = pb.StatusRow_RUNNING
		row.result = "resuming"
		row.Description = "resuming in the background"
		row.repair = ""
		row.NextStep = ""
		row.DismissStep = ""
	case followed && row.GetSection() == pb.StatusRow_RUNNING:
		row.Description += ", in the background"
	case !stalled || row.GetNextStep() == "" || (!interrupted && !why.denied):
	case why.resumable:
		row.Description += "; " + why.reason
		row.NextStep = b.app.CommandLine("background", "--detach")
	default:
		row.Description += "; " + why.reason
		row.NextStep += " --detach"
	}
	return row
}
