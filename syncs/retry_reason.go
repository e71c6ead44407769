package syncs

import (
	"strings"

	"godwit/transfer/errcode"
)

const willBeRetried = " will be retried: "

// RetryReason returns the reason of a run that waits because one of its places is full or unavailable.
// The argument what names the work that has failed.
func RetryReason(what string, err *errcode.Error) string { return what + willBeRetried + err.Text() }

// IsRetryReason reports whether the reason of a run comes from [RetryReason].
func IsRetryReason(reason string) bool { return strings.Contains(reason, willBeRetried) }

// MailboxLimit explains a run whose small files wait for each other, because each needs an SFTP session.
const MailboxLimit = "few files are copied at a time, because the SFTP server may deliver each file only once; " +
	"if it keeps its files, --sftp-mode files is faster"
