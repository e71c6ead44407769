package syncio

import (
	"context"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// checkPreviewed rejects a bound run's pending action if it would destroy data in a way that the preview did not show.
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
	case e.Action != plan.Copy || e.Destination == nil || e.Destination.Kind != content.Regular:
		return nil
	}
	// The listing may be hours old, and most backends do not support conditional writes.
	now, err := p.destination.Stat(ctx, e.Path)
	if err == nil && now != nil && !filetree.Matches(e.Destination, now) {
		return plan.NotPreviewed("replaced")
	}
	return err
}
