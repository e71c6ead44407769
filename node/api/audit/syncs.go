package audit

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/namespace"
)

// describeSync records a sync's locations and the settings that control what it may delete.
func (l *line) describeSync(m *pb.Sync) {
	l.describe(m.GetTemplate())
	addNonzero(l, "run", m.GetRun())
	addNonzero(l, "every", m.GetEvery().AsDuration())
	l.addDetail("cron", m.GetCron())
	l.addPlace("backupDir", m.GetBackupDir())
	l.addDetail("backupSuffix", m.GetBackupSuffix())
	l.addFlag("outbox", m.GetOutbox())
	switch {
	case m.GetRemoveSource() || m.GetArchiveDir() != "":
		l.addFlag("removeSource", true)
		l.addPlace("archiveDir", m.GetArchiveDir())
	case m.GetDelete() != pb.Sync_DELETE_UNSPECIFIED:
		l.addDetail("delete", m.GetDelete().String())
		l.addDetail("maxDelete", cmp.Or(m.GetMaxDelete(), "default"))
	default:
		return
	}
	l.addFlag("deleteExcluded", m.GetDeleteExcluded())
	l.addFlag("ignoreErrors", m.GetIgnoreErrors())
	filter := m.GetFilter()
	l.addDetail("include", strings.Join(filter.GetInclude(), ","))
	l.addDetail("exclude", strings.Join(filter.GetExclude(), ","))
	addNonzero(l, "minSize", filter.GetMinSize())
	addNonzero(l, "maxSize", filter.GetMaxSize())
	addNonzero(l, "minAge", filter.GetMinAge().AsDuration())
	addNonzero(l, "maxAge", filter.GetMaxAge().AsDuration())
	addNonzero(l, "listedFiles", len(filter.GetFiles()))
}

func addNonzero[T comparable](l *line, key string, value T) {
	var zero T
	if value != zero {
		l.addDetail(key, fmt.Sprint(value))
	}
}

// SyncDeleted logs a sync run that deleted files or removed sources. The entry's caller is the user who configured the
// run.
func (l *Log) SyncDeleted(end *syncs.RunEnd) {
	if l == nil {
		return
	}
	run := &end.Run
	ns, name := namespace.Split(end.Sync)
	line := line{
		Time:      run.Finished,
		Node:      l.node,
		Kind:      Change,
		Caller:    shorten(run.ConfiguredBy),
		User:      shorten(run.ConfiguredByUser),
		Namespace: ns,
		Action:    "SyncDeletedFiles",
		Targets:   []string{name},
		Result:    "ok",
	}
	line.addPlace("destination", end.Destination)
	line.addDetail("run", fmt.Sprint(run.Number))
	line.addDetail("status", string(run.Status))
	addNonzero(&line, "deleted", run.Counts.Done[plan.Deleted].Files)
	if run.HasTakenSources() {
		line.Action = "SyncRemovedSources"
		line.addPlace("source", end.Source)
		line.addPlace("archiveDir", end.Archive)
		line.addDetail("removed", fmt.Sprint(run.Counts.Removed))
		addNonzero(&line, "renamedFolders", run.RenamedFolders)
	}
	line.addDetail("approvedBy", run.ApprovedBy)
	line.addDetail("approvedByUser", run.ApprovedByUser)
	l.write(context.Background(), line)
}
