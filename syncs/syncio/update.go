package syncio

import (
	"context"
	"errors"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// mayKeep reports whether an entry is about to replace a file that --update would keep if it is newer.
func (p *pair) mayKeep(e *plan.Entry) bool {
	if !p.rules.Update || e.Action != plan.Copy || e.Destination == nil {
		return false
	}
	return e.Source.Kind == content.Regular && e.Destination.Kind == content.Regular
}

// keepIfNewer skips the entry if its destination was modified later than its source.
func (r *reader) keepIfNewer(ctx context.Context, e *plan.Entry) error {
	// The destination's time may be just its upload time. If the sync wrote that file itself, compare against the time
	// that the source had when it was copied instead.
	if was := e.Synced; was != nil && was.Destination.Same(e.Destination) {
		if was.Source.NewerThan(e.Source) {
			e.Skip()
		}
		return nil
	}
	source, err := r.source.dated(ctx, e.Path, e.Source)
	if err != nil {
		return r.sourceFailed(ctx, e, err)
	}
	destination, err := r.destination.dated(ctx, e.Path, e.Destination)
	switch {
	case backend.IsMissing(err):
	case err != nil:
		return err
	case source.ModTime.IsZero() || destination.ModTime.IsZero():
		return errcode.Errorf(errcode.DestExists, "cannot determine which file is newer: server reports no usable modification time; "+
			"remove the destination file, or omit --update")
	case destination.NewerThan(source):
		e.Skip()
	}
	return nil
}

// dated returns a listed version with the most accurate modification time available. A bucket listing has the upload
// time, and a server listing may be coarse or in an unknown time zone.
func (x *side) dated(ctx context.Context, path string, listed *content.Version) (*content.Version, error) {
	if !x.timeOf(listed).IsZero() {
		return listed, nil
	}
	info, err := x.Describe(ctx, path)
	if err != nil {
		return nil, err
	}
	v := x.Version(info)
	if stored := info.Metadata.ModTime; !stored.IsZero() {
		v.ModTime = stored
	}
	return &v, nil
}

// errNewer is the error for a source that was not opened because its destination is newer.
var errNewer = errors.New("the destination is newer")

// mayKeepUnread reports whether the entry is about to be compared but may then be skipped because of --update. On a
// server that deletes files on read, the comparison would lose the source.
func (r *reader) mayKeepUnread(e *plan.Entry) bool {
	if !r.rules.Update || e.Action != plan.Verify {
		return false
	}
	// If an earlier run read this version and it still exists, the server does not delete files on read.
	wasRead := e.Synced != nil && e.Synced.Source.Same(e.Source)
	hasCopy := e.Destination != nil && e.Destination.Kind == content.Regular
	return hasCopy && !wasRead
}

// checkNotNewer returns errNewer if the entry would be skipped even if its files differ.
func (r *reader) checkNotNewer(ctx context.Context, e *plan.Entry) error {
	trial := *e
	switch err := new(*r).keepIfNewer(ctx, &trial); {
	case err != nil && !filetree.IsRefused(err):
		return err
	case trial.Action == plan.NoAction && trial.Outcome == plan.Skipped:
		return errNewer
	}
	return nil
}
