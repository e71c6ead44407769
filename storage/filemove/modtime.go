package filemove

import (
	"context"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// timeTolerance allows for disks that round times, and for objects whose stored time comes from another clock than the
// time of their upload.
const timeTolerance = time.Minute

// LostTime reports whether a local copy lacks the modification time of its source, as on a share where only the owner of
// the mount may set times. Only a later time counts, because the copy of an object may get an earlier one from its metadata.
func LostTime(source, copied *content.Version) bool {
	isKnown := source.Kind == content.Regular && !source.ModTime.IsZero() && source.Precision <= time.Second
	return isKnown && copied.ModTime.Sub(source.ModTime) > timeTolerance
}

// TimeWarning returns a warning if the copy is a local file that lacks the modification time of the source, or else nil.
func (c *Copied) TimeWarning(ctx context.Context) *errcode.Error {
	if !c.Copy.At.Scheme().IsLocal() {
		return nil
	}
	now, _ := c.Copy.stat(ctx, content.Regular) // the removal of the source reports the error
	if now == nil || !LostTime(&c.Version, now) {
		return nil
	}
	return errcode.Errorf(errcode.AttributesLost, "the file was moved without its modification time (%s), which the destination did not accept",
		c.Version.ModTime.UTC().Format(time.RFC3339))
}
