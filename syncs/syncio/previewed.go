package syncio

import (
	"context"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
)

// checkPreviewed returns an error if the run is restricted to what a preview showed and the entry's action would
// destroy other data.
func (p *pair) checkPreviewed(ctx context.Context, e *plan.Entry, shown plan.Previewed) error {
	if shown == nil {
		return nil
	}
	refusal := shown.Check(e, &p.rules.Options)
	switch {
	case refusal != nil && e.IsRemoving(): // the preview omits a source that is already gone
		if now, err := p.source.Stat(ctx, e.Path); err != nil || now == nil {
			return err
		}
		return refusal
	case refusal != nil:
		return refusal
	case e.Action != plan.Copy || !e.Destination.IsRegular():
		return nil
	}
	// Check that the destination file is still the one that was listed. The listing may be hours old, and most backends
	// do not support conditional writes.
	now, err := p.destination.Stat(ctx, e.Path)
	if err == nil && now != nil && !filetree.Matches(e.Destination, now) {
		return plan.NotPreviewed("replaced")
	}
	return err
}
