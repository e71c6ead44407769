package syncactor

import (
	"context"

	"godwit/syncs"
)

// reportSilence creates the notification tasks for an overdue sync. If ctx is done, it returns nil, leaving the tasks
// to the sync's next owner.
func (w *worker) reportSilence(ctx context.Context, r *syncs.ReportSilence) any {
	reported := syncs.SilenceReported{From: r.From}
	w.createTasks(ctx, r.Notifications...)
	if r.Event != nil && w.checkEvents(ctx, &syncs.CheckEvents{Events: r.Unless}).Open == "" {
		w.createTasks(ctx, *r.Event)
		reported.Event = r.Event.ID
	}
	if ctx.Err() != nil {
		return nil
	}
	return reported
}
