package manage

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	pb "godwit/protos/godwit/v1"
)

var syncColors = cli.Palette{
	"completed":      cli.Green,
	"failed":         cli.Red,
	"incomplete":     cli.Red,
	"paused":         cli.Yellow,
	"needs-approval": cli.Yellow,
}

func syncSchedule(m *pb.Sync) string {
	if m.GetEvery() != nil {
		return "every " + cli.ShortDuration(m.GetEvery().AsDuration())
	}
	return m.GetCron()
}

func syncTable(a *cli.App, w io.Writer, found []*pb.Sync, all allNamespaces, now time.Time) {
	table := all.newTable(a, w, syncColors)
	table.AddTitles(all.row("NAMESPACE", "NAME", "STATUS", "LAST SUCCESS", "SCHEDULE", "SOURCE", "DESTINATION")...)
	for _, m := range found {
		source, destination := progress.SyncEnds(m)
		success := cli.OrDash(cli.Age(m.GetSuccessTime(), now))
		table.Add(all.row(m.GetNamespace(), m.GetName(), progress.SyncStatus(m), success, cli.OrDash(syncSchedule(m)), source, destination)...)
	}
	table.Print(w)
}

// countedIf returns a number with its noun, or "" for 0.
func countedIf(n int32, noun string) string {
	if n == 0 {
		return ""
	}
	return cli.Counted(int(n), noun, noun+"s")
}

func syncDetails(w io.Writer, m *pb.Sync) {
	source, destination := progress.SyncEnds(m)
	rows := [][2]string{
		{"name", m.GetName()},
		{"status", progress.SyncStatus(m)},
		{"source", source},
		{"source at", accountText(m.GetTemplate().GetSource())},
		{"destination", destination},
		{"destination at", accountText(m.GetTemplate().GetDestination())},
		{"options", syncOptions(m)},
		{"schedule", syncSchedule(m)},
		{"configured by", m.GetConfiguredBy()},
		{"next run", cli.Stamp(m.GetNextRunTime())},
		{"last success", cli.Stamp(m.GetSuccessTime())},
		{"webhook", m.GetWebhook().GetUrl()},
		{"exec", m.GetExec()},
		{"node", m.GetNode()},
	}
	if m.GetRun() > 0 {
		rows = append(rows, [][2]string{
			{"run", fmt.Sprint(m.GetRun())},
			{"commit", m.GetCommit()},
			{"started", cli.Stamp(m.GetRunTime())},
			{"finished", cli.Stamp(m.GetFinishTime())},
			{"progress", progress.SyncAmount(m.GetProgress())},
			{"files", progress.SyncCounts(m.GetCounts()) + progress.OtherSyncCounts(m)},
			{"to delete", countedIf(m.GetPendingDeletions(), "file")},
			{"approved by", m.GetApprovedBy()},
			{"not listed", countedIf(m.GetUnlistedFolders(), "folder")},
			{"reason", m.GetReason()},
			{"error", progress.ErrorText(m.GetError())},
			{"task", m.GetTask()},
		}...)
	}
	for _, warning := range m.GetWarnings() {
		rows = append(rows, [2]string{"warning", warning})
	}
	cli.PrintProperties(w, rows)
	progress.PrintSyncFailures(w, m)
}

// syncOptions returns the settings that differ from the defaults, as flags.
func syncOptions(m *pb.Sync) string {
	var words []string
	add := func(set bool, flag string, value ...string) {
		if set {
			words = append(words, strings.TrimSpace("--"+flag+" "+cli.QuoteAll(value)))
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
	add(m.GetCompare() != pb.Sync_VERSION, "compare", cli.Lowered(m.GetCompare()))
	add(m.GetIfExists() != pb.ExistsPolicy_OVERWRITE || m.GetRemoveSource(), "if-exists", cli.Lowered(m.GetIfExists()))
	add(m.GetDelete() == pb.Sync_OWN, "delete")
	add(m.GetDelete() == pb.Sync_ALL, "delete=all")
	add(m.GetMaxDelete() != "", "max-delete", m.GetMaxDelete())
	add(m.GetBackupDir() != "", "backup-dir", cli.ShownPlace(m.GetBackupDir()))
	add(m.GetBackupSuffix() != "", "backup-suffix", m.GetBackupSuffix())
	add(m.GetRemoveSource(), "remove-source")
	add(m.GetOutbox(), "outbox")
	add(m.GetArchiveDir() != "", "archive-dir", cli.ShownPlace(m.GetArchiveDir()))
	add(m.GetStableFor() != nil, "stable-for", m.GetStableFor().AsDuration().String())
	add(m.GetDeleteExcluded(), "delete-excluded")
	add(m.GetIgnoreErrors(), "ignore-errors")
	add(m.GetUpdate(), "update")
	add(m.GetEmptyDirs(), "empty-dirs")
	add(m.GetSkipArchived(), "skip-archived")
	add(m.GetSortFirst(), "sort-first")
	add(m.GetAnyIndex(), "any-index")
	add(m.GetTemplate().GetNoMetadata(), "no-metadata")
	add(m.GetLinks() != pb.Sync_SKIP, "links", cli.Lowered(m.GetLinks()))
	add(m.GetPerms(), "perms")
	add(m.GetOnlyDryRuns(), "dry-run")
	add(m.GetTemplate().GetLimitRate() > 0, "limit-rate", fmt.Sprint(m.GetTemplate().GetLimitRate()))
	add(m.GetTemplate().GetLimitRateSchedule() != "", "limit-rate", m.GetTemplate().GetLimitRateSchedule())
	add(m.GetTemplate().GetTotalRate() != "", "total-rate", m.GetTemplate().GetTotalRate())
	limits := cmp.Or(m.GetTemplate().GetSource().GetHostLimits(), m.GetTemplate().GetDestination().GetHostLimits())
	add(limits.GetConnections() > 0, "host-connections", fmt.Sprint(limits.GetConnections()))
	add(limits.GetRequestRate() > 0, "request-rate", fmt.Sprint(limits.GetRequestRate()))
	return strings.Join(words, " ")
}
