package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/chars"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

var syncStatuses = map[syncs.Status]pb.Sync_Status{
	syncs.StatusRunning:    pb.Sync_RUNNING,
	syncs.StatusPaused:     pb.Sync_PAUSED,
	syncs.StatusSucceeded:  pb.Sync_COMPLETED,
	syncs.StatusHeld:       pb.Sync_NEEDS_APPROVAL,
	syncs.StatusIncomplete: pb.Sync_INCOMPLETE,
	syncs.StatusFailed:     pb.Sync_FAILED,
	syncs.StatusCanceled:   pb.Sync_CANCELED,
}

// ToSync returns the message for a sync and one of its runs, which is nil before the first run. The
// message has no secrets.
func ToSync(s *syncs.State, run *syncs.Run) *pb.Sync {
	m := syncSettings(s.SpecOf(run))
	ns := namespace.Of(s.Spec.Name)
	if s.Spec.Template.Destination.URL() == "" { // the sync was set aside
		m.Template = nil
	}
	m.OnlyDryRuns = s.Spec.DryRun && !s.Draft
	if s.SourceChange != nil {
		m.Predecessor = namespace.Plain(s.SourceChange.Predecessor)
		m.PredecessorCanceled = nonzero(m.GetPredecessor() != "" && s.SourceChange.PredecessorCanceled)
	}
	if preview := s.Previewed(); preview != nil {
		m.PreviewRun = int32(preview.Number)
	}
	m.Overdue = nonzero(s.Overdue(time.Now()))
	m.Silent = nonzero(s.Silent(time.Now()))
	m.OneOff = nonzero(s.Spec.OneOff())
	m.Attention = ErrorIn(ns, s.Attention(run, time.Now()))
	m.CreateTime = moment(s.Created)
	m.SuccessTime = moment(s.LastSuccess)
	m.ArrivalTime = moment(s.LastArrival)
	if !s.Paused {
		m.NextRunTime = moment(s.NextRun)
	}
	m.Status = pb.Sync_IDLE
	m.Paused = s.Paused
	m.Node = s.Node
	m.ConfiguredBy = s.ConfiguredBy
	m.ConfiguredByUser = nonzero(s.ConfiguredByUser)
	m.Counts = &pb.SyncCounts{}
	if run == nil {
		return m
	}
	m.DryRun = m.GetDryRun() || run.DryRun
	m.Status = syncStatuses[run.Status]
	m.Run = int32(run.Number)
	m.RunTime = moment(run.Started)
	m.FinishTime = moment(run.Finished)
	m.Task = namespace.Plain(run.TaskID)
	m.Reason = validText(namespace.PlainText(ns, run.Reason))
	m.PendingDeletions = int32(run.Counts.Deletable.Files)
	m.UnlistedFolders = int32(run.FolderErrorCount)
	m.IndexLost = run.IndexLost
	m.ApprovedBy = run.ApprovedBy
	m.ApprovedByUser = nonzero(run.ApprovedByUser)
	m.AcknowledgeTime = moment(run.Acknowledged)
	m.AttentionDeadline = moment(s.GivesUpAt(run))
	m.Partial = nonzero(run.Partial)
	m.Commit = nonzero(run.Commit)
	for _, warning := range syncs.Warnings(s.SpecOf(run), run) {
		m.Warnings = append(m.Warnings, validText(warning))
	}
	if active := s.Active(); active != nil && s.Queued && run.Number == s.QueuedRun {
		m.EarlierRun = int32(active.Number)
	}
	whole := *run
	whole.Counts = run.Total()
	whole.RenamedFolders += run.Earlier.RenamedFolders
	m.Counts = syncCounts(&whole)
	m.Progress = syncProgress(&whole)
	m.Error = ErrorIn(ns, run.Err)
	return m
}

// ToSyncRuns returns summaries of a sync's retained runs.
func ToSyncRuns(ns string, s *syncs.State) []*pb.SyncRun {
	runs := s.KeptRuns()
	all := make([]*pb.SyncRun, len(runs))
	for i := range runs {
		run := &runs[i]
		all[i] = &pb.SyncRun{
			Run:         int32(run.Number),
			Status:      syncStatuses[run.Status],
			DryRun:      run.DryRun,
			RunTime:     moment(run.Started),
			FinishTime:  moment(run.Finished),
			Counts:      syncCounts(run),
			BytesCopied: syncProgress(run).GetBytesCopied(),
			Reason:      validText(namespace.PlainText(ns, run.Reason)),
		}
		all[i].Error = ErrorIn(ns, run.Err)
		past := s.PastReport(run.Number)
		if past != nil || (run.Status.Ended() && s.Reported(run.Number) != nil) {
			all[i].HasReport = new(true)
		}
		if past != nil && past.Omitted > 0 {
			all[i].OmittedFiles = new(int32(past.Omitted))
		}
	}
	return all
}

func syncCounts(run *syncs.Run) *pb.SyncCounts {
	files := func(o plan.Outcome) int32 { return int32(run.Counts.Done[o].Files) }
	return &pb.SyncCounts{
		New:       files(plan.New),
		Changed:   files(plan.Changed),
		Repaired:  files(plan.Repaired),
		Adopted:   files(plan.Adopted),
		Unchanged: files(plan.Unchanged),
		Deleted:   files(plan.Deleted),
		Skipped:   files(plan.Skipped),
		Vanished:  files(plan.Vanished),
		Failed:    files(plan.Failed),
		Unstable:  files(plan.Unstable),
		Removed:   int32(run.Counts.Removed),
		Extra:     int32(run.Cursor.Findings.Extra),
		Verified:  int32(run.Counts.Verified),

		SkippedLinks:    int32(run.Counts.SkippedLinks),
		SkippedSpecial:  int32(run.Counts.SkippedSpecial),
		SkippedArchived: int32(run.Counts.SkippedArchived),
		Renamed:         nonzero(int32(run.Counts.Renamed.Files)),
		RenamedFolders:  nonzero(int32(run.RenamedFolders)),
	}
}

// ToSyncFailures returns the messages for the failures of a run.
func ToSyncFailures(ns string, failures []plan.Failure) (all []*pb.SyncFailure) {
	for _, f := range failures {
		all = append(all, &pb.SyncFailure{
			Error:   ErrorIn(ns, f.Err),
			Count:   int32(f.Count),
			Path:    entryPath(f.Path),
			RawPath: rawPath(f.Path),
		})
	}
	return all
}

// entryPath formats a path for a sync report. The root folder, which appears in the report if it fails, is shown as
// "./".
func entryPath(path string) string { return validText(cmp.Or(path, "./")) }

func syncProgress(run *syncs.Run) *pb.SyncProgress {
	p := &pb.SyncProgress{Listing: !run.Planned && !run.Status.Ended(), BytesCopied: run.Counts.UnremovedBytes}
	for _, outcome := range []plan.Outcome{plan.New, plan.Changed, plan.Repaired} {
		p.FilesDone += int32(run.Counts.Done[outcome].Files)
		p.BytesCopied += run.Counts.Done[outcome].Bytes
	}
	p.FilesDone += int32(run.Counts.Done[plan.Failed].Files)
	p.FilesTotal = p.GetFilesDone() + int32(run.Counts.Pending.Files)
	p.BytesTotal = p.GetBytesCopied() + run.Counts.Pending.Bytes
	p.BytesDone = p.GetBytesCopied() + run.InFlight
	p.BytesTotal = max(p.GetBytesTotal(), p.GetBytesDone()) // some listings have no sizes
	p.BytesCopied = max(p.GetBytesCopied()-run.Counts.Renamed.Bytes, 0)
	if n := run.Counts.ComparedBytes; n > 0 {
		p.BytesCompared = &n
	}
	if run.Status == syncs.StatusRunning && run.Current != "" {
		p.CurrentFile = new(run.Current)
	}
	return p
}

func syncSettings(spec *plan.Spec) *pb.Sync {
	m := syncFields.Message(spec)
	m.Name = namespace.Plain(spec.Name)
	m.DryRun = spec.DryRun
	m.Filter.FileCount = int32(spec.ListedPaths())
	m.Notifications = fromNotifications(spec.Notifications)
	m.Template = fromTemplate(&spec.Template)
	m.Template.Id = ""
	switch limit := spec.MaxDelete; {
	case limit.Off:
		m.MaxDelete = "off"
	case limit.Files != nil:
		m.MaxDelete = fmt.Sprint(*limit.Files)
	case limit.Percent != nil:
		m.MaxDelete = fmt.Sprintf("%g%%", *limit.Percent)
	}
	if t := spec.Task; t != nil {
		m.Exec = t.Command
		if t.URL != "" {
			m.Webhook = &pb.Webhook{Url: place.RedactWebhook(t.URL)}
		}
	}
	return m
}

// HiddenSettings returns the sorted names of the fields that are set but never included in responses.
func HiddenSettings(spec *plan.Spec) (fields []string) {
	t := &spec.Template
	for field, set := range map[string]bool{
		"checksums":                    len(spec.Checksums) > 0 || spec.LongList.Checksums > 0,
		"template.objectHeaders":       len(t.ObjectHeaders) > 0,
		"template.source.headers":      len(t.Source.Headers) > 0,
		"template.source.network":      t.Source.Network != place.Network{},
		"template.destination.headers": len(t.Destination.Headers) > 0,
		"template.destination.network": t.Destination.Network != place.Network{},
	} {
		if set {
			fields = append(fields, field)
		}
	}
	slices.Sort(fields)
	return fields
}

// ToSyncEntry returns the message for an entry of a report, with the entry's outcome in the
// reported run.
func ToSyncEntry(ns string, e *plan.Entry) *pb.SyncEntry {
	m := &pb.SyncEntry{
		Path:    entryPath(e.Path),
		RawPath: rawPath(e.Path),
		Size:    e.Size(),
		Pending: e.Action != plan.NoAction,
		Outcome: pb.SyncEntry_Outcome(pb.SyncEntry_Outcome_value[strings.ToUpper(e.Outcome.String())]),

		SourceRemoved: e.Removed,
	}
	source := e.Source
	if source == nil && e.Synced != nil {
		source = &e.Synced.Source
		if e.Synced.HasCRC64 {
			m.Crc64Nvme = fmt.Sprintf("%016x", e.Synced.CRC64)
		}
	}
	if source != nil {
		m.Etag = chars.EscapeInvalid(source.ETag)
		m.ModTime = moment(source.ModTime)
	}
	m.Error = ErrorIn(ns, e.Err)
	return m
}

// SyncReasons returns sentences that describe what a sync is doing or waiting for, most important first. limits lists
// the limits that are delaying the run's files.
func SyncReasons(s *syncs.State, run *syncs.Run, limits []string) []string {
	if s.BeingRemoved() {
		return []string{"The sync is being deleted. It will be gone once its partial files are cleaned up."}
	}
	var reasons []string
	add := func(when bool, format string, args ...any) {
		if when {
			reasons = append(reasons, validText(fmt.Sprintf(format, args...)))
		}
	}
	add(s.Paused, "The sync is paused; only manual runs start until it is resumed.")
	silent := s.Silent(time.Now())
	add(silent, "The sync is silent: %s (--expect-every). If its runs succeed, the source has no new files.", s.SilenceReason())
	add(run == nil, "The sync has not run yet.")
	if run != nil {
		add(true, "Run %d %s.", run.Number, runActivity(&s.Spec, run))
		add(run.Counts.Removed > 0 && !run.DryRun, "It removed %s from the source.", counted(run.Counts.Removed, "file"))
		add(run.Reason != "", "Reason: %s.", run.Reason)
		for _, limit := range limits {
			add(limit != run.Reason, "Limit: %s.", limit)
		}
		if run.Err != nil {
			add(true, "%s", strings.TrimSpace("Error: "+run.Err.Text()+". "+run.Err.Code.AdviceFor(run.Err.Message)))
		}
		add(!run.Status.Ended() && s.Spec.Template.RateLimit > 0, "The run is limited to %d bytes per second.", s.Spec.Template.RateLimit)
		add(!run.Status.Ended() && s.Spec.Template.RateSchedule != "", "The run is limited by the rate schedule %s.", s.Spec.Template.RateSchedule)
		add(!run.Status.Ended() && s.Spec.Template.Connections > 0, "The run is limited to %s at a time (--connections).", counted(int64(s.Spec.Template.Connections), "file"))
	}
	if earlier := failedBefore(s, run); earlier != nil {
		add(true, "Run %d %s.", earlier.Number, runActivity(&s.Spec, earlier))
		if earlier.Err != nil {
			add(true, "It failed with: %s.", earlier.Err.Text())
		}
	}
	add(s.Spec.DryRun && !s.Draft, "This sync is in dry-run mode; to copy files, replace its settings.")
	add(s.Previewing() && !s.Draft, "A dry run is in progress; other runs start when it finishes.")
	add(s.SourceChange.BlocksRuns(), "Runs are delayed until the index is rebuilt for the new source.")
	add(s.Queued, "Another run is queued.")
	add(!s.NextRun.IsZero() && !s.Paused, "The next scheduled run is at %s.", s.NextRun.UTC().Format(time.RFC3339))
	add(!silent && !s.SilentFrom().IsZero(), "The next file is expected by %s.", s.SilentFrom().UTC().Format(time.RFC3339))
	add(s.Dropped > 0, "%s skipped because a run was already queued.", english.Plural(int(s.Dropped), "scheduled run was", "scheduled runs were"))
	return reasons
}

// failedBefore returns the previous run of a sync if it failed or was incomplete and the given run is still in
// progress. Otherwise it returns nil. Dry runs are ignored.
func failedBefore(s *syncs.State, run *syncs.Run) *syncs.Run {
	i := slices.IndexFunc(s.Runs, func(r syncs.Run) bool { return r.Status.Ended() && !r.DryRun })
	if i < 0 || run == nil || run.Status.Ended() {
		return nil
	}
	if earlier := &s.Runs[i]; earlier.Status == syncs.StatusFailed || earlier.Status == syncs.StatusIncomplete {
		return earlier
	}
	return nil
}

// counted returns a number with its noun: "1 file", "2 files".
func counted(n int64, noun string) string { return english.Plural(int(n), noun, "") }

func runActivity(spec *plan.Spec, run *syncs.Run) string {
	pending := counted(run.Counts.Pending.Files, "file")
	counts := &run.Counts
	switch {
	case run.Status == syncs.StatusSucceeded && run.DryRun:
		return "was a dry run and made no changes"
	case run.Status == syncs.StatusSucceeded && counts.Done[plan.Unstable].Files > 0:
		return fmt.Sprintf("completed, deferring %s that may still be changing to a later run", counted(counts.Done[plan.Unstable].Files, "file"))
	case run.Status == syncs.StatusSucceeded && run.Partial:
		return "completed for the specified paths only"
	case run.Status == syncs.StatusSucceeded:
		return "completed: all selected files are up to date"
	case run.Status == syncs.StatusHeld:
		return "finished copying and needs approval to delete " + counted(counts.Deletable.Files, "file")
	case run.Status == syncs.StatusIncomplete && counts.Done[plan.Failed].Files+run.FolderErrorCount == 0:
		return "is incomplete"
	case run.Status == syncs.StatusIncomplete:
		return fmt.Sprintf("is incomplete: %s failed, and %s could not be listed, created or updated",
			counted(counts.Done[plan.Failed].Files, "file"), counted(run.FolderErrorCount, "folder"))
	case run.Status == syncs.StatusFailed:
		return "failed"
	case run.Status == syncs.StatusCanceled:
		return "was canceled"
	case run.Status == syncs.StatusPaused:
		left := counts.Pending.Files + counts.Done[plan.Unstable].Files
		if spec.RemoveSource {
			left += counts.Removable
		}
		return fmt.Sprintf("is paused with %s left", counted(left, "file"))
	case run.Step == plan.StepCopyDone:
		return "is copying marker files (--done-file)"
	case run.Step == plan.StepRemove, run.Step == plan.StepRemoveDone:
		return fmt.Sprintf("is removing %s from the source", counted(counts.Removable, "copied file"))
	case run.Step == plan.StepCopy && !run.StableAt.IsZero():
		return "is waiting for files to stop changing (--stable-for)"
	case run.Step == plan.StepDelete:
		return "is deleting " + counted(counts.Deletable.Files, "file")
	case run.Step == plan.StepRetry, run.Step == plan.StepUnblock:
		return "is retrying failed files"
	case !run.Planned:
		return fmt.Sprintf("has scanned %s so far, with %s remaining", counted(run.Cursor.Paths, "path"), pending)
	}
	return fmt.Sprintf("scanned %s in total, with %s remaining", counted(run.Cursor.Paths, "path"), pending)
}
