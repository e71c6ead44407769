package syncio

import (
	"context"
	"errors"
	"path"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Some file servers delete a file once it is read. An entry therefore opens a file on such a server only if it can use
// the content, and buffers the content for later steps and attempts.

// beforeOpen returns the [backend.Request.BeforeOpen] callback for the source. The callback stores the file's version
// in r.described.
func (r *reader) beforeOpen(e *plan.Entry, checked *bool) func(backend.Info) *errcode.Error {
	return func(info backend.Info) *errcode.Error {
		r.described = new(r.source.Version(info))
		switch {
		case r.declines(e):
			return backend.Decline(info)
		case *checked:
			return nil
		}
		return &errcode.Error{Code: errcode.State, Message: errUnchecked.Error(), Err: errUnchecked}
	}
}

// declines reports whether the source should be left unopened, because its server may delete it on read and the content
// might then be lost. It decides from the version that the server just reported in r.described.
func (r *reader) declines(e *plan.Entry) bool {
	if !r.copying {
		// If an earlier run read this version and it still exists, the server does not delete files on read.
		wasRead := e.Synced != nil && e.Synced.Source.Same(e.Source)
		askedToRead := r.rules.Compare == plan.CompareChecksum && r.rules.CompareMode != plan.CompareOrOverwrite
		mayBeUndelivered := r.source.Scheme.SSH && !wasRead && !askedToRead
		return mayBeUndelivered && (r.preview || r.comparisonMayLose(e))
	}
	size := r.described.Size
	if size < 0 && e.Source.Size <= backend.SmallFile { // the backend determines a small file's size
		size = e.Source.Size
	}
	limit := int64(plan.LargeFile)
	if r.whole || r.source.Growing { // a longer response has no size
		limit = backend.SmallFile
	}
	mayBeLarge := size <= 0 || size > limit // some servers report size 0 for all files
	return mayBeLarge || r.isUnplanned(e, *r.described)
}

// comparisonMayLose reports whether comparing the files could lose data on a server that deletes files on read. That is
// the case if the destination is too old to be a copy of the source, and the source's content could not be saved if the
// files differ.
func (r *reader) comparisonMayLose(e *plan.Entry) bool {
	if e.Action != plan.Verify || e.Destination == nil {
		return false
	}
	if r.policy.mayExtend(e) || !r.described.NewerThan(e.Destination) {
		return false
	}
	return !r.rules.MayReplace() || e.Source.Size > plan.LargeFile
}

// compareDeclined finishes a comparison for which the source was left unopened because its server might delete it on
// read. It assumes that the files differ.
func (r *reader) compareDeclined(e *plan.Entry) {
	if !r.preview {
		r.rules.Differs(e)
		return
	}
	e.Action = plan.Copy
	e.Outcome = plan.Changed
}

// errUnchecked indicates that [reader.checkBeforeOpen] must be called before the source is opened.
var errUnchecked = errors.New("the destination was not checked")

// openWhenReady opens the source after checking the destination if necessary. The checks run between two open requests,
// because they may need the source's connection.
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

// unopenedError wraps an error from [reader.checkBeforeOpen], to distinguish it from errors about the source.
type unopenedError struct{ error }

func (e *unopenedError) Unwrap() error { return e.error }

// isReady reports whether the source can be opened without calling [reader.checkBeforeOpen].
func (r *reader) isReady(e *plan.Entry) bool {
	if r.attempt.item.OtherIsStranded() || r.mayKeepUnread(e) {
		return false
	}
	return !r.copying || (r.destination.writable.isDone(r.checkedFolder(e)) && !r.looksForObstacle(e))
}

// checkBeforeOpen returns an error if the source should not be opened because its content could not be written to the
// destination.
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
		if err == nil || own || ctx.Err() != nil || !filetree.IsRefused(err) { // a rejection may be specific to another entry's name
			return r.preparer.explainObstacle(ctx, e, err)
		}
	}
}

// looksForObstacle reports whether to check a new file's path for conflicts before opening the source. It is limited to
// SFTP sources, because it would slow down ordinary FTP servers.
func (r *reader) looksForObstacle(e *plan.Entry) bool {
	mayMeetFolder := e.Destination == nil && !r.destination.Scheme.HasBuckets()
	return r.source.Scheme.SSH && mayMeetFolder
}

// checkedFolder returns the folder that must be checked for write access before the entry is copied.
func (r *reader) checkedFolder(e *plan.Entry) string {
	if r.destination.Scheme.HasBuckets() {
		return ""
	}
	return path.Dir(e.Path)
}
