package errcode

import "errors"

// MaxRestarts is how often a file is read again because it has changed or has arrived damaged. This
// does not count against the retries.
const MaxRestarts = 3

// Retry reports whether to make another attempt after a number of failures in a row, the last of
// which had this class. The argument retries is how many attempts may follow the first. Transfers,
// syncs, warm sets and commands all decide with this function.
func Retry(class Class, failures, retries int) bool {
	return class.temporary() && failures <= retries
}

func (c Class) temporary() bool { return c == Transient || c == Restart }

// IsMissing reports whether a place has responded that it has no such file. That does not prove that
// the file is gone: servers respond in the same way for a file that they refuse, and all files are
// missing once a disk is unmounted.
func IsMissing(err error) bool {
	const notFound, gone = 404, 410
	e, ok := errors.AsType[*Error](err)
	return ok && e != nil && (e.Code == SourceMissing || e.Status == notFound || e.Status == gone)
}

// IsUnmounted reports whether the disk of a source or a destination is not mounted.
func IsUnmounted(err error) bool { return Has(err, DestUnmounted) || Has(err, SourceUnmounted) }

// IsHeldBack reports whether the code says that work waits only because a user has not let it run.
func (c Code) IsHeldBack() bool {
	return c == WorkPaused || c == WorkInterrupted || c == WorkNotStarted
}

// WorthRetrying reports whether a new request retries an error. An unknown host name counts as an outage for a running
// job, but in a new request it is most likely a typing mistake.
func WorthRetrying(code Code, reason Reason) bool {
	return code.Class() == Transient && reason != UnknownHost
}
