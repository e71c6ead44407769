package watch

import (
	"context"
	"time"

	"godwit/actors/record"
)

// siblingInterval is how often a watch looks for the changes that other processes on the data folder have made.
const siblingInterval = 250 * time.Millisecond

// runsInSibling reports whether another process on the data folder is running a transfer.
func (h *Hub) runsInSibling(view *record.View) bool {
	return h.isOfSibling(view) && !view.State.Phase.Terminal() && !view.State.IsStopped()
}

// isOfSibling reports whether a transfer belongs to another process on the same data folder.
func (h *Hub) isOfSibling(view *record.View) bool {
	return h.cfg.Refresh != nil && view.Node != h.cfg.Node
}

// noteSibling remembers whether a transfer may change without this node noticing.
func (w *Watch) noteSibling(view *record.View) {
	s := &view.State
	delete(w.elsewhere, s.Spec.ID)
	isForeign := view.Node != w.hub.cfg.Node && !s.Phase.Terminal()
	if w.hub.cfg.Refresh != nil && (isForeign || s.IsStopped() || s.Err.AwaitsLogin()) {
		w.elsewhere[s.Spec.ID] = isForeign && !s.Dormant()
	}
}

// siblingsDue returns a channel that signals when to call readSiblings. It is nil while only this node can change the
// watched transfers, so that the process does not wake up needlessly.
func (w *Watch) siblingsDue() <-chan time.Time {
	if w.siblingTimer == nil && w.hub.cfg.Refresh != nil && (w.all || len(w.elsewhere) > 0) {
		w.siblingTimer = time.After(siblingInterval)
	}
	return w.siblingTimer
}

// readSiblings publishes the records that siblings have written, and schedules a read of the progress of the transfers
// that they are running.
func (w *Watch) readSiblings(ctx context.Context) {
	w.siblingTimer = nil
	w.hub.cfg.Refresh(ctx)
	for id, runs := range w.elsewhere {
		if runs {
			w.unread = append(w.unread, id)
		}
	}
}

// isAbandoned reports whether a transfer was running in a sibling that has since been killed. Its record then shows less
// progress than the watch has seen.
func (w *Watch) isAbandoned(view *record.View) bool {
	return w.elsewhere[view.State.Spec.ID] && view.Node == w.hub.cfg.Node
}
