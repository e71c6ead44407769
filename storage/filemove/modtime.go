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

// showsTimes reports whether a location reports the modification time that was set on a copy. Buckets keep that time
// only in metadata.
func showsTimes(scheme place.Scheme) bool { return scheme.IsLocal() || scheme.ServesFiles() }

// LostTime reports whether a copy did not preserve its source's modification time, as on Apache's WebDAV, or on a share
// where only the mount's owner may set times. Only a later time counts, because an object's copy may get an earlier one
// from its metadata.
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
