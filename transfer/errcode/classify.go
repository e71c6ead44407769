package errcode

import "errors"

// MaxRestarts is the maximum number of times a file is reread because it changed or arrived corrupted. Restarts do not
// count against the retries.
const MaxRestarts = 3

// Retry reports whether to try again after the given number of consecutive failures, the last of which had the given
// class. retries is the number of attempts allowed after the first. Transfers, syncs, warm sets and commands all use
// this function.
func Retry(class Class, failures, retries int) bool {
	return class.temporary() && failures <= retries
}

func (c Class) temporary() bool { return c == Transient || c == Restart }

// IsMissing reports whether err is a "not found" error. This does not prove that the file is gone: some servers respond
// the same way when they deny access, and all files appear missing when a disk is unmounted.
func IsMissing(err error) bool {
	const notFound, gone = 404, 410
	e, ok := errors.AsType[*Error](err)
	if !ok || e == nil {
		return false
	}
	return e.Code == SourceMissing || e.Status == notFound || e.Status == gone
}

// IsUnmounted reports whether the disk of a source or a destination is not mounted.
func IsUnmounted(err error) bool { return Has(err, DestUnmounted) || Has(err, SourceUnmounted) }

// IsHeldBack reports whether c indicates a job that is only waiting for a user to start or resume it.
func (c Code) IsHeldBack() bool {
	return c == WorkPaused || c == WorkInterrupted || c == WorkNotStarted
}

// WorthRetrying reports whether a newly submitted request should be retried after an error. It returns false for an
// unknown host name, which counts as an outage for a running job but is most likely a typo in a new request.
func WorthRetrying(code Code, reason Reason) bool {
	return code.Class() == Transient && reason != UnknownHost
}
