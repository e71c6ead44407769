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

// AddFailure counts the failure of a path.
func AddFailure(failures []Failure, path string, err *errcode.Error) []Failure {
	i := slices.IndexFunc(failures, func(f Failure) bool { return f.Err.Code == err.Code })
	if i < 0 {
		return append(failures, Failure{Err: err, Path: path, Count: 1})
	}
	failures[i].Count++
	return failures
}

// IsFull reports whether an error means that the destination has no space left.
func IsFull(err *errcode.Error) bool {
	return err.Code == errcode.StoreFull || err.Status == http.StatusInsufficientStorage
}

// AwaitingRoom returns the error for a file that has failed with err, if the destination is full and the deletions of
// the run may make room. Otherwise it returns nil. Such a file is blocked, so the run tries it again after the deletions.
//
// A full destination usually stops the run. After a large folder was renamed, no run would then get to delete the old
// copies. TestDeletionsMakeRoomOnAFullDestination in package syncactor shows this.
func (r *Rules) AwaitingRoom(err *errcode.Error) *errcode.Error {
	if !r.IgnoreErrors || !IsFull(err) {
		return nil
	}
	return InTheWay(errcode.StoreFull, err.Message)
}

// errNoRoom returns the error of a file that a run has not reached, because it has stopped at a full destination.
func errNoRoom() *errcode.Error {
	return errcode.Errorf(errcode.StoreFull, "the file was not copied, because the destination is full")
}

const willBeRetried = " will be retried: "

// RetryReason returns the reason of a run that waits because one of its places is full or unavailable.
// The argument what names the work that has failed.
func RetryReason(what string, err *errcode.Error) string { return what + willBeRetried + err.Text() }

// IsRetryReason reports whether the reason of a run comes from [RetryReason].
func IsRetryReason(reason string) bool { return strings.Contains(reason, willBeRetried) }

// MailboxLimit explains a run whose small files wait for each other, because each needs an SFTP session.
const MailboxLimit = "few files are copied at a time, because the SFTP server may deliver each file only once; " +
	"if it keeps its files, --sftp-mode files is faster"
