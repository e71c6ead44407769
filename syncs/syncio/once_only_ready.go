package syncio

import (
	"context"
	"errors"
	"path"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
)

// This file decides whether an entry is ready to take a file from a server that may deliver it only once.

// errUnchecked is the cause of the error for a source that must not be opened before [reader.checkBeforeOpen].
var errUnchecked = errors.New("the destination was not checked")

// openWhenReady opens the source. The checks run between two requests, because they may need the connection
// of the source.
func (r *reader) openWhenReady(ctx context.Context, e *plan.Entry) (*filetree.File, error) {
	req := r.source.Request(e.Path, r.whole)
	req.KeptEncoding = r.spec.Template.DeclaredEncoding()
	req.KnownSize = r.expected(e).KnownSize()
	checked := r.isReady(e)
	req.BeforeOpen = r.beforeOpen(e, &checked)
	r.described = nil
	f, err := r.source.OpenRequest(ctx, req)
	if errors.Is(err, errUnchecked) {
		if err := r.checkBeforeOpen(ctx, e); err != nil {
			return nil, &unopenedError{err}
		}
		checked = true
		f, err = r.source.OpenRequest(ctx, req)
	}
	r.noteOpened(e, err)
	if err != nil {
		return nil, err
	}
	if r.described != nil {
		r.attempt.item.Took(r.source.Tree)
	} else {
		r.attempt.item.SourceKeepsFiles()
	}
	return f, nil
}

// unopenedError wraps an error of [reader.checkBeforeOpen], which says nothing about the source.
type unopenedError struct{ error }

func (e *unopenedError) Unwrap() error { return e.error }

// isReady reports whether [reader.checkBeforeOpen] has nothing to do.
func (r *reader) isReady(e *plan.Entry) bool {
	if r.attempt.item.OtherIsStranded() || r.mayKeepUnread(e) {
		return false
	}
	return !r.copying || (r.destination.writable.isDone(r.checkedFolder(e)) && !r.looksForObstacle(e))
}

// checkBeforeOpen returns an error if the content of the source could not be stored.
func (r *reader) checkBeforeOpen(ctx context.Context, e *plan.Entry) error {
	if err := r.attempt.item.CheckStranded(); err != nil {
		return err
	}
	if r.mayKeepUnread(e) {
		return r.checkNotNewer(ctx, e)
	}
	if !r.copying {
		return nil
	}
	if r.looksForObstacle(e) {
		if err := r.preparer.obstacle(ctx, e); err != nil {
			return err
		}
	}
	for {
		own := false
		err := r.destination.writable.do(ctx, r.checkedFolder(e), func() error {
			own = true
			return r.preparer.checkWritable(ctx, e, r.attempt.maybeWritten)
		})
		if err == nil || own || ctx.Err() != nil || !filetree.IsRefused(err) { // a refusal may concern only the name of another entry
			return r.preparer.explainObstacle(ctx, e, err)
		}
	}
}

// looksForObstacle reports whether each new name is examined. That would slow down ordinary FTP servers.
func (r *reader) looksForObstacle(e *plan.Entry) bool {
	return r.source.Scheme.SSH && e.Destination == nil && !r.destination.Scheme.HasBuckets()
}

// checkedFolder returns the folder whose check stands for the entry.
func (r *reader) checkedFolder(e *plan.Entry) string {
	if r.destination.Scheme.HasBuckets() {
		return ""
	}
	return path.Dir(e.Path)
}
