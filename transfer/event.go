package transfer

import (
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Events that represent user commands. Apply may reject any of them.
type (
	// Start starts an idle transfer.
	Start struct{}
	// Supply provides the temporary file that holds a streamed transfer's content, and starts the transfer.
	Supply struct {
		Source string
		Pin    request.Pin
	}
	// Pause stops the transfer until Resume, keeping its partial data. Unattended is set if the pause was not requested
	// by a user but caused by the exit of the client that ran the transfer.
	Pause struct{ Unattended bool }
	// Resume resumes a transfer that was paused by a user or after an error.
	Resume struct{}
	// Cancel stops the transfer permanently and removes its partial data. With IfStalled, it frees the destination for
	// a later transfer and is rejected unless the transfer is stalled.
	Cancel struct {
		By, ByUser, Reason string
		IfStalled          bool
	}
	// Retry reruns a failed transfer, keeping its partial data. It resets the submission time unless KeepOrder is set,
	// as it is for automatic retries.
	Retry struct{ KeepOrder bool }
	// Repeated reports that the transfer was requested again, by a user or by a sync that just checked the destination.
	Repeated struct{}
	// Acknowledge records that a user has seen the transfer's outcome.
	Acknowledge struct{}
	// Purge deletes a finished transfer, including the partial data of a failed one. If EndedBefore is set, Purge has
	// no effect on a transfer that finished later.
	Purge struct {
		EndedBefore time.Time
		// Named is set if a user specified the transfer explicitly. It is then deleted even if its record is
		// unreadable.
		Named bool
	}
	// Replace replaces the spec of a download that is not running, keeping only its ID and destination. For an upload,
	// it replaces only the options that do not affect the content. Nonce is the value of State.Nonce for the new spec.
	Replace struct {
		Spec  request.Spec
		Nonce string
	}
	// Update changes a transfer's settings. Nil fields are left unchanged.
	Update struct {
		// Source is the new URL, including any fragment.
		Source *string
		// NameLater makes the download take its file name from Source; see [request.Spec.NameLater].
		NameLater bool
		// Headers replaces all headers. The fields that follow change individual headers: they
		// remove headers, replace headers of the same name, or append headers. Header names must be
		// canonical. Headers and SetHeaders must not both be set.
		Headers       *[]place.Header
		RemoveHeaders []string
		SetHeaders    []place.Header
		AppendHeaders []place.Header
		Network       *place.Network
		// ProxyVariables replaces the per-scheme proxies and adds to NoProxy.
		ProxyVariables *place.Network

		Priority *request.Priority
		Cost     *request.CostPolicy
		// Setting RateLimit clears the schedule, and setting RateSchedule clears the limit. An
		// empty RateSchedule counts as not set.
		RateLimit    *int64
		RateSchedule string
		Start        *time.Time
		// WhileAttached and RetryFor replace the Spec fields with the same names.
		WhileAttached *bool
		RetryFor      *time.Duration
		// Group and CompletionGroup are the new transfer group and completion group. An empty string means no group.
		Group, CompletionGroup *string
	}
	// Renew supplies the source and destination with fresh credentials from a repeated request; see
	// [request.Spec.RenewedBy].
	Renew struct{ Source, Destination place.End }
)

// Events that represent notifications and responses to effects.
type (
	// Recovered reports that the transfer was taken over from another incarnation (one run of a node's process), so
	// anything after the last write of the record is unknown. If Hold is set, the transfer is paused until it is
	// resumed. Died is set if the previous incarnation exited abnormally. If it ran on another node, LostAt is when
	// that node stopped responding.
	Recovered struct {
		Hold, Died bool
		LostAt     time.Time
	}
	// Granted reports that the transfer was granted a slot.
	Granted struct{}
	// Revoked takes away the transfer's concurrency slot and requeues it, for example when the node stops. Unsent is
	// set if the last Send never started. Withdrawn is set if an attempt to publish in-memory content was aborted and
	// can no longer succeed. Leaving is set if the transfer is moving to another node.
	Revoked struct {
		Unsent, Withdrawn bool
		Leaving           EndReason
	}
	// Opened is the response to Open.
	Opened struct {
		Response  content.Response
		Validator content.Validator
		Metadata  content.Metadata
		// Size is the size of the whole content in bytes, or content.UnknownSize.
		Size int64
		// ReportedSize is the size reported by a file server, which may be wrong.
		ReportedSize int64
		// ServerSide is set if the response has no body because the content will be copied server-side.
		ServerSide bool
		// Spool is where a copy between two servers can spool the content, or "" if it cannot.
		Spool string
		// OpenOnce is set if the server may delete the file once it is read.
		OpenOnce bool
		// Offset is the position of the body's first byte. It may be 0 even for a range request.
		Offset int64
		// Entire is set if the body holds the whole content and comes from a server rather than a local disk or bucket.
		Entire bool
		// Ranges reports whether the server supports ranges.
		Ranges bool
		// Checksum is the server's digest of the whole content.
		Checksum content.Checksum
		// PageErr is set if the body is a web page or an error message instead of the file.
		PageErr *errcode.Error
		// Warning is set if the body may not be what the user wanted, such as a web page.
		Warning *errcode.Error
	}
	// OpenFailed reports that Open failed. Final is set if the host was declared dead; see [State.FailsWithHost].
	OpenFailed struct {
		Err   *errcode.Error
		Final bool
	}
	// SourceChecked is the response to CheckSource. Err is nil if the source's version is unchanged.
	SourceChecked struct{ Err *errcode.Error }
	// BodyLost reports that the file or object holding the request body has changed, so no more requests can be sent.
	BodyLost struct {
		Err *errcode.Error
		// Repinned holds the current versions of an upload's source files if the upload can restart with them, that is,
		// if only their ctime changed and the server cannot have completed the upload. Otherwise it is nil.
		Repinned *request.Outgoing
	}
	// DestinationExists is the response to CheckDestination if the destination exists.
	DestinationExists struct{}
	// KeptExamined reports the size in bytes and the digests of an existing destination file, so that they can be
	// checked against the declared values. If [State.ExaminesKept] or [State.KeepsEqual] is true, it is sent instead of
	// any other event that reports that the destination exists.
	KeptExamined struct {
		Size    int64
		Digests Digested
		// ETag identifies the version that was hashed.
		ETag string
	}
	// ResultFound reports that this download already wrote the destination file, as shown by a token in
	// [State.ResultTokens].
	ResultFound struct {
		Size        int64
		ETag, Token string
		CRC64       uint64
		HasCRC64    bool
	}
	// Named sets the final file name of a transfer that was created with [request.Spec.NameLater]. The As field is the
	// state that the same request would have produced if it had specified that name.
	Named struct{ As *State }
	// DestinationFree is the response to CheckDestination if the destination does not exist.
	DestinationFree struct{}
	// Claimed is the response to Claim. It is also the response to Begin if another download got there first.
	Claimed struct {
		// InsteadOf is the Begin that was not executed, or nil.
		InsteadOf *Begin
		// Adopted, if not zero, is the partial file of another download, renamed for this one. Content describes it.
		Adopted UploadRef
		Content content.Claim
		// Delivery is the file that an awaited download of the same request published, or nil.
		Delivery *Delivery
	}
	// Begun is the response to Begin.
	Begun struct{ Upload UploadRef }
	// PartsFound is the response to ListParts and lists the intact parts.
	PartsFound struct{ Parts []parts.Part }
	// PartStored reports a stored part, with the state of the digests if they are computed while
	// bytes arrive.
	PartStored struct {
		Part        parts.Part
		Hashed      []byte
		HashedBytes int64
		// InOrder is set if a single connection reads all missing parts through to the end of the content.
		InOrder bool
	}
	// PartGrown reports the stored bytes of an incomplete part.
	PartGrown struct{ Part parts.Part }
	// Consumed reports that the reader of a download with a sliding disk window no longer needs the bytes before
	// Offset. Hashed is the hash state at that offset.
	Consumed struct {
		Offset int64
		Hashed []byte
	}
	// Lingered reports that a download has run long enough to need its first checkpoint; see
	// [State.FirstCheckpointDue].
	Lingered struct{}
	// Overran reports that a running download has exceeded its maximum size or time.
	Overran struct{ Err *errcode.Error }
	// Copied reports that subsequent data comes from another transfer rather than from the source.
	Copied struct{}
	// Ended reports that a stream of unknown length finished, along with its size.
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
	// Digested is the response to Digest.
	Digested struct {
		// Sums holds a digest for each algorithm of State.Digests.
		Sums content.Checksums
		// CRC64 is the CRC-64/NVME of the content. It is set only for uploads.
		CRC64 uint64
	}
	// Published is the response to Complete. It holds the CRC-64/NVME of the whole content and the result's ETag.
	Published struct {
		CRC64 uint64
		ETag  string
		// NoCRC64 is set if the content was copied server-side and the server reported no checksum.
		NoCRC64 bool
		// Verified is set if the store confirmed a checksum of the content it received.
		Verified bool
	}
	// CopyFailed reports that a server-side copy of the content, or of one part, failed.
	CopyFailed struct{ StoreFailed }
	// StoreFailed reports a store error during Begin, ListParts, Digest or Complete, or while storing a part.
	StoreFailed struct {
		// UploadLost is set if the upload no longer exists, and PartLost if some of its parts no longer exist.
		UploadLost, PartLost bool
		// Exists is set if the destination was created in the meantime.
		Exists bool
		// MaxParts is the store's limit on the number of parts if that limit was exceeded, and 0 otherwise.
		MaxParts int
		Err      *errcode.Error
	}
	// Yielded is the response to Complete, Send or PrepareMove if a delayed transfer left a file untouched, because the
	// file was modified after the transfer was submitted at SubmittedAt.
	Yielded struct {
		SubmittedAt time.Time
		Err         *errcode.Error
	}
	// Woken reports that the time returned by WakeAt may have been reached.
	Woken struct{}
	// Announced is the response to Announce.
	Announced struct{}
	// MustWait pauses the transfer until the given time or, if the time is unknown, until a MayRun event. Reason is
	// shown to users.
	MustWait struct {
		Pause  PauseReason
		Until  time.Time
		Reason string
	}
	// MayRun lifts the pause started by MustWait.
	MayRun struct{}
	// HostAway is sent instead of Granted if other transfers have been unable to reach the same host for at least
	// [errcode.LaterPause].
	HostAway struct{ Err *errcode.Error }
	// Flowing reports that a running attempt is transferring data, even if none is confirmed yet.
	Flowing struct{}
	// Resolved is the response to Resolve. Found is set if the resolver returned a result. Nil fields are left
	// unchanged, and Headers replaces all headers.
	Resolved struct {
		Found   bool
		Source  *string
		Headers *[]place.Header
	}
	// Probed is the response to Probe.
	Probed struct {
		Protocol outgoing.Protocol
		Reason   string
	}
	// SessionOpened is the response to OpenSession.
	SessionOpened struct{ Session outgoing.Session }
	// SourceSpooled is the response to SpoolSource and holds the version of the spooled content.
	SourceSpooled struct {
		Pin          request.Pin
		ReportedSize int64
		// Warning is set if the content may be incomplete.
		Warning *errcode.Error
	}
	// SessionFound is the response to FindSession and holds the number of bytes that the server received.
	SessionFound struct {
		Offset  int64
		Expires time.Time
	}
	// Confirmed reports that the server has Offset bytes, with their CRC-64/NVME.
	Confirmed struct {
		Offset  int64
		CRC64   uint64
		Expires time.Time
		// Synced is set if the server flushed the bytes to disk.
		Synced bool
	}
	// PartSent reports that the server received a part.
	PartSent struct{ Part outgoing.SessionPart }
	// Answered reports that the upload is complete. Response is the server's response, and Body
	// holds the first bytes of its body. BodySize is the full length of that body, or
	// content.UnknownSize. CRC64 is the CRC-64/NVME of the uploaded content.
	Answered struct {
		Response content.Response
		Body     []byte
		BodySize int64
		CRC64    uint64
	}
	// SendFailed reports that an upload request failed.
	SendFailed struct {
		Err *errcode.Error
		// Unknown is set if the server may have executed the request despite the error. Lost is set if the upload
		// session no longer exists. Sent is set if any content was sent.
		Unknown, Lost, Sent bool
		// Response is the server's response, if any. Body and BodySize are as in Answered.
		Response content.Response
		Body     []byte
		BodySize int64
	}
	// MovePrepared is the response to PrepareMove. Err is nil if the file can be copied.
	MovePrepared struct{ Err *errcode.Error }
	// SourceFresh is the response to PrepareMove if the source may still be changing. Version identifies its current
	// version, which must stay the same for Wait.
	SourceFresh struct {
		Version string
		Wait    time.Duration
	}
	// CopyFound is the response to PrepareMove if the destination already has the source's content.
	CopyFound struct {
		// Validator is the source's validator.
		Validator content.Validator
		Size      int64
		CRC64     uint64
		// NoCRC64 is set if the files were compared using other checksums.
		NoCRC64 bool
		// ETag and Token describe the destination.
		ETag, Token string
	}
	// RenamePlanned is the response to PrepareMove if the source can be renamed. Its fields describe the source.
	RenamePlanned struct {
		Validator content.Validator
		Size      int64
	}
	// NotRenamed is the response to RemoveSource if the source was not renamed. Refused is set if the disk or server
	// rejected the rename; otherwise it was not attempted.
	NotRenamed struct{ Refused bool }
	// SourceRemoved is the response to RemoveSource. Err is nil if the source is gone. Outdated is set if the
	// destination is no longer a copy of the source because one of them changed.
	SourceRemoved struct {
		Err      *errcode.Error
		Outdated bool
		// Warning is set if the source had attributes that the copy could not preserve.
		Warning *errcode.Error
	}
	// Removed is the response to a successful Remove.
	Removed struct{ Upload UploadRef }
	// RemoveFailed is the response to a failed Remove.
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
func (Claimed) event()           {}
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
func (SourceFresh) event()       {}
func (CopyFound) event()         {}
func (RenamePlanned) event()     {}
func (NotRenamed) event()        {}
func (SourceRemoved) event()     {}
func (Removed) event()           {}
func (RemoveFailed) event()      {}

// Context holds the external inputs that accompany an event, because this package has no clock and no source of
// randomness.
type Context struct {
	Now time.Time
	// Gaps are the times during which this process did not run.
	Gaps clock.Gaps
	// Random is uniform in [0,1), for jitter.
	Random float64
	// Node is the name of the node that applies the event.
	Node string
	// OnWire is how many bytes this incarnation received since the last event.
	OnWire int64
	// Unsent is set if those bytes were read from a local file, and the attempt has not reached the destination.
	Unsent bool
}
