package syncio

import (
	"context"

	"godwit/transfer/content"
	"godwit/transfer/syncs"
)

// checkShown refuses the pending action of a bound run if it causes a loss that the preview has not shown.
func (t *task) checkShown(ctx context.Context) error {
	if t.Shown == nil {
		return nil
	}
	refusal := t.Shown.Check(&t.Entry, t.rules.RemoveSource)
	switch {
	case refusal != nil && t.Action == syncs.RemoveSource: // the preview lacks a source that is gone already
		if now, err := t.source.stat(ctx, t.Path); err != nil || now == nil {
			return err
		}
		return refusal
	case refusal != nil:
		return refusal
	case t.Action != syncs.Copy || t.Destination == nil || t.Destination.Kind != content.Regular:
		return nil
	}
	// The listing may be hours old, and most places cannot make a write depend on a version.
	now, err := t.destination.stat(ctx, t.Path)
	if err == nil && now != nil && !matches(t.Destination, now) {
		return syncs.NotPreviewed("replaced")
	}
	return err
}
