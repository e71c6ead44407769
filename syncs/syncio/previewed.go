package syncio

import (
	"context"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// checkPreviewed refuses the pending action of a bound run if it causes a loss that the preview has not shown.
func (p *pair) checkPreviewed(ctx context.Context, e *plan.Entry, shown plan.Previewed) error {
	if shown == nil {
		return nil
	}
	refusal := shown.Check(e, &p.rules.Options)
	switch {
	case refusal != nil && e.IsRemoving(): // the preview lacks a source that is gone already
		if now, err := p.source.Stat(ctx, e.Path); err != nil || now == nil {
			return err
		}
		return refusal
	case refusal != nil:
		return refusal
	case e.Action != plan.Copy || e.Destination == nil || e.Destination.Kind != content.Regular:
		return nil
	}
	// The listing may be hours old, and most places cannot make a write depend on a version.
	now, err := p.destination.Stat(ctx, e.Path)
	if err == nil && now != nil && !filetree.Matches(e.Destination, now) {
		return plan.NotPreviewed("replaced")
	}
	return err
}
