package syncs

import (
	"fmt"
	"io"
	"strings"
	"time"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/terminal"
	pb "godwit/protos/godwit/v1"
)

var syncColors = terminal.Palette{
	"completed": terminal.Green, "failed": terminal.Red, "incomplete": terminal.Red, "paused": terminal.Yellow, "needs-approval": terminal.Yellow,
}

func syncSchedule(m *pb.Sync) string {
	if m.GetEvery() != nil {
		return "every " + terminal.ShortDuration(m.GetEvery().AsDuration())
	}
	return m.GetCron()
}

func syncTable(a *cli.App, w io.Writer, all []*pb.Sync, now time.Time) {
	table := a.NewTable(w, 1, syncColors)
	table.Add("NAME", "STATUS", "LAST SUCCESS", "SCHEDULE", "SOURCE", "DESTINATION")
	for _, m := range all {
		source, destination := SyncEnds(m)
		table.Add(m.GetName(), SyncStatus(m), terminal.OrDash(terminal.Age(m.GetSuccessTime(), now)), terminal.OrDash(syncSchedule(m)), source, destination)
	}
	table.Print(w)
}

func syncDetails(w io.Writer, m *pb.Sync) {
	source, destination := SyncEnds(m)
	rows := [][2]string{
		{"name", m.GetName()},
		{"status", SyncStatus(m)},
		{"source", source},
		{"destination", destination},
		{"options", syncOptions(m)},
		{"schedule", syncSchedule(m)},
		{"next run", terminal.Stamp(m.GetNextRunTime())},
		{"last success", terminal.Stamp(m.GetSuccessTime())},
		{"webhook", m.GetWebhook().GetUrl()},
		{"exec", m.GetExec()},
		{"node", m.GetNode()},
	}
	if m.GetRun() > 0 {
		rows = append(rows, [][2]string{
			{"run", fmt.Sprint(m.GetRun())},
			{"started", terminal.Stamp(m.GetRunTime())},
			{"finished", terminal.Stamp(m.GetFinishTime())},
			{"progress", progress.SyncAmount(m.GetProgress())},
			{"files", SyncCounts(m.GetCounts()) + OtherSyncCounts(m.GetCounts())},
			{"to delete", terminal.CountedIf(int(m.GetPendingDeletions()), "files")},
			{"not listed", terminal.CountedIf(int(m.GetUnlistedFolders()), "folders")},
			{"reason", m.GetReason()},
			{"error", progress.ErrorText(m.GetError())},
			{"task", m.GetTask()},
		}...)
	}
	for _, warning := range m.GetWarnings() {
		rows = append(rows, [2]string{"warning", warning})
	}
	terminal.PrintProperties(w, rows)
	PrintSyncFailures(w, m)
}

// syncOptions returns the settings that differ from the defaults, as flags.
func syncOptions(m *pb.Sync) string {
	var words []string
	add := func(set bool, flag string, value ...string) {
		if set {
			words = append(words, strings.TrimSpace("--"+flag+" "+terminal.QuoteAll(value)))
		}
	}
	f := m.GetFilter()
	for _, pattern := range f.GetInclude() {
		add(true, "include", pattern)
	}
	for _, pattern := range f.GetExclude() {
		add(true, "exclude", pattern)
	}
	add(f.GetMinSize() > 0, "min-size", fmt.Sprint(f.GetMinSize()))
	add(f.GetMaxSize() > 0, "max-size", fmt.Sprint(f.GetMaxSize()))
	add(f.GetMinAge() != nil, "min-age", f.GetMinAge().AsDuration().String())
	add(f.GetMaxAge() != nil, "max-age", f.GetMaxAge().AsDuration().String())
	add(m.GetCompare() != pb.Sync_VERSION, "compare", terminal.Lowered(m.GetCompare()))
	add(m.GetIfExists() != pb.ExistsPolicy_OVERWRITE, "if-exists", terminal.Lowered(m.GetIfExists()))
	add(m.GetDelete() == pb.Sync_OWN, "delete")
	add(m.GetDelete() == pb.Sync_ALL, "delete=all")
	add(m.GetMaxDelete() != "", "max-delete", m.GetMaxDelete())
	add(m.GetBackupDir() != "", "backup-dir", address.ShownPlace(m.GetBackupDir()))
	add(m.GetLinks() != pb.Sync_SKIP, "links", terminal.Lowered(m.GetLinks()))
	add(m.GetPerms(), "perms")
	add(m.GetOnlyDryRuns(), "dry-run")
	add(m.GetTemplate().GetLimitRate() > 0, "limit-rate", fmt.Sprint(m.GetTemplate().GetLimitRate()))
	add(m.GetTemplate().GetLimitRateSchedule() != "", "limit-rate", m.GetTemplate().GetLimitRateSchedule())
	return strings.Join(words, " ")
}
