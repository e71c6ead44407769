package filemove

import (
	"context"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// timeTolerance allows for file systems that round timestamps, and for clock skew between an object's stored
// modification time and its upload time.
const timeTolerance = time.Minute

// showsTimes reports whether listings and stats for a scheme show the modification time that the writer of a file asked
// for. Object stores show the upload time instead, and keep the requested time only in metadata.
func showsTimes(scheme place.Scheme) bool { return scheme.IsLocal() || scheme.ServesFiles() }

// LostTime reports whether a copy failed to preserve its source's modification time, as happens with Apache's WebDAV or
// on a share where only the mount's owner may set times. It checks only for a later time, because a copy of an object
// may legitimately get an earlier time from the object's metadata.
func LostTime(source, copied *content.Version, destination place.Scheme) bool {
	isKnown := source.Kind == content.Regular && !source.ModTime.IsZero() && max(source.Precision, copied.Precision) <= time.Second
	return isKnown && showsTimes(destination) && copied.ModTime.Sub(source.ModTime) > timeTolerance
}

// TimeWarning returns a warning if the copy did not preserve the source's modification time, or nil.
func (c *Copied) TimeWarning(ctx context.Context) *errcode.Error {
	if !showsTimes(c.Copy.At.Scheme()) {
		return nil
	}
	now, _ := c.Copy.stat(ctx, content.Regular) // removing the source reports the error
	if now == nil || !LostTime(&c.Version, now, c.Copy.At.Scheme()) {
		return nil
	}
	code := errcode.AttributesLost
	if c.Copy.At.Scheme().UsuallyLacksTimes() {
		code = errcode.TimeNotKept // otherwise every such move would need attention
	}
	return errcode.Errorf(code, "moved the file, but the destination did not accept its modification time (%s)",
		c.Version.ModTime.UTC().Format(time.RFC3339))
}
