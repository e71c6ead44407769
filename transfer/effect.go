package transfer

import (
	"time"

	"godwit/transfer/parts"
)

// Effect is an action that Apply returns for the caller to execute. Effects must be executed in order. Those after a
// Persist wait until the state is saved, and are dropped if another node saved it first.
type Effect interface{ effect() }

// Effects returned by Apply.
type (
	// Persist writes the record.
	Persist struct{}
	// Open requests the content, starting at Offset. If Offset is not 0, the request is conditional on the validator of
	// the partial data. If Whole is set, the request has no Range header and Offset is 0. The response is Opened or
	// OpenFailed, and the body stays open for the Fetch that follows.
	Open struct {
		URL    string
		Offset int64
		Whole  bool
	}
	// Claim waits until no download of another data folder writes to the destination. Token names the transfer's own
	// partial file, and NextToken one that it adopts. The response is Claimed or StoreFailed.
	Claim struct{ Token, NextToken string }
	// CheckSource checks whether the source still has the version of the stored bytes. The response is SourceChecked.
	CheckSource struct{}
	// CheckDestination checks whether the destination exists.
	CheckDestination struct{}
	// Begin creates an upload, that is, an unpublished object in the destination's store. The
	// response is Begun or StoreFailed.
	Begin struct {
		Token string
		Size  int64
		Retry bool
		Since time.Time
	}
	// ListParts lists an upload's stored parts. The response is PartsFound or StoreFailed.
	ListParts struct{ Upload UploadRef }
	// Fetch fetches all missing parts, starting with the body that Open left open. Each part is
	// reported by PartStored. If no upload was begun, the content is kept in memory until Complete.
	Fetch struct{}
	// Discard frees the disk space used by the first Size bytes of an unpublished object. It has no response.
	Discard struct {
		Upload UploadRef
		Size   int64
	}
	// Halt stops all running operations and closes the body. Stopped operations report no more events. Pending requests
	// and store calls are dropped too, except Remove.
	Halt struct{}
	// Digest computes the digests of a downloaded object or of the content to be uploaded. The response is Digested,
	// StoreFailed or, for an upload, SendFailed.
	Digest struct{ Upload UploadRef }
	// Complete publishes the object. If Check is set, the object's parts are verified first. The
	// response is Published or StoreFailed. For content that was kept in memory,
	// StoreFailed.UploadLost means that the content was lost before it was published.
	Complete struct {
		Upload  UploadRef
		Token   string
		Parts   []parts.Part
		Size    int64
		Replace bool
		Check   bool
	}
	// Remove deletes an unpublished object from a store, or an unfinished upload from a server. In the latter case,
	// Upload.Name is the protocol and Upload.ID is the URL. The response is Removed or RemoveFailed.
	Remove struct{ Upload UploadRef }
	// PrepareMove checks that a move's source and destination are different files, and compares an existing destination
	// with the source. The response is MovePrepared, SourceFresh, CopyFound or RenamePlanned.
	PrepareMove struct {
		// MustCopy is set if the source could not be renamed.
		MustCopy bool
	}
	// RemoveSource verifies the copy and removes the source version that was copied. The response is SourceRemoved.
	RemoveSource struct {
		// Check is set if an earlier attempt may have been interrupted.
		Check bool
		// Existed is set if the destination may have existed before the move. Found is set if the existing destination
		// was verified to be a copy.
		Existed, Found bool
		// Verified is set if the store confirmed the copy's checksum; see [Published].
		Verified bool
	}
	// SpoolSource stores the opened source's body at State.Spool. The response is SourceSpooled, OpenFailed, BodyLost
	// or StoreFailed.
	SpoolSource struct{}
	// Probe detects which upload protocol the server supports. The response is Probed or SendFailed.
	Probe struct{}
	// OpenSession creates a session for the upload. The response is SessionOpened, Answered or
	// SendFailed, or Probed if a different protocol must be used.
	OpenSession struct{}
	// FindSession queries the server for the bytes it has received. The response is the event SessionFound, Answered or
	// SendFailed.
	FindSession struct{}
	// Send sends the content starting at byte From, or the missing parts if the upload is sent in
	// parts. Progress is reported by Confirmed and PartSent. The final response is the event
	// Answered or SendFailed.
	Send struct{ From int64 }
	// Queue requests a concurrency slot for the transfer, to be granted no earlier than NotBefore.
	Queue struct{ NotBefore time.Time }
	// Release releases the slot.
	Release struct{}
	// Announce creates tasks for the notifications. The response is Announced.
	Announce struct{}
	// Resolve calls the resolver. The response is Resolved.
	Resolve struct{}
	// Delete deletes the record. It is the last effect of a transfer.
	Delete struct{}
	// After executes an effect again after a delay.
	After struct {
		Delay  time.Duration
		Effect Effect
	}
)

func (Persist) effect()          {}
func (Open) effect()             {}
func (CheckSource) effect()      {}
func (CheckDestination) effect() {}
func (Claim) effect()            {}
func (Begin) effect()            {}
func (ListParts) effect()        {}
func (Fetch) effect()            {}
func (Discard) effect()          {}
func (Halt) effect()             {}
func (Digest) effect()           {}
func (Complete) effect()         {}
func (Remove) effect()           {}
func (SpoolSource) effect()      {}
func (Probe) effect()            {}
func (OpenSession) effect()      {}
func (FindSession) effect()      {}
func (Send) effect()             {}
func (Queue) effect()            {}
func (Release) effect()          {}
func (Announce) effect()         {}
func (Resolve) effect()          {}
func (Delete) effect()           {}
func (After) effect()            {}
func (PrepareMove) effect()      {}
func (RemoveSource) effect()     {}
