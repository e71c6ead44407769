package filemove

import (
	"context"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// timeTolerance allows for disks that round times, and for objects whose stored time comes from another clock than the
// time of their upload.
const timeTolerance = time.Minute

// showsTimes reports whether a place shows the time that a copy was given. A bucket keeps that time in the metadata.
func showsTimes(scheme place.Scheme) bool { return scheme.IsLocal() || scheme.ServesFiles() }

// LostTime reports whether a copy lacks the modification time of its source, as on Apache's WebDAV, or on a share where
// only the owner of the mount may set times. Only a later time counts, because the copy of an object may get an earlier
// one from its metadata.
func LostTime(source, copied *content.Version, destination place.Scheme) bool {
	isKnown := source.Kind == content.Regular && !source.ModTime.IsZero() && max(source.Precision, copied.Precision) <= time.Second
	return isKnown && showsTimes(destination) && copied.ModTime.Sub(source.ModTime) > timeTolerance
}

// TimeWarning returns a warning if the copy lacks the modification time of the source, or else nil.
func (c *Copied) TimeWarning(ctx context.Context) *errcode.Error {
	if !showsTimes(c.Copy.At.Scheme()) {
		return nil
	}
	now, _ := c.Copy.stat(ctx, content.Regular) // the removal of the source reports the error
	if now == nil || !LostTime(&c.Version, now, c.Copy.At.Scheme()) {
		return nil
	}
	code := errcode.AttributesLost
	if c.Copy.At.Scheme().UsuallyLacksTimes() {
		code = errcode.TimeNotKept // every move would need attention otherwise
	}
	return errcode.Errorf(code, "moved the file, but the destination did not accept its modification time (%s)",
		c.Version.ModTime.UTC().Format(time.RFC3339))
}
