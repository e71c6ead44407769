package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filetree"
	"godwit/transfer/syncs"
)

// This file keeps what a bucket has besides content when its objects are moved.

// movesAttributes reports whether the copies have to get all that their source objects have.
func (p *pair) movesAttributes() bool {
	return p.rules.RemoveSource && p.source.Scheme.HasBuckets() && !p.spec.Template.NoMetadata
}

// inherit adds the attributes of a moved object to its target.
func (c *copier) inherit(ctx context.Context, e *syncs.Entry, to *filecopy.Target) error {
	if !c.movesAttributes() {
		return nil
	}
	err := filecopy.Inherit(ctx, c.source.file(e.Path, e.Source), to)
	c.keptAll = to.HasAll || (c.keptAll && !c.destination.Scheme.HasBuckets())
	return err
}

// noteAttributes saves the requests for the attributes of an object that becomes a file, if the response with its
// content shows that it has none.
func (c *copier) noteAttributes(source *backend.Info) {
	names := len(source.Metadata.User)
	if _, dated := source.Metadata.User["mtime"]; dated {
		names--
	}
	c.keptAll = names == 0 && !source.Tagged
}

// keepingAttributes executes an action. If that finds or makes the copy of a moved object, the entry succeeds only if
// the copy has what the object has, or is in a place that cannot have it.
func (c *copier) keepingAttributes(ctx context.Context, e *syncs.Entry, action func() error) error {
	if !c.movesAttributes() {
		return action()
	}
	before := e.Clone()
	c.keptAll = false
	if err := action(); err != nil {
		return err
	}
	delivers := before.Action == syncs.Copy || before.Action == syncs.Verify || before.Action == syncs.Stat || before.Action == syncs.RecoverCopy
	if !delivers || c.keptAll || e.Action != syncs.NoAction || e.Outcome == syncs.Failed || !e.Synced.AllowsRemoval() {
		return nil
	}
	warning, err := filecopy.CheckAttributes(ctx, c.source.file(e.Path, &e.Synced.Source), c.target(e, c.attempt.maybeWritten), e.Synced.Destination.ETag)
	// The next attempt would not find a copy that is collected from an outbox meanwhile, and send it again; see
	// TestMoveModelWithPausedOutbox. Only a copy that is known to lack its attributes is a failure there.
	if err != nil && c.rules.Outbox && (ctx.Err() != nil || filetree.IsMissing(err) || !filetree.IsRefused(err)) {
		return nil
	}
	if err != nil {
		*e = before
		return err
	}
	e.Stripped = warning != nil && c.spec.ArchiveDir == "" // the archived object keeps them
	return nil
}
