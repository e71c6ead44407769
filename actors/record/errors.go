package record

import (
	"errors"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// NotFound returns the error for a transfer that does not exist.
func NotFound(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.NotFound,
		Op:      "find transfer",
		Subject: id,
		Message: "no transfer with ID " + namespace.Plain(id),
	}
}

// NotOwner returns the error for a transfer that another node owns.
func NotOwner(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.NotOwner,
		Op:      "run transfer",
		Subject: id,
		Message: "transfer is now owned by another node",
	}
}

// ErrNotHere indicates that the request was not executed, because the transfer is on another node or is migrating.
var ErrNotHere = errors.New("not available on this node")

// ErrOtherMounts indicates that the request was not executed, because a process with other mounts is running the job.
var ErrOtherMounts = errors.New("running in another mount namespace")

// ErrOutcomeUnknown indicates that the request may or may not have been executed.
var ErrOutcomeUnknown = errors.New("outcome unknown")

// NotHere returns the error for a transfer that is not currently on this node.
func NotHere(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.ShuttingDown,
		Op:      "reach transfer",
		Subject: id,
		Err:     ErrNotHere,
		Message: "transfer is moving to another node, or its node is starting or stopping; try again in a moment",
	}
}

// OwnedElsewhere returns the error for a record that another process owns. In a cluster, the router then retries at
// that owner; a standalone node cannot reach it.
func OwnedElsewhere(alone bool, id string) *errcode.Error {
	if alone {
		return NotOwner(id)
	}
	return NotHere(id)
}

// OutcomeUnknown returns the error for a request whose actor stopped before completing it.
func OutcomeUnknown(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.ShuttingDown,
		Op:      "reach transfer",
		Subject: id,
		Err:     ErrOutcomeUnknown,
		Message: "transfer was interrupted; check its current state to see whether the request took effect",
	}
}

// StaleETag returns the error for an update with an outdated ETag.
func StaleETag(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Stale,
		Op:      "change transfer",
		Subject: id,
		Field:   "etag",
		Message: "transfer was modified since this etag was read; get the transfer again",
	}
}

// IDConflict returns the error for a new transfer whose ID is in use.
func IDConflict(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.IDConflict,
		Op:      "create transfer",
		Subject: id,
		Field:   "id",
		Message: "a transfer with this ID already exists with different settings",
	}
}

// OtherSetting is like [IDConflict], but names the setting that differs.
func OtherSetting(id, setting string) *errcode.Error {
	e := IDConflict(id)
	e.Message += " (" + setting + ")"
	return e
}

// OtherDisk returns the error for repeating or resuming a transfer while a different disk is mounted.
func OtherDisk(id string) *errcode.Error {
	e := IDConflict(id)
	e.Field = request.OtherDiskField
	e.Message = "a transfer with this ID was created with a different disk mounted; mount that disk, or cancel the transfer and choose another ID"
	return e
}

// Quarantined returns the error for a record whose actor cannot run. See also [Unreadable].
func Quarantined(at Address, cause error) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Quarantined,
		Op:      "run " + at.Kind.Noun(),
		Subject: at.ID,
		Err:     cause,
		Message: at.Kind.Noun() + " was quarantined after an internal error: " + cause.Error(),
	}
}
