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
	// after a restart, so the job decides; see [Patience.Underway].
	MaybeLapsed Reason = "check login"
	// Unproved means that a response is not what its server would send, and that no certificate proves who has sent it.
	Unproved Reason = "pass portal"
	// HeldByGroup means that a cleanup skipped a transfer, because its completion group needs the record.
	HeldByGroup Reason = "keep member"
)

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
