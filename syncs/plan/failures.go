package plan

import (
	"net/http"
	"slices"
	"strings"

	"godwit/transfer/errcode"
)

// Failure summarizes the failures with one error code. Err and Path describe the first of them.
type Failure struct {
	Err   *errcode.Error
	Path  string
	Count int64
}

// AddFailure adds a failed path to failures and returns the updated slice.
func AddFailure(failures []Failure, path string, err *errcode.Error) []Failure {
	i := slices.IndexFunc(failures, func(f Failure) bool { return f.Err.Code == err.Code })
	if i < 0 {
		return append(failures, Failure{Err: err, Path: path, Count: 1})
	}
	failures[i].Count++
	return failures
}

// IsFull reports whether err indicates that the destination is out of space.
func IsFull(err *errcode.Error) bool {
	return err.Code == errcode.StoreFull || err.Status == http.StatusInsufficientStorage
}

// AwaitingSpace converts a disk-full error into one that makes the sync retry the file after its deletions have freed space. It
// returns nil for other errors, or if deletions are not allowed after errors.
//
// A full destination normally stops the sync. Without this exception, renaming a large source folder could fill the destination,
// and the old copies would never be deleted. See syncactor's TestDeletionsMakeRoomOnAFullDestination.
func (r *Rules) AwaitingSpace(err *errcode.Error) *errcode.Error {
	if !r.IgnoreErrors || !IsFull(err) {
		return nil
	}
	return InTheWay(errcode.StoreFull, err.Message)
}

// errNoSpace returns the error for a file that was not processed because the destination is full.
func errNoSpace() *errcode.Error {
	return errcode.Errorf(errcode.StoreFull, "file not copied: destination is full")
}

const willBeRetried = " will be retried: "

// RetryReason returns the status message for a sync that is waiting because the source or destination is full or unavailable.
// what names the failed operation.
func RetryReason(what string, err *errcode.Error) string { return what + willBeRetried + err.Text() }

// IsRetryReason reports whether reason was returned by [RetryReason].
func IsRetryReason(reason string) bool { return strings.Contains(reason, willBeRetried) }

// MailboxLimit explains why copying is slow from an SFTP server that may delete files once they are read.
const MailboxLimit = "few files are copied at a time, because the SFTP server may deliver each file only once; " +
	"if it keeps its files, --sftp-mode files is faster"
