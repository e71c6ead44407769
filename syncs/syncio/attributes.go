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

// attributeKeeper sets a copy's modification time and mode to match its source. It also sets the time on an existing
// file that is accepted as a copy, so that later comparisons need not read the file.
type attributeKeeper struct {
	*page
	// refusal is the error returned when this attempt tried to set the mode of a file delivered to an outbox, or nil.
	// It is reported later, by reportRefusal.
	refusal error
}

// keep updates the attributes of a file that already has the right content. It sets the modification time, unless
// modified is zero, and the mode required by the sync's rules. It takes the file's current version v and returns the
// new version.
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
		return a.keepModeOnServer(ctx, e, v, false)
	}
	mode := v.Mode
	if a.source.Local == nil {
		mode = a.rules.Mode(e.Source.Mode, v.Mode, e.Synced)
	} else {
		source, err := a.source.Backend.Stat(ctx, a.source.At(e.Path))
		switch {
		case err == nil:
			mode = a.rules.Mode(uint32(source.Mode), v.Mode, e.Synced)
		case !backend.IsMissing(err): // the copy is valid even if its source was since removed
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
		failed := err != nil && !backend.IsMissing(err)
		if failed && a.rules.Perms {
			return v, err
		}
	}
	if setTime {
		_ = x.Local.Chtimes(ctx, x.At(e.Path), modified)
	}
	return a.written(ctx, e.Path, v.Size)
}

// revokeAccess tightens the mode of a remote file that is about to be replaced. The new file inherits that mode, and a
// file that was made private must not be accessible to others until its mode is corrected.
func (a *attributeKeeper) revokeAccess(ctx context.Context, e *plan.Entry) error {
	if e.Destination == nil {
		return nil
	}
	_, err := a.keepModeOnServer(ctx, e, *e.Destination, true)
	return err
}

// keepModeOnServer sets the mode of a remote file to the mode required by the sync's rules. If onlyRevoke is set, it
// adds no permissions.
func (a *attributeKeeper) keepModeOnServer(ctx context.Context, e *plan.Entry, v content.Version, onlyRevoke bool) (content.Version, error) {
	x := a.destination
	setter, ok := x.Backend.(backend.ModeSetter)
	if !ok {
		return v, nil
	}
	if !x.Scheme.HasModes() && a.rules.SourceModeChanged(e.Source.Mode, e.Synced) {
		info, err := setter.Describe(ctx, x.At(e.Path))
		if err != nil {
			return v, err
		}
		v.Mode = uint32(info.Mode)
	}
	mode := a.rules.Mode(e.Source.Mode, v.Mode, e.Synced)
	if onlyRevoke {
		mode &= v.Mode
	}
	if mode == v.Mode {
		return v, nil
	}
	if err := a.guard.check(ctx); err != nil {
		return v, err
	}
	switch err := setter.SetMode(ctx, x.At(e.Path), fs.FileMode(mode)); {
	case err == nil:
		v.Mode = mode
	case backend.IsMissing(err):
	case !a.rules.Perms && errcode.Has(err, errcode.Status): // like some file systems, some servers have no modes
	case a.rules.Outbox:
		a.refusal = err
	default:
		return v, err
	}
	return v, nil
}

// reportRefusal fails an entry whose file was delivered to an outbox but could not be given the right mode. The
// delivery stays recorded, because otherwise every run would deliver the file again. See TestOutboxReportsARefusedMode.
func (a *attributeKeeper) reportRefusal(e *plan.Entry) {
	if a.refusal != nil && e.IsInSync() {
		e.Fail(errcode.Errorf(errcode.Status, "the file was delivered, but %s", backend.AsError(a.refusal).Message))
	}
}

// keepTimeOnServer sets a server file's modification time. If the server cannot set it, the file is left as is. The
// index records the source's new time anyway, so later runs do not retry.
func (a *attributeKeeper) keepTimeOnServer(ctx context.Context, e *plan.Entry, v content.Version, modified time.Time) (content.Version, error) {
	x := a.destination
	setter, ok := x.Backend.(backend.TimeSetter)
	// When an existing file is accepted as the copy, give it the source's time, but only on a file server. In a bucket,
	// changing the time requires copying the object and may create a new version.
	adopts := e.Synced == nil && x.Scheme.ServesFiles() && !modified.IsZero() && !v.SameTime(&content.Version{ModTime: modified})
	updates := a.rules.MayReplace() && isNewTime(e, modified)
	setsTime := adopts || updates
	if !ok || !setsTime {
		return v, nil
	}
	if v.ETag == "" {
		// If another writer has modified the file, setting its modification time would hide the change from the next
		// run.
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

// copyAgain is called when the server lost an object's content while setting its modification time. It resets the entry
// and returns a temporary error, so that the next attempt copies the file again.
func (a *attributeKeeper) copyAgain(ctx context.Context, e *plan.Entry) (err error) {
	e.Synced = nil
	e.Action = plan.Copy
	e.Outcome = plan.Changed
	if e.Destination, err = a.destination.Stat(ctx, e.Path); err != nil {
		return err
	}
	return errcode.Errorf(errcode.StatusRetry, "server lost the object's content while setting its modification time")
}

// isNewTime reports whether modified differs from the source's modification time in the index.
func isNewTime(e *plan.Entry, modified time.Time) bool {
	if e.Synced == nil || modified.IsZero() {
		return false
	}
	was := &e.Synced.Source
	precision := max(was.Precision, e.Source.Precision)
	return !was.ModTime.Truncate(precision).Equal(modified.Truncate(precision))
}

// timeOf returns the modification time that a copy of v should have, or zero if it is unknown. A bucket reports the
// upload time instead.
func (x *side) timeOf(v *content.Version) time.Time {
	if x.Scheme.HasBuckets() || v.Precision > time.Second {
		return time.Time{}
	}
	return v.ModTime
}
