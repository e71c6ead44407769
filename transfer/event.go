package transfer

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Commands of a user. Each may be refused, see Apply.
type (
	// Start lets an idle transfer run.
	Start struct{}
	// Supply gives a stream its spooled content, and starts the transfer.
	Supply struct {
		Source string
		Pin    request.Pin
	}
	// Pause stops the transfer until Resume. Its bytes are kept. Unattended means that no user
	// requested the pause: a client that worked on the transfer has left.
	Pause struct{ Unattended bool }
	// Resume ends a pause by a user or after an error.
	Resume struct{}
	// Cancel ends the transfer permanently and removes its bytes. With IfStalled, it frees the destination for
	// a later transfer, and is refused unless the transfer is stalled.
	Cancel struct {
		By, ByUser, Reason string
		IfStalled          bool
	}
	// Retry runs a failed transfer again, keeping its bytes. It is a new order, unless KeepOrder says that no person
	// has asked for it.
	Retry struct{ KeepOrder bool }
	// Repeated reports that the transfer was requested again, by a user or by a sync that has just looked at the destination.
	Repeated struct{}
	// Acknowledge records that a user has seen the end of the transfer.
	Acknowledge struct{}
	// Purge deletes an ended transfer, and the partial data of a failed transfer. If EndedBefore is
	// set, Purge has no effect on a transfer that ended later.
	Purge struct {
		EndedBefore time.Time
		// Named means that a user has named the transfer, so that it is deleted even if its record is unreadable.
		Named bool
	}
	// Replace replaces the spec of a download that is not running, except for its id and
	// destination. For an upload, it replaces only the options that do not affect the content.
	// Nonce is the nonce that a new transfer with this spec would have.
	Replace struct {
		Spec  request.Spec
		Nonce string
	}
	// Update changes a transfer: nil fields do not change.
	Update struct {
		// Source is the new URL, with its fragment.
		Source *string
		// Headers replaces all headers. The fields that follow change individual headers: they
		// remove headers, replace headers of the same name, or append headers. Header names must be
		// canonical. Headers and SetHeaders must not both be set.
		Headers       *[]place.Header
		RemoveHeaders []string
		SetHeaders    []place.Header
		AppendHeaders []place.Header
		Network       *place.Network
		// ProxyVariables replaces the proxies for single schemes, and adds to NoProxy.
		ProxyVariables *place.Network

		Priority *request.Priority
		Cost     *request.CostPolicy
		// Setting RateLimit clears the schedule, and setting RateSchedule clears the limit. An
		// empty RateSchedule counts as not set.
		RateLimit    *int64
		RateSchedule string
		Start        *time.Time
		// WhileAttached and RetryFor are as in Spec.
		WhileAttached *bool
		RetryFor      *time.Duration
		// Group is the new transfer group, CompletionGroup the new completion group; "" for none.
		Group, CompletionGroup *string
	}
	// Renew has the ends of the transfer with the credentials of a repeated request; see [request.Spec.RenewedBy].
	Renew struct{ Source, Destination place.End }
)

// Reports.
type (
	// Recovered reports that the transfer was taken over from another incarnation (run of a node's
	// process), so any steps after the last write of the record are unknown. If Hold is set, the
	// transfer is paused until it is resumed. Died means that the previous incarnation ended
	// abnormally. If it was another node that has died, LostAt is when that node stopped responding.
	Recovered struct {
		Hold, Died bool
		LostAt     time.Time
	}
	// Granted reports that the transfer has a slot.
	Granted struct{}
	// Revoked withdraws the slot, for example when the node stops, and the transfer is queued
	// again. Unsent means that the last Send was not started. Withdrawn means that content in memory
	// was being published, and that this can no longer succeed. Leaving is set if the transfer goes to
	// another node.
	Revoked struct {
		Unsent, Withdrawn bool
		Leaving           EndReason
	}
	// Opened answers Open.
	Opened struct {
		Response  content.Response
		Validator content.Validator
		Metadata  content.Metadata
		// Size of the whole content in bytes, or content.UnknownSize.
		Size int64
		// ReportedSize is the size that a file server has reported, which may be wrong.
		ReportedSize int64
		// ServerSide: the response has no body, because the server is to copy the content.
		ServerSide bool
		// Spool is where a copy between two servers can spool the content, or "" if it cannot.
		Spool string
		// OpenOnce means that the server may deliver the file only once.
		OpenOnce bool
		// Offset is the first byte of the body; a response to a request for a range may start at
		// 0.
		Offset int64
		// Entire means that the body is the whole content, and is read from a server rather than
		// from a store.
		Entire bool
		// Ranges reports whether the server supports ranges.
		Ranges bool
		// Checksum is the digest of the whole content from the server.
		Checksum content.Checksum
		// PageErr is set if the body is a web page or an error message in place of the file.
		PageErr *errcode.Error
		// Warning is set if the user may not want the body, such as a web page.
		Warning *errcode.Error
	}
	// OpenFailed reports that Open failed. Final means that the host is dead; see [State.FailsWithHost].
	OpenFailed struct {
		Err   *errcode.Error
		Final bool
	}
	// SourceChecked answers CheckSource. Err is nil if the source has the same version.
	SourceChecked struct{ Err *errcode.Error }
	// BodyLost reports that the stored body of the request has changed, so that no more requests
	// can be made.
	BodyLost struct {
		Err *errcode.Error
		// Repinned has the current versions of an upload's sources if only their status changed, and the
		// server cannot have completed the upload. Otherwise it is nil.
		Repinned *request.Outgoing
	}
	// DestinationExists is the response to CheckDestination if the destination exists.
	DestinationExists struct{}
	// KeptExamined replaces any report that the destination exists, if [State.ExaminesKept] or [State.KeepsEqual]. It has the
	// size of that file in bytes, and its digests in the declared algorithms.
	KeptExamined struct {
		Size    int64
		Digests Digested
		// ETag is the version that has the digests.
		ETag string
	}
	// ResultFound reports that the destination has one of [State.ResultTokens].
	ResultFound struct {
		Size        int64
		ETag, Token string
		CRC64       uint64
		HasCRC64    bool
	}
	// Named ends [request.Spec.NameLater]. As is the transfer that the request would create under its final name.
	Named struct{ As *State }
	// DestinationFree is the response to CheckDestination if the destination does not exist.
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
	// Consumed reports that the reader of a download with a window no longer needs the bytes before Offset. Hashed is
	// the state of the digests at that offset.
	Consumed struct {
		Offset int64
		Hashed []byte
	}
	// Lingered reports that [State.FirstCheckpointDue] has become true.
	Lingered struct{}
	// Overran reports that a running download has exceeded its maximum size or time.
	Overran struct{ Err *errcode.Error }
	// Copied reports that the following bytes are copied from another transfer.
	Copied struct{}
	// Ended reports the end and the size of a stream of unknown length.
	Ended struct {
		Size, ReportedSize int64
		// Warning is set if the stream may be incomplete.
		Warning *errcode.Error
	}
	// FetchFailed reports that a connection failed. Active is the number of connections that are
	// still running.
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
		// Verified: the store has confirmed a checksum of the content that it has received.
		Verified bool
		// Warning is set if an earlier download left a partial file.
		Warning *errcode.Error
	}
	// CopyFailed reports that a server has not copied the content, or a part of it.
	CopyFailed struct{ StoreFailed }
	// StoreFailed reports an error of the store in Begin, ListParts, Digest, Complete or for a
	// part.
	StoreFailed struct {
		// UploadLost means that the upload no longer exists. PartLost means that some of its parts
		// no longer exist.
		UploadLost, PartLost bool
		// Exists: the destination was created meanwhile.
		Exists bool
		// MaxParts, if not 0, is the store's limit for the number of parts, which a part has exceeded.
		MaxParts int
		Err      *errcode.Error
	}
	// Yielded answers Complete, Send or PrepareMove, if a file was written after the order with the time Order.
	Yielded struct {
		SubmittedAt time.Time
		Err         *errcode.Error
	}
	// Woken reports that the time of WakeAt may have come.
	Woken struct{}
	// Announced answers Announce.
	Announced struct{}
	// MustWait pauses the transfer until a given time or, if the time is not known, until MayRun.
	// Reason is shown to users.
	MustWait struct {
		Pause  PauseReason
		Until  time.Time
		Reason string
	}
	// MayRun ends the pause of MustWait.
	MayRun struct{}
	// HostAway takes the place of Granted if other transfers have found the host away for [errcode.LaterPause].
	HostAway struct{ Err *errcode.Error }
	// Flowing reports that a running attempt keeps moving bytes, even if none is confirmed yet.
	Flowing struct{}
	// Resolved is the response to Resolve. Found means that the resolver returned a result. Nil
	// fields do not change, and Headers replaces all headers.
	Resolved struct {
		Found   bool
		Source  *string
		Headers *[]place.Header
	}
	// Probed answers Probe.
	Probed struct {
		Protocol outgoing.Protocol
		Reason   string
	}
	// SessionOpened answers OpenSession.
	SessionOpened struct{ Session outgoing.Session }
	// SourceSpooled answers SpoolSource with the version of the stored content.
	SourceSpooled struct {
		Pin          request.Pin
		ReportedSize int64
		// Warning is set if the content may be incomplete.
		Warning *errcode.Error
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
	PartSent struct{ Part outgoing.SessionPart }
	// Answered reports that the upload is complete. Response is the server's response, and Body
	// holds the first bytes of its body. BodySize is the full length of that body, or
	// content.UnknownSize. CRC64 is the CRC-64/NVME of the uploaded content.
	Answered struct {
		Response content.Response
		Body     []byte
		BodySize int64
		CRC64    uint64
		// Warning is set if the user may not have wanted the upload.
		Warning *errcode.Error
	}
	// SendFailed reports that a request of an upload failed.
	SendFailed struct {
		Err *errcode.Error
		// Unknown means that the request may have been executed. Lost means that the session no
		// longer exists. Sent means that content was sent.
		Unknown, Lost, Sent bool
		// Response is the response, if there was one, as in Answered.
		Response content.Response
		Body     []byte
		BodySize int64
	}
	// MovePrepared answers PrepareMove. Err is nil if the file can be copied.
	MovePrepared struct{ Err *errcode.Error }
	// CopyFound answers PrepareMove if the destination has the content of the source.
	CopyFound struct {
		// Validator is that of the source.
		Validator content.Validator
		Size      int64
		CRC64     uint64
		// NoCRC64: the files were compared by other checksums.
		NoCRC64 bool
		// ETag and Token are those of the destination.
		ETag, Token string
	}
	// RenamePlanned answers PrepareMove if the source, which it describes, can be renamed.
	RenamePlanned struct {
		Validator content.Validator
		Size      int64
	}
	// NotRenamed answers RemoveSource if the source has kept its name. Unless the place has refused the
	// rename, it was not attempted.
	NotRenamed struct{ Refused bool }
	// SourceRemoved answers RemoveSource. Err is nil if the source is gone. Outdated means that the
	// destination is no longer a copy of the source, because either has changed.
	SourceRemoved struct {
		Err      *errcode.Error
		Outdated bool
		// Warning is set if the source had attributes that its copy cannot have.
		Warning *errcode.Error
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
func (KeptExamined) event()      {}
func (ResultFound) event()       {}
func (DestinationFree) event()   {}
func (Named) event()             {}
func (Begun) event()             {}
func (PartsFound) event()        {}
func (PartStored) event()        {}
func (PartGrown) event()         {}
func (Overran) event()           {}
func (Consumed) event()          {}
func (Lingered) event()          {}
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
func (HostAway) event()          {}
func (Flowing) event()           {}
func (Renew) event()             {}
func (Repeated) event()          {}
func (Yielded) event()           {}
func (Resolved) event()          {}
func (Probed) event()            {}
func (SessionOpened) event()     {}
func (Supply) event()            {}
func (SourceSpooled) event()     {}
func (SessionFound) event()      {}
func (Confirmed) event()         {}
func (PartSent) event()          {}
func (Answered) event()          {}
func (SendFailed) event()        {}
func (MovePrepared) event()      {}
func (CopyFound) event()         {}
func (RenamePlanned) event()     {}
func (NotRenamed) event()        {}
func (SourceRemoved) event()     {}
func (Removed) event()           {}
func (RemoveFailed) event()      {}

// Context has the external inputs that accompany an event, because this package has no clock and no
// source of randomness.
type Context struct {
	Now time.Time
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Node is the name of the node that applies the event.
	Node string
	// OnWire is how many bytes this incarnation received since the last event.
	OnWire int64
}
