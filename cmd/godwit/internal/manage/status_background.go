package manage

import (
	"context"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
)

// backgroundStatus adds to the rows of the status what the data folder knows about work in the background.
type backgroundStatus struct {
	app      *cli.App
	followed session.Followed
	// stalls has the unfinished work that no process follows.
	stalls map[work]stall
	// commands has a row for each command of --then that runs or has failed.
	commands []statusRow
}

// work identifies a transfer or a sync.
type work struct{ kind, id string }

// stall says why background work does not proceed.
type stall struct {
	reason string
	// resumable reports that "godwit background" would resume the work.
	resumable bool
	// denied reports that some of the work has failed for want of credentials, and will be repeated.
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
	followed, _ := folder.Followed() // no background worker follows a ticket that cannot be read
	for _, t := range followed {
		if folder.BeganThen(t) {
			row := thenRow(t, pb.StatusRow_RUNNING, t.ThenName()+" is running")
			b.commands = append(b.commands, statusRow{StatusRow: row, result: "running"})
		}
	}
	return b
}

// thenRow returns the row for the shell command of a ticket, under the ID of its first work.
func thenRow(t *background.Ticket, section pb.StatusRow_Section, description string) *pb.StatusRow {
	first := workOf(t)[0]
	return &pb.StatusRow{Section: section, Kind: first.kind, Id: first.id, Destination: cli.Printable(t.Then), Description: description}
}

// dismissThen removes the row of a failed shell command that has followed a transfer or a sync.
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

// describe completes the row of a transfer or a sync. The argument interrupted reports that the work is paused although
// no user has asked for that.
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
