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

// AwaitingSpace handles a full destination. With --ignore-errors, it converts a disk-full error into one that makes the
// file be retried after the deletions have freed space. Otherwise it returns nil. Without the retry, renaming a large
// source folder could fill the destination with new copies and stop the sync before it deletes the old ones. See
// syncactor's TestDeletionsMakeRoomOnAFullDestination.
func (r *Rules) AwaitingSpace(err *errcode.Error) *errcode.Error {
	if !r.IgnoreErrors || !IsFull(err) {
		return nil
	}
	return InTheWay(errcode.StoreFull, err.Message)
}

func errNoSpace() *errcode.Error {
	return errcode.Errorf(errcode.StoreFull, "file not copied: destination is full")
}

const willBeRetried = " will be retried: "

// RetryReason returns the status message for a sync that is waiting because the source or destination is full or
// unavailable. The what parameter names the operation that failed.
func RetryReason(what string, err *errcode.Error) string { return what + willBeRetried + err.Text() }

// IsRetryReason reports whether reason was returned by [RetryReason].
func IsRetryReason(reason string) bool { return strings.Contains(reason, willBeRetried) }

// MailboxLimit is the message shown when concurrency is reduced for an SFTP server that deletes files once they are read.
const MailboxLimit = "few files are copied at a time, because the SFTP server may deliver each file only once; " +
	"if it keeps its files, --sftp-mode files is faster"
