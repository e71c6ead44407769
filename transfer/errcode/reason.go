package errcode

// Reason distinguishes errors that have the same code but must be handled differently. Most errors have no reason. In
// logs and stored records, the reason is written in place of the operation; see [Error.Operation].
type Reason string

// Internal reasons. These values are persisted in records and must not change.
const (
	// AtSource indicates that an upload failed while reading its source.
	AtSource Reason = "read source"
	// PathTaken indicates that a store has a folder where a file should be, or vice versa.
	PathTaken Reason = "take path"
	// InTheWay indicates that a sync cannot write a file because a conflicting name exists at the destination.
	InTheWay Reason = "make room"
	// Misnamed indicates that a file's name is not valid on one side of a sync.
	Misnamed Reason = "name"
	// Lapsed indicates that a store rejects requests until the credentials are renewed.
	Lapsed Reason = "renew login"
	// MaybeLapsed is like Lapsed, but the credentials may be wrong rather than expired. The backend cannot tell the
	// difference after a restart, so the job's retry policy decides; see [RetryPolicy.Underway].
	MaybeLapsed Reason = "check login"
	// WrongClock indicates that a store rejects requests until this machine's clock is corrected.
	WrongClock Reason = "set clock"
	// NoRoute indicates that a host is unreachable although this machine has a network, for example because the router
	// lost its uplink.
	NoRoute Reason = "find route"
	// Unproved indicates an unexpected response whose sender was not authenticated by a certificate, such as a captive
	// portal.
	Unproved Reason = "pass portal"
	// HeldByGroup indicates that a transfer cannot be deleted because its completion group's task needs the record.
	HeldByGroup Reason = "keep member"
)

// Reasons exposed by the API. Clients depend on these values, so they must not change either.
const (
	// PasswordRefused indicates that an SFTP server requires a password or rejected the one given.
	PasswordRefused Reason = "password_refused"
	// AtJumpHost indicates that the error occurred at an SSH jump host, which is never sent the password.
	AtJumpHost Reason = "jump_host"
	// NoRetry indicates that a failed completion group cannot be retried.
	NoRetry Reason = "no_retry"
	// UnknownField indicates that a JSON request contains a field that this version does not support.
	UnknownField Reason = "unknown_field"
	// ContentChanged indicates that a completed transfer's result still has the same size but different content.
	ContentChanged Reason = "content_changed"
	// UnknownHost indicates that a bucket is unavailable because its endpoint's host name does not exist.
	UnknownHost Reason = "unknown_host"
	// OtherOptions, OtherSource and OtherVersion indicate that an unfinished transfer cannot serve a request, because it
	// has other options, reads another source, or copies another version of the source. [Error.Subject] is its ID.
	OtherOptions Reason = "other_options"
	OtherSource  Reason = "other_source"
	OtherVersion Reason = "other_version"
)

// Public reports whether the reason is exposed by the API.
func (r Reason) Public() bool {
	switch r {
	case PasswordRefused, AtJumpHost, NoRetry, UnknownField, ContentChanged, UnknownHost:
		return true
	}
	return r.ConcernsOtherTransfer()
}

// ConcernsOtherTransfer reports whether the reason is [OtherOptions], [OtherSource] or [OtherVersion].
func (r Reason) ConcernsOtherTransfer() bool {
	return r == OtherOptions || r == OtherSource || r == OtherVersion
}

// Reasons why a stored record could not be loaded. [Error.Noun] holds the record's type.
const (
	// RecordUnserved indicates that the state store fails to return a particular record, although it returns others.
	RecordUnserved Reason = "record unserved"
	// RecordUnreadable covers all other causes, such as corruption or a missing key.
	RecordUnreadable Reason = "record unreadable"
)

// AwaitsLogin reports whether e means that a job needs new credentials. e may be nil.
func (e *Error) AwaitsLogin() bool { return e != nil && e.Reason.ConcernsLogin() }

// ConcernsLogin reports whether the reason is [Lapsed], [MaybeLapsed] or [WrongClock].
func (r Reason) ConcernsLogin() bool { return r == Lapsed || r == MaybeLapsed || r == WrongClock }

// ConcernsRecord reports whether the reason is [RecordUnserved] or [RecordUnreadable].
func (r Reason) ConcernsRecord() bool { return r == RecordUnserved || r == RecordUnreadable }
