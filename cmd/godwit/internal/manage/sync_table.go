package manage

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

var syncColors = cli.Palette{
	"completed":      cli.Green,
	"failed":         cli.Red,
	"incomplete":     cli.Red,
	"paused":         cli.Yellow,
	"needs-approval": cli.Yellow,
}

// healthyStatuses are the sync statuses that look normal to a user. If a sync with one of them needs attention, the
// reason must be shown separately.
var healthyStatuses = []pb.Sync_Status{pb.Sync_RUNNING, pb.Sync_COMPLETED, pb.Sync_CANCELED}

func syncSchedule(m *pb.Sync) string {
	if m.GetEvery() != nil {
		return "every " + cli.ShortDuration(m.GetEvery().AsDuration())
	}
	return m.GetCron()
}

func syncTable(a *cli.App, w io.Writer, found []*pb.Sync, all allNamespaces, now time.Time) {
	table := all.newTable(a, w, syncColors)
	table.AddTitles(all.row("NAMESPACE", "NAME", "STATUS", "LAST SUCCESS", "SCHEDULE", "SOURCE", "DESTINATION")...)
	var callers []string
	for _, m := range found {
		source, destination := progress.SyncEnds(m)
		success := cli.OrDash(cli.Age(m.GetSuccessTime(), now))
		status := progress.SyncStatus(m)
		if m.GetSilent() {
			status += " (silent)"
		} else if m.GetAttention() != nil && slices.Contains(healthyStatuses, m.GetStatus()) {
			status += " (needs attention)"
		}
		table.Add(all.row(m.GetNamespace(), m.GetName(), status, success, cli.OrDash(syncSchedule(m)), source, destination)...)
		callers = append(callers, cli.CallerText(m.GetConfiguredBy(), m.GetConfiguredByUser()))
	}
	table.AddCallers(w, "CONFIGURED BY", callers)
	table.Print(w)
}

func syncDetails(w io.Writer, m *pb.Sync) {
	source, destination := progress.SyncEnds(m)
	rows := [][2]string{
		{"name", m.GetName()},
		{"status", progress.SyncStatus(m)},
		{"attention", progress.ErrorText(m.GetAttention())},
		{"source", source},
		{"source at", accountText(m.GetTemplate().GetSource())},
		{"destination", destination},
		{"destination at", accountText(m.GetTemplate().GetDestination())},
		{"options", strings.Join(progress.SyncOptions(m), " ")},
		{"schedule", syncSchedule(m)},
		{"configured by", cli.CallerText(m.GetConfiguredBy(), m.GetConfiguredByUser())},
		{"next run", cli.Stamp(m.GetNextRunTime())},
		{"last success", cli.Stamp(m.GetSuccessTime())},
		{"last arrival", cli.Stamp(m.GetArrivalTime())},
		{"webhook", m.GetWebhook().GetUrl()},
		{"exec", m.GetExec()},
	}
	for _, n := range m.GetNotifications() { // channel addresses and secrets are in the node's configuration
		rows = append(rows, [2]string{"notify", n.GetChannel() + ":" + n.GetSuccess() + "|" + n.GetFailure()})
	}
	rows = append(rows, [2]string{"node", m.GetNode()})
	if m.GetRun() > 0 {
		rows = append(rows, [][2]string{
			{"run", fmt.Sprint(m.GetRun())},
			{"commit", m.GetCommit()},
			{"started", cli.Stamp(m.GetRunTime())},
			{"finished", cli.Stamp(m.GetFinishTime())},
			{"progress", progress.SyncAmount(m.GetProgress())},
			{"files", progress.SyncCounts(m.GetCounts()) + progress.OtherSyncCounts(m)},
			{"to delete", cli.CountedIfAny(m.GetPendingDeletions(), "file", "files")},
			{"approved by", cli.CallerText(m.GetApprovedBy(), m.GetApprovedByUser())},
			{"not listed", cli.CountedIfAny(m.GetUnlistedFolders(), "folder", "folders")},
			{"reason", m.GetReason()},
			{"error", progress.ErrorText(m.GetError())},
			{"acknowledged", cli.Stamp(m.GetAcknowledgeTime())},
			{"task", m.GetTask()},
		}...)
	}
	if m.GetSilent() {
		rows = append(rows, [2]string{"warning", silenceText(m, time.Now())})
	}
	for _, warning := range m.GetWarnings() {
		rows = append(rows, [2]string{"warning", warning})
	}
	cli.PrintProperties(w, rows)
	progress.PrintSyncFailures(w, m)
}
