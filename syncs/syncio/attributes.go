package syncio

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// attributeKeeper gives a copy the time and the mode of its source. An adopted file gets that time too, so that
// later comparisons need not read it.
type attributeKeeper struct {
	*page
	// refusal is why a file in an outbox has not got its mode during this attempt, or nil.
	refusal error
}

// keep gives a file that has the right content the modification time unless that is zero, and
// the mode that the rules ask for. The file has the version v; the result is its new version.
func (a *attributeKeeper) keep(ctx context.Context, e *plan.Entry, v content.Version, modified time.Time) (content.Version, error) {
	x := a.destination
	switch {
	case a.preview, v.Kind != content.Regular:
		return v, nil
	case x.Local == nil:
		v, err := a.keepTimeOnServer(ctx, e, v, modified)
		if err != nil {
			return v, err
		}
		return a.keepModeOnServer(ctx, e, v, fs.ModePerm)
	}
	mode := v.Mode
	if a.source.Local == nil {
		mode = a.rules.Mode(e.Source.Mode, v.Mode, e.Synced)
	} else {
		source, err := a.source.Backend.Stat(ctx, a.source.At(e.Path))
		switch {
		case err == nil:
			mode = a.rules.Mode(uint32(source.Mode), v.Mode, e.Synced)
		case !backend.IsMissing(err): // the copy is good even if its source has been removed since
			return v, err
		}
	}
	setTime := !modified.IsZero() && !modified.Equal(v.ModTime)
	if mode == v.Mode && !setTime {
		return v, nil
	}
	if err := a.guard.check(ctx); err != nil {
		return v, err
	}
	// Some file systems have no modes, and only the owner of a file may change its mode or time.
	if mode != v.Mode {
		err := x.Local.Chmod(ctx, x.At(e.Path), fs.FileMode(mode))
		if err != nil && a.rules.Perms && !backend.IsMissing(err) {
			return v, err
		}
	}
	if setTime {
		_ = x.Local.Chtimes(ctx, x.At(e.Path), modified)
	}
	return a.written(ctx, e.Path, v.Size)
}

// keepModeOnServer gives a file on a server the mode that the rules ask for, as far as limit has its bits.
func (a *attributeKeeper) keepModeOnServer(ctx context.Context, e *plan.Entry, v content.Version, limit fs.FileMode) (content.Version, error) {
	x := a.destination
	setter, ok := x.Backend.(backend.ModeSetter)
	mode := a.rules.Mode(e.Source.Mode, v.Mode, e.Synced) & uint32(limit)
	if !ok || mode == v.Mode {
		return v, nil
	}
	if err := a.guard.check(ctx); err != nil {
		return v, err
	}
	switch err := setter.SetMode(ctx, x.At(e.Path), fs.FileMode(mode)); {
	case err == nil:
		v.Mode = mode
	case backend.IsMissing(err):
	case a.rules.Outbox:
		a.refusal = err
	default:
		return v, err
	}
	return v, nil
}

// reportRefusal fails an entry whose file is in an outbox with another mode. The entry keeps the record of its
// delivery, because each run would otherwise deliver the file again. TestOutboxReportsARefusedMode shows this.
func (a *attributeKeeper) reportRefusal(e *plan.Entry) {
	if a.refusal != nil && e.IsInSync() {
		e.Fail(errcode.Errorf(errcode.Status, "the file was delivered, but %s", backend.AsError(a.refusal).Message))
	}
}

// keepTimeOnServer is keep for the time of a file on a server. If the server cannot set the time, the
// file stays as it is. The index gets the new time of the source anyway, so no later run tries again.
func (a *attributeKeeper) keepTimeOnServer(ctx context.Context, e *plan.Entry, v content.Version, modified time.Time) (content.Version, error) {
	x := a.destination
	setter, ok := x.Backend.(backend.TimeSetter)
	// In a bucket, a new time costs a copy and may make a new version, so an adopted object keeps its time.
	adopts := e.Synced == nil && x.Scheme.ServesFiles() && !modified.IsZero() && !v.SameTime(&content.Version{ModTime: modified})
	updates := a.rules.MayReplace() && isNewTime(e, modified)
	if !ok || !(adopts || updates) {
		return v, nil
	}
	if v.ETag == "" {
		// A new time would hide from the next run that another writer has changed the file.
		if now, err := x.Stat(ctx, e.Path); err != nil || now == nil || !filetree.Matches(&v, now) {
			return v, err
		}
	}
	if err := a.guard.check(ctx); err != nil {
		return v, err
	}
	etag, err := setter.SetModTime(ctx, x.At(e.Path), backend.TimeChange{
		ModTime: modified,
		ETag:    v.ETag,
		Header:  a.header,
	})
	switch {
	case errors.Is(err, storage.ErrCorrupt):
		return v, a.copyAgain(ctx, e)
	case errcode.Has(err, errcode.AttributesLost), err != nil && filetree.StopsRun(backend.AsError(err)):
		return v, err
	case err != nil:
		return v, nil //nolint:nilerr // as in an upload, the time is optional
	case etag != "":
		return x.Version(backend.Info{Size: v.Size, ETag: etag}), nil
	}
	now, err := a.written(ctx, e.Path, v.Size)
	if err != nil || now.Size != v.Size {
		return v, err
	}
	return now, nil
}

// copyAgain handles a copy that its server has destroyed. It returns a temporary error, and the next attempt
// copies the file.
func (a *attributeKeeper) copyAgain(ctx context.Context, e *plan.Entry) (err error) {
	e.Synced = nil
	e.Action = plan.Copy
	e.Outcome = plan.Changed
	if e.Destination, err = a.destination.Stat(ctx, e.Path); err != nil {
		return err
	}
	return errcode.Errorf(errcode.StatusRetry, "server lost the object's content while setting its modification time")
}

// isNewTime reports whether the index has the source with another modification time.
func isNewTime(e *plan.Entry, modified time.Time) bool {
	if e.Synced == nil || modified.IsZero() {
		return false
	}
	was := &e.Synced.Source
	precision := max(was.Precision, e.Source.Precision)
	return !was.ModTime.Truncate(precision).Equal(modified.Truncate(precision))
}

// timeOf returns the modification time that a copy of a version should have, or zero if the version
// does not tell. The time of an object in a bucket is that of its upload.
func (x *side) timeOf(v *content.Version) time.Time {
	if x.Scheme.HasBuckets() || v.Precision > time.Second {
		return time.Time{}
	}
	return v.ModTime
}
