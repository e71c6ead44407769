package syncactor

import (
	"context"
	"log/slog"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/namespace"
)

// reportEnd logs a finished run, exports its trace span, and returns the failure that it logged, if any. If this node
// stops before cleaning up after the run, the sync's next owner logs the run again; a duplicate entry is better than a
// missing one.
func (w *worker) reportEnd(ctx context.Context, end *syncs.RunEnd) plan.Failure {
	run := &end.Run
	cause := w.causeOf(ctx, run)
	level := slog.LevelInfo
	failed := run.Status == syncs.StatusFailed || run.Status == syncs.StatusIncomplete
	if !run.DryRun && failed {
		level = slog.LevelWarn
	}
	w.cfg.Logger.LogAttrs(ctx, level, "sync finished", endAttrs(end, cause)...)
	if run.DryRun {
		return cause
	}
	w.spans.End(run, cause.Err)
	if run.Counts.Done[plan.Deleted].Files > 0 || run.HasTakenSources() {
		w.cfg.Deleted(end)
	}
	return cause
}

// causeOf returns a run's error or, if the run is incomplete, its most frequent failure. It returns the zero value if
// there is neither.
func (w *worker) causeOf(ctx context.Context, run *syncs.Run) plan.Failure {
	if run.Status == syncs.StatusIncomplete {
		// If the report cannot be read, the counts still show that files failed.
		failures, _ := w.pages.Failures(ctx, run.Number, run.Table, run.FolderErrors)
		if len(failures) > 0 {
			return failures[0]
		}
	}
	return plan.Failure{Err: run.Err}
}

func endAttrs(end *syncs.RunEnd, cause plan.Failure) []slog.Attr {
	run := &end.Run
	ns, name := namespace.Split(end.Sync)
	attrs := []slog.Attr{
		slog.String("sync", end.Sync),
		slog.String("namespace", ns),
		slog.String("name", name),
		slog.Int64("run", run.Number),
		slog.String("status", string(run.Status)),
		slog.Float64("seconds", run.Finished.Sub(run.Started).Seconds()),
	}
	if run.DryRun {
		attrs = append(attrs, slog.Bool("dry_run", true))
	}
	for outcome := plan.New; outcome <= plan.Unstable; outcome++ {
		if n := run.Counts.Done[outcome].Files; n > 0 {
			attrs = append(attrs, slog.Int64(outcome.String(), n))
		}
	}
	if n := run.Counts.Removed; n > 0 {
		attrs = append(attrs, slog.Int64("removed", n))
	}
	if n := run.RenamedFolders; n > 0 {
		attrs = append(attrs, slog.Int64("renamed_folders", n))
	}
	add := func(key, value string) {
		if value != "" {
			attrs = append(attrs, slog.String(key, value))
		}
	}
	if cause.Err != nil {
		add("code", string(cause.Err.Code))
		add("error", cause.Err.Message)
	}
	add("path", cause.Path)
	add("reason", run.Reason)
	add("configured_by", run.ConfiguredBy)
	add("approved_by", run.ApprovedBy)
	return attrs
}
