package transfer

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/remote"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// Event is an input of Apply. The set is closed.
type Event interface{ event() }

// Commands of a user. Each may be refused, see Apply.
type (
	// Start lets an idle transfer run.
	Start struct{}
	// Pause stops it until Resume. Its bytes are kept. Unattended: not because a user wants it to
	// stop, but because a client that worked on it has left.
	Pause struct{ Unattended bool }
	// Resume ends a pause by a user or after an error.
	Resume struct{}
	// Cancel ends it for good and removes its bytes.
	Cancel struct{ By, Reason string }
	// Retry makes a failed transfer run again with the bytes it has.
	Retry struct{}
	// Acknowledge records that a user knows of the end.
	Acknowledge struct{}
	// Purge deletes an ended transfer and the bytes that a failed one has kept. With a time it
	// does nothing if the transfer ended later.
	Purge struct{ EndedBefore time.Time }
	// Replace replaces the spec of a download that does not run, except id and destination, or the
	// options of an upload that leave its content alone. Nonce is that of a new transfer with this spec.
	Replace struct {
		Spec  request.Spec
		Nonce string
	}
	// Update changes a transfer: nil fields do not change.
	Update struct {
		// Source is the new URL, with its fragment.
		Source *string
		// Headers replaces all headers. Otherwise headers are removed, replaced by those with the
		// same name, or appended. Names are canonical. Headers and SetHeaders are not used
		// together.
		Headers       *[]remote.Header
		RemoveHeaders []string
		SetHeaders    []remote.Header
		AppendHeaders []remote.Header
		Network       *remote.Network

		Priority *request.Priority
		Cost     *request.CostPolicy
		// RateLimit and RateSchedule replace each other; "" leaves the schedule to RateLimit.
		RateLimit    *int64
		RateSchedule string
		Start        *time.Time
		// WhileAttached is as in Spec.
		WhileAttached *bool
		// Group is the new transfer group, CompletionGroup the new completion group; "" for none.
		Group, CompletionGroup *string
	}
)

// Reports.
type (
	// Recovered reports that another incarnation owned the transfer before: what it did after its
	// last record is unknown. With Hold, the transfer is paused until it is resumed. Died: that
	// incarnation ended abnormally.
	Recovered struct{ Hold, Died bool }
	// Granted reports that the transfer has a slot.
	Granted struct{}
	// Revoked takes the slot away, for example when the node stops: the transfer is queued again.
	// Unsent: the last Send was not started.
	Revoked struct{ Unsent bool }
	// Opened answers Open.
	Opened struct {
		Response  remote.Response
		Validator content.Validator
		// Size of the whole content in bytes, or content.UnknownSize.
		Size int64
		// ReportedSize is the size that a file server has reported, which may be wrong.
		ReportedSize int64
		// ServerSide: the response has no body, because the server is to copy the content.
		ServerSide bool
		// Spool is where a copy between two servers can spool the content, "" for nowhere.
		Spool string
		// Offset is the first byte of the body; a response to a request for a range may start at
		// 0.
		Offset int64
		// Entire: the body is the whole content, from the server itself.
		Entire bool
		// Ranges reports whether the server supports ranges.
		Ranges bool
		// Checksum is the digest of the whole content from the server.
		Checksum content.Checksum
		// Page says whether the body is an unexpected web page, and PageErr describes that.
		Page    webpage.Verdict
		PageErr *errcode.Error
	}
	// OpenFailed reports that Open failed.
	OpenFailed struct{ Err *errcode.Error }
	// SourceChecked answers CheckSource. Err is nil if the source has the same version.
	SourceChecked struct{ Err *errcode.Error }
	// BodyLost reports that the stored body of the request has changed, so that no more requests
	// can be made.
	BodyLost struct{ Err *errcode.Error }
	// DestinationExists answers CheckDestination if there is an object.
	DestinationExists struct{}
	// DestinationFree answers CheckDestination if there is none.
	DestinationFree struct{}
	// Begun answers Begin.
	Begun struct{ Upload UploadRef }
	// PartsFound answers ListParts with the intact parts.
	PartsFound struct{ Parts []parts.Part }
	// PartStored reports a stored part, with the state of the digests if they are computed while
	// bytes arrive.
	PartStored struct {
		Part        parts.Part
		Hashed      []byte
		HashedBytes int64
		// InOrder: one connection reads all missing parts, up to the end of the content.
		InOrder bool
	}
	// PartGrown reports the stored bytes of an incomplete part.
	PartGrown struct{ Part parts.Part }
	// Copied reports that the following bytes are copied from another transfer.
	Copied struct{}
	// Ended reports the end and the size of a stream of unknown length.
	Ended struct{ Size, ReportedSize int64 }
	// FetchFailed reports that a connection failed. Active is the number of others that still run.
	FetchFailed struct {
		Err    *errcode.Error
		Active int
	}
	// Digested answers Digest. Other is the digest in the other algorithm of State.Digests.
	Digested struct {
		SHA256, Other string
		// CRC64 is set for uploads.
		CRC64 uint64
	}
	// Published answers Complete, with the CRC-64/NVME of the whole content and the ETag of the
	// result.
	Published struct {
		CRC64 uint64
		ETag  string
		// NoCRC64: the server has copied the content, and reports no checksum.
		NoCRC64 bool
	}
	// CopyFailed reports that a server has not copied the content, or a part of it.
	CopyFailed struct{ StoreFailed }
	// StoreFailed reports an error of the store in Begin, ListParts, Digest, Complete or for a
	// part.
	StoreFailed struct {
		// UploadLost: the upload does not exist any more; PartLost: some of its parts do not.
		UploadLost, PartLost bool
		// Exists: the destination was created meanwhile.
		Exists bool
		Err    *errcode.Error
	}
	// Woken reports that the time of WakeAt may have come.
	Woken struct{}
	// Announced answers Announce.
	Announced struct{}
	// MustWait pauses the transfer until a time, or until MayRun if that is not known. Reason is
	// for users.
	MustWait struct {
		Pause  PauseReason
		Until  time.Time
		Reason string
	}
	// MayRun ends the pause of MustWait.
	MayRun struct{}
	// Resolved answers Resolve. Found: the resolver has an answer; nil fields do not change.
	// Headers replaces all headers.
	Resolved struct {
		Found   bool
		Source  *string
		Headers *[]remote.Header
	}
	// Probed answers Probe.
	Probed struct {
		Protocol remote.Protocol
		Reason   string
	}
	// SessionOpened answers OpenSession.
	SessionOpened struct{ Session remote.Session }
	// SourceSpooled answers SpoolSource with the version of the stored content.
	SourceSpooled struct {
		Pin          request.Pin
		ReportedSize int64
	}
	// SessionFound answers FindSession with the number of bytes that the server has.
	SessionFound struct {
		Offset  int64
		Expires time.Time
	}
	// Confirmed reports that the server has Offset bytes, with their CRC-64/NVME.
	Confirmed struct {
		Offset  int64
		CRC64   uint64
		Expires time.Time
		// Synced: the server has written the bytes to its disk.
		Synced bool
	}
	// PartSent reports that the server has another part.
	PartSent struct{ Part remote.SessionPart }
	// Answered reports that the upload is complete: the server's response, the first bytes of its
	// body and the body's full length (or content.UnknownSize), and the CRC-64/NVME of the
	// content.
	Answered struct {
		Response remote.Response
		Body     []byte
		BodySize int64
		CRC64    uint64
	}
	// SendFailed reports that a request of an upload failed.
	SendFailed struct {
		Err *errcode.Error
		// Unknown: the request may have been carried out. Lost: the session does not exist any
		// more. Sent: content was sent.
		Unknown, Lost, Sent bool
		// Response is the response, if there was one, as in Answered.
		Response remote.Response
		Body     []byte
		BodySize int64
	}
	// Removed answers Remove.
	Removed struct{ Upload UploadRef }
	// RemoveFailed answers Remove after an error.
	RemoveFailed struct {
		Upload UploadRef
		Err    *errcode.Error
	}
)

func (Start) event()             {}
func (Pause) event()             {}
func (Resume) event()            {}
func (Cancel) event()            {}
func (Retry) event()             {}
func (Acknowledge) event()       {}
func (Purge) event()             {}
func (Update) event()            {}
func (Replace) event()           {}
func (Recovered) event()         {}
func (Granted) event()           {}
func (Revoked) event()           {}
func (Opened) event()            {}
func (OpenFailed) event()        {}
func (SourceChecked) event()     {}
func (BodyLost) event()          {}
func (DestinationExists) event() {}
func (DestinationFree) event()   {}
func (Begun) event()             {}
func (PartsFound) event()        {}
func (PartStored) event()        {}
func (PartGrown) event()         {}
func (Copied) event()            {}
func (Ended) event()             {}
func (FetchFailed) event()       {}
func (Digested) event()          {}
func (Published) event()         {}
func (StoreFailed) event()       {}
func (Woken) event()             {}
func (Announced) event()         {}
func (MustWait) event()          {}
func (MayRun) event()            {}
func (Resolved) event()          {}
func (Probed) event()            {}
func (SessionOpened) event()     {}
func (SourceSpooled) event()     {}
func (SessionFound) event()      {}
func (Confirmed) event()         {}
func (PartSent) event()          {}
func (Answered) event()          {}
func (SendFailed) event()        {}
func (Removed) event()           {}
func (RemoveFailed) event()      {}

// Context is what an event brings along from the world: the core has no clock
// and no randomness of its own.
type Context struct {
	Now time.Time
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Node is where it happens.
	Node string
	// OnWire is how many bytes this incarnation received since the last event.
	OnWire int64
}
