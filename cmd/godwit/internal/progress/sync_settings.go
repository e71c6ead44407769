package progress

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

// SettingsOnlyIn lists the settings of m that are missing from other or have a different value there.
func SettingsOnlyIn(m, other *pb.Sync) string {
	others := allSettings(other)
	only := slices.DeleteFunc(allSettings(m), func(setting string) bool { return slices.Contains(others, setting) })
	return cli.Printable(strings.Join(only, ", "))
}

// hiddenSettings maps the values of Sync.hidden_settings to descriptions.
var hiddenSettings = map[string]string{
	"checksums":                    "--checksum-file",
	"template.objectHeaders":       "--s3-header or --storage-class",
	"template.source.headers":      "source credentials or headers",
	"template.source.network":      "source keys or network settings",
	"template.destination.headers": "destination credentials or headers",
	"template.destination.network": "destination keys or network settings",
}

// allSettings is like SyncOptions, but also includes the schedule, the task and the hidden settings.
func allSettings(m *pb.Sync) []string {
	all := flagList(SyncOptions(m))
	all.add(m.GetEvery() != nil, "every", cli.ShortDuration(m.GetEvery().AsDuration()))
	all.add(m.GetCron() != "", "cron", m.GetCron())
	all.add(m.GetWebhook() != nil, "webhook", m.GetWebhook().GetUrl())
	all.add(m.GetExec() != "", "exec", m.GetExec())
	all.add(m.GetFilter().GetFileCount() > 0, "files-from")
	for _, n := range m.GetNotifications() {
		all.add(true, "notify", n.GetChannel())
	}
	for _, field := range m.GetHiddenSettings() {
		all = append(all, cmp.Or(hiddenSettings[field], field))
	}
	return all
}

// flagList is a list of formatted flags with their values.
type flagList []string

func (l *flagList) add(set bool, flag string, value ...string) {
	if set {
		*l = append(*l, strings.TrimSpace("--"+flag+" "+cli.QuoteAll(value)))
	}
}

// SyncOptions returns the settings that differ from the defaults, as flags.
func SyncOptions(m *pb.Sync) []string {
	var words flagList
	add := words.add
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
	add(m.GetCompare() > pb.Sync_VERSION, "compare", cli.Lowered(m.GetCompare()))
	add(m.GetIfExists() != pb.ExistsPolicy_OVERWRITE || m.GetRemoveSource() || m.GetOutbox(), "if-exists", cli.Lowered(m.GetIfExists()))
	add(m.GetDelete() == pb.Sync_OWN, "delete")
	add(m.GetDelete() == pb.Sync_ALL, "delete=all")
	add(m.GetMaxDelete() != "", "max-delete", m.GetMaxDelete())
	add(m.GetBackupDir() != "", "backup-dir", cli.ShownPlace(m.GetBackupDir()))
	add(m.GetBackupSuffix() != "", "backup-suffix", m.GetBackupSuffix())
	add(m.GetRemoveSource(), "remove-source")
	add(m.GetOutbox(), "outbox")
	add(m.GetDoneFile() != "", "done-file", m.GetDoneFile())
	add(m.GetArchiveDir() != "", "archive-dir", cli.ShownPlace(m.GetArchiveDir()))
	add(m.GetStableFor() != nil, "stable-for", m.GetStableFor().AsDuration().String())
	add(m.GetDeleteExcluded(), "delete-excluded")
	add(m.GetIgnoreErrors(), "ignore-errors")
	add(m.GetUpdate(), "update")
	add(m.GetEmptyDirs(), "empty-dirs")
	add(m.EmptyDirs != nil && !m.GetEmptyDirs(), "empty-dirs=false")
	add(m.GetSkipArchived(), "skip-archived")
	add(m.GetSortFirst(), "sort-first")
	add(m.GetAnyIndex(), "any-index")
	add(m.GetTemplate().GetNoMetadata(), "no-metadata")
	add(m.GetLinks() != pb.Sync_LINKS_UNSPECIFIED, "links", cli.Lowered(m.GetLinks()))
	add(m.GetPerms(), "perms")
	add(m.GetOnlyDryRuns(), "dry-run")
	add(m.GetTemplate().GetLimitRate() > 0, "limit-rate", fmt.Sprint(m.GetTemplate().GetLimitRate()))
	add(m.GetTemplate().GetLimitRateSchedule() != "", "limit-rate", m.GetTemplate().GetLimitRateSchedule())
	add(m.GetTemplate().GetTotalRate() != "", "total-rate", m.GetTemplate().GetTotalRate())
	limits := cmp.Or(m.GetTemplate().GetSource().GetHostLimits(), m.GetTemplate().GetDestination().GetHostLimits())
	add(limits.GetConnections() > 0, "host-connections", fmt.Sprint(limits.GetConnections()))
	add(limits.GetRequestRate() > 0, "request-rate", fmt.Sprint(limits.GetRequestRate()))
	t := m.GetTemplate()
	add(t.GetConnections() > 0, "connections", fmt.Sprint(t.GetConnections()))
	add(t != nil && t.Retries != nil && t.GetRetries() != request.DefaultRetries, "retries", fmt.Sprint(t.GetRetries()))
	add(t.GetRetryFor() != nil, "retry-for", t.GetRetryFor().AsDuration().String())
	add(t.GetPriority() == pb.PriorityClass_LOW || t.GetPriority() == pb.PriorityClass_HIGH, "priority", cli.Lowered(t.GetPriority()))
	add(t.GetIgnoreSize(), "ignore-size")
	add(t.GetUpload().GetInplace(), "inplace")
	add(m.GetKeepRuns() > 0, "keep-runs", fmt.Sprint(m.GetKeepRuns()))
	add(m.GetExpectEvery() != nil, "expect-every", m.GetExpectEvery().AsDuration().String())
	return words
}
