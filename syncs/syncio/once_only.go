package syncio

import (
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Some file servers deliver a file once. An entry therefore opens a file there only if it can use the
// content, and keeps the content for its further steps and attempts.

// beforeOpen returns the [backend.Request.BeforeOpen] for the source. It keeps the description in the field described.
func (r *reader) beforeOpen(e *plan.Entry, checked *bool) func(backend.Info) *errcode.Error {
	return func(info backend.Info) *errcode.Error {
		r.described = new(r.source.Version(info))
		switch declines := r.declines(e); {
		case !declines && *checked:
			return nil
		case !declines:
			return &errcode.Error{Code: errcode.State, Message: errUnchecked.Error(), Err: errUnchecked}
		}
		return backend.Decline(info)
	}
}

// declines reports whether the source that the field described describes must stay unopened.
func (r *reader) declines(e *plan.Entry) bool {
	if !r.copying {
		// An earlier run has read this version and the server still has it, so reading does not consume it.
		wasRead := e.Synced != nil && e.Synced.Source.Same(e.Source)
		askedToRead := r.rules.Compare == plan.CompareChecksum && r.rules.CompareMode != plan.CompareOrOverwrite
		mayBeUndelivered := r.source.Scheme.SSH && !wasRead && !askedToRead
		return mayBeUndelivered && (r.preview || r.comparisonMayLose(e))
	}
	size := r.described.Size
	if size < 0 && e.Source.Size <= backend.SmallFile { // the backend finds the size of such a file
		size = e.Source.Size
	}
	limit := int64(plan.LargeFile)
	if r.whole || r.source.Growing { // a longer response has no size
		limit = backend.SmallFile
	}
	mayBeLarge := size <= 0 || size > limit // some servers report the size 0 for all files
	return mayBeLarge || r.isUnplanned(e, *r.described)
}

// comparisonMayLose reports whether the source is to be compared with a file that is too old to be its copy, and
// could not be stored if they differ.
func (r *reader) comparisonMayLose(e *plan.Entry) bool {
	if e.Action != plan.Verify || e.Destination == nil || r.policy.mayExtend(e) || !r.described.NewerThan(e.Destination) {
		return false
	}
	return !r.rules.MayReplace() || e.Source.Size > plan.LargeFile
}

// compareDeclined continues a comparison after beforeOpen has declined the source.
func (r *reader) compareDeclined(e *plan.Entry) {
	if !r.preview {
		r.rules.Differs(e)
		return
	}
	e.Action = plan.Copy
	e.Outcome = plan.Changed
}
