package syncio

import (
	"context"
	"errors"
	"path"

	"godwit/storage/filetree"
)

// This file decides whether an entry is ready to take a file from a server that may deliver it only once.

// errUnchecked is the cause of the error for a source that must not be opened before [reader.checkBeforeOpen].
var errUnchecked = errors.New("the destination was not checked")

// openWhenReady opens the source. The checks run between two requests, because they may need the connection
// of the source.
func (r *reader) openWhenReady(ctx context.Context) (*filetree.File, error) {
	req := r.source.Request(r.Path, r.whole)
	checked := r.isReady()
	req.BeforeOpen = r.beforeOpen(&checked)
	r.described = nil
	f, err := r.source.OpenRequest(ctx, req)
	if errors.Is(err, errUnchecked) {
		if err := r.checkBeforeOpen(ctx); err != nil {
			return nil, &unopenedError{err}
		}
		checked = true
		f, err = r.source.OpenRequest(ctx, req)
	}
	r.noteOpened(err)
	if err != nil {
		return nil, err
	}
	if r.described != nil {
		r.item.Took(r.source.Tree)
	} else {
		r.item.SourceKeepsFiles()
	}
	return f, nil
}

// unopenedError wraps an error of [reader.checkBeforeOpen], which says nothing about the source.
type unopenedError struct{ error }

func (e *unopenedError) Unwrap() error { return e.error }

// isReady reports whether [reader.checkBeforeOpen] has nothing to do.
func (r *reader) isReady() bool {
	if r.item.OtherIsStranded() || r.mayKeepUnread() {
		return false
	}
	return !r.copying || (r.destination.writable.isDone(r.checkedFolder()) && !r.looksForObstacle())
}

// checkBeforeOpen returns an error if the content of the source could not be stored.
func (r *reader) checkBeforeOpen(ctx context.Context) error {
	if err := r.item.CheckStranded(); err != nil {
		return err
	}
	if r.mayKeepUnread() {
		return r.checkNotNewer(ctx)
	}
	if !r.copying {
		return nil
	}
	if r.looksForObstacle() {
		if err := r.preparer.obstacle(ctx); err != nil {
			return err
		}
	}
	for {
		own := false
		err := r.destination.writable.do(ctx, r.checkedFolder(), func() error {
			own = true
			return r.preparer.checkWritable(ctx)
		})
		if err == nil || own || ctx.Err() != nil || !filetree.IsRefused(err) { // a refusal may concern only the name of another entry
			return r.preparer.explainObstacle(ctx, err)
		}
	}
}

// looksForObstacle reports whether each new name is examined. That would slow down ordinary FTP servers.
func (r *reader) looksForObstacle() bool {
	return r.source.Scheme.SSH && r.Destination == nil && !r.destination.Scheme.HasBuckets()
}

// checkedFolder returns the folder whose check stands for the entry.
func (r *reader) checkedFolder() string {
	if r.destination.Scheme.HasBuckets() {
		return ""
	}
	return path.Dir(r.Path)
}
