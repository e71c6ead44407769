package errcode

// Reason tells apart errors of one code that godwit itself handles differently. Most errors have none. A reason
// takes the place of the operation in logs and records; see [Error.Operation].
type Reason string

// The reasons. Records have these values, so they never change.
const (
	// AtSource is the reason of an error that an upload has met at its source.
	AtSource Reason = "read source"
	// PathTaken means that a store has a folder where a file should be, or the reverse.
	PathTaken Reason = "take path"
	// InTheWay means that a sync cannot write a file while another name exists at the destination.
	InTheWay Reason = "make room"
	// Misnamed means that one place of a sync cannot have the name of a file.
	Misnamed Reason = "name"
	// Lapsed means that a store refuses requests until the credentials are renewed, or the clock is corrected.
	Lapsed Reason = "renew login"
	// MaybeLapsed is like Lapsed, but the credentials may also have been wrong from the start. The backend cannot tell
	// after a restart, so the job decides; see [RetryPolicy.Underway].
	MaybeLapsed Reason = "check login"
	// NoRoute means that a host is unreachable although this machine has a network. Its router may have lost the uplink.
	NoRoute Reason = "find route"
	// Unproved means that a response is not what its server would send, and that no certificate proves who has sent it.
	Unproved Reason = "pass portal"
	// HeldByGroup means that a transfer cannot be deleted, because the task of its completion group needs the record.
	HeldByGroup Reason = "keep member"
)

// The reasons that the API shows. Clients decide by them, so they never change either.
const (
	// PasswordRefused means that an SFTP server needs a password, or rejected the one it got.
	PasswordRefused Reason = "password_refused"
	// AtJumpHost means that the error occurred at an SSH jump host, which never gets the password.
	AtJumpHost Reason = "jump_host"
	// NoRetry means that a failed completion group cannot be retried.
	NoRetry Reason = "no_retry"
	// UnknownField means that a JSON request has a field that this version lacks.
	UnknownField Reason = "unknown_field"
	// ContentChanged means that the result of a completed transfer has its size, but other content.
	ContentChanged Reason = "content_changed"
	// UnknownHost means that a bucket is unavailable because the host name of its endpoint does not exist.
	UnknownHost Reason = "unknown_host"
)

// Public reports whether the API shows the reason.
func (r Reason) Public() bool {
	switch r {
	case PasswordRefused, AtJumpHost, NoRetry, UnknownField, ContentChanged, UnknownHost:
		return true
	}
	return false
}

// The reasons for which a record was set aside. [Error.Noun] says what the record describes.
const (
	// RecordUnserved means that the state store serves other records, but not this one.
	RecordUnserved Reason = "record unserved"
	// RecordUnreadable covers all other causes, such as damage or a missing key.
	RecordUnreadable Reason = "record unreadable"
)

// ConcernsLogin reports whether the reason is [Lapsed] or [MaybeLapsed].
func (r Reason) ConcernsLogin() bool { return r == Lapsed || r == MaybeLapsed }

// ConcernsRecord reports whether a record was set aside for this reason.
func (r Reason) ConcernsRecord() bool { return r == RecordUnserved || r == RecordUnreadable }
