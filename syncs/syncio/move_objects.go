package syncio

import (
	"context"
	"slices"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
)

// This file preserves the attributes of objects, such as metadata and tags, when they are moved.

// movesAttributes reports whether the copies must get all attributes of their source objects.
func (p *pair) movesAttributes() bool {
	return p.rules.RemoveSource && p.source.Scheme.HasBuckets() && !p.spec.Template.NoMetadata
}

// inherit adds a moved object's attributes to its write target.
func (c *copier) inherit(ctx context.Context, e *plan.Entry, to *filecopy.Target) error {
	if !c.movesAttributes() {
		return nil
	}
	err := filecopy.Inherit(ctx, c.source.file(e.Path, e.Source), to)
	stillKeptAll := c.keptAll && !c.destination.Scheme.HasBuckets()
	c.keptAll = to.HasAll || stillKeptAll
	return err
}

// noteAttributes records whether the downloaded object has neither user metadata nor tags. If so, nothing is lost by
// storing it as a plain file, and keepingAttributes can skip its check.
func (c *copier) noteAttributes(source *backend.Info) {
	names := len(source.Metadata.User)
	if _, dated := source.Metadata.User["mtime"]; dated {
		names--
	}
	c.keptAll = names == 0 && !source.Tagged
}

// keepingAttributes calls action and then checks any copy of a moved object that it found or created. The entry
// succeeds only if the copy has the object's attributes, such as metadata and tags, or the destination cannot store
// them.
func (c *copier) keepingAttributes(ctx context.Context, e *plan.Entry, action func() error) error {
	if !c.movesAttributes() {
		return action()
	}
	before := e.Clone()
	c.keptAll = false
	if err := action(); err != nil {
		return err
	}
	delivers := slices.Contains([]plan.Action{plan.Copy, plan.Verify, plan.Stat, plan.RecoverCopy}, before.Action)
	if !delivers || c.keptAll {
		return nil
	}
	succeeded := e.Action == plan.NoAction && e.Outcome != plan.Failed
	if !succeeded || !e.Synced.AllowsRemoval() {
		return nil
	}
	warning, err := filecopy.CheckAttributes(ctx, c.source.file(e.Path, &e.Synced.Source), c.target(e, c.attempt.maybeWritten), e.Synced.Destination.ETag)
	if err != nil {
		// The copy was written to an outbox, and the attribute check was interrupted or found no file. The recipient may
		// collect the copy before the next attempt, which would then send the file again. So in an outbox, fail only if the
		// copy is known to be missing its attributes. See TestMoveModelWithPausedOutbox in actors/syncactor.
		inconclusive := ctx.Err() != nil || !filetree.IsDenied(err)
		if c.rules.Outbox && inconclusive {
			return nil
		}
		*e = before
		return err
	}
	// With an archive folder nothing is lost, because the archived object keeps the attributes.
	e.Stripped = warning != nil && c.spec.ArchiveDir == ""
	return nil
}
