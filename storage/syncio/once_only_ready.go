package syncio

import (
	"context"
	"errors"
	"path"
	"sync"
	"sync/atomic"

	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file decides whether a page is ready to take a file from a server that may deliver it only once.

// errUnchecked is the cause of the error for a source that must not be opened before [task.checkBeforeOpen].
var errUnchecked = errors.New("the destination was not checked")

// openWhenReady opens the source. The checks run between two requests, because they may need the connection
// of the source.
func (t *task) openWhenReady(ctx context.Context) (*openFile, error) {
	req := t.source.request(t.Path, t.whole)
	checked := t.isReady()
	req.BeforeOpen = t.beforeOpen(&checked)
	t.described = nil
	f, err := t.source.openRequest(ctx, req)
	if errors.Is(err, errUnchecked) {
		if err := t.checkBeforeOpen(ctx); err != nil {
			return nil, &unopenedError{err}
		}
		checked = true
		f, err = t.source.openRequest(ctx, req)
	}
	t.noteOpened(err)
	t.taken = t.taken || (err == nil && t.described != nil)
	return f, err
}

// unopenedError wraps an error of [task.checkBeforeOpen], which says nothing about the source.
type unopenedError struct{ error }

func (e *unopenedError) Unwrap() error { return e.error }

// isReady reports whether [task.checkBeforeOpen] has nothing to do.
func (t *task) isReady() bool {
	if t.stranded.other(t.Path) != nil || t.mayKeepUnread() {
		return false
	}
	return !t.copying || (t.destination.writable.isDone(t.checkedFolder()) && !t.looksForObstacle())
}

// checkBeforeOpen returns an error if the content of the source could not be stored.
func (t *task) checkBeforeOpen(ctx context.Context) error {
	if other := t.stranded.other(t.Path); other != nil {
		t.stranded.heldBack.Store(true)
		if other.lost {
			return stopping(other.explain())
		}
		return errcode.Errorf(errcode.StatusRetry, "the file was not opened, because %s cannot be stored: %s", other.path, other.cause.Message)
	}
	if t.mayKeepUnread() {
		return t.checkNotNewer(ctx)
	}
	if !t.copying {
		return nil
	}
	if t.looksForObstacle() {
		if err := t.obstacle(ctx); err != nil {
			return err
		}
	}
	for {
		own := false
		err := t.destination.writable.do(ctx, t.checkedFolder(), func() error {
			own = true
			return t.checkWritable(ctx)
		})
		if err == nil || own || ctx.Err() != nil || !isRefused(err) { // a refusal may concern only the name of another entry
			return t.explainObstacle(ctx, err)
		}
	}
}

// looksForObstacle reports whether each new name is examined. That would slow down ordinary FTP servers.
func (t *task) looksForObstacle() bool {
	return t.source.scheme.SSH && t.Destination == nil && !t.destination.scheme.HasBuckets()
}

// checkedFolder returns the folder whose check stands for the entry.
func (t *task) checkedFolder() string {
	if t.destination.scheme.HasBuckets() {
		return ""
	}
	return path.Dir(t.Path)
}

func (t *task) checkWritable(ctx context.Context) error {
	if err := t.prepareFolder(ctx); err != nil {
		return err
	}
	to := t.target()
	to.Replace = true // the write deals with a server that has no conditions
	to.Size = content.UnknownSize
	if t.destination.local != nil {
		to.Size = 0
	}
	return filecopy.CheckWritable(ctx, to)
}

// strandedFile is a file that its server has delivered and removed, and that is not at the destination.
type strandedFile struct {
	path  string
	cause *errcode.Error
	// lost means that no further attempt can store the file.
	lost bool
}

// explain returns the error that stops a run after the loss of the file.
func (f *strandedFile) explain() *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "%s was not copied and is gone from the source, which may deliver a file only once, "+
		"so no further files were opened; ask its sender for the file again, after correcting this: %s", f.path, f.cause.Message)
}

// strandedFiles has the stranded files of a page. It is safe for concurrent use.
type strandedFiles struct {
	byPath sync.Map
	// heldBack is set once another file was left unopened.
	heldBack atomic.Bool
}

// other returns a file with another path, preferably a lost one, or nil.
func (s *strandedFiles) other(path string) (found *strandedFile) {
	for _, value := range s.byPath.Range {
		if f, _ := value.(*strandedFile); f.path != path && (found == nil || f.lost) {
			found = f
		}
	}
	return found
}

// noteStranded records the result of an attempt, which has failed with cause unless that is nil.
func (t *task) noteStranded(ctx context.Context, cause *errcode.Error, final bool) {
	if !t.taken {
		return
	}
	if cause != nil {
		if _, err := t.source.describe(ctx, t.Path); isMissing(err) {
			t.stranded.byPath.Store(t.Path, &strandedFile{path: t.Path, cause: cause, lost: final || t.held == nil})
			return
		}
	}
	t.stranded.byPath.Delete(t.Path)
}
