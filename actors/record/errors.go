package record

import (
	"errors"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// NotFound is the error for a transfer that does not exist.
func NotFound(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.NotFound,
		Op:      "find transfer",
		Subject: id,
		Message: "no transfer with ID " + namespace.Plain(id),
	}
}

// NotOwner is the error for a transfer that another node owns.
func NotOwner(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.NotOwner,
		Op:      "run transfer",
		Subject: id,
		Message: "transfer is now owned by another node",
	}
}

// ErrNotHere means that the request was not executed, because the transfer is on another node or
// moving.
var ErrNotHere = errors.New("not available on this node")

// ErrOutcomeUnknown means that the request may have been executed.
var ErrOutcomeUnknown = errors.New("outcome unknown")

// NotHere is the error for a transfer that this node does not have at the moment.
func NotHere(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.ShuttingDown,
		Op:      "reach transfer",
		Subject: id,
		Err:     ErrNotHere,
		Message: "transfer is moving to another node, or its node is starting or stopping; try again in a moment",
	}
}

// OwnedElsewhere is the error for a record of another owner. In a cluster the router finds that
// owner; a node without a cluster cannot reach it.
func OwnedElsewhere(alone bool, id string) *errcode.Error {
	if alone {
		return NotOwner(id)
	}
	return NotHere(id)
}

// OutcomeUnknown is the error for a request whose actor stopped before completing it.
func OutcomeUnknown(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.ShuttingDown,
		Op:      "reach transfer",
		Subject: id,
		Err:     ErrOutcomeUnknown,
		Message: "transfer was interrupted; check its current state to see whether the request took effect",
	}
}

// StaleETag is the error for a change with an old ETag.
func StaleETag(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Stale,
		Op:      "change transfer",
		Subject: id,
		Field:   "etag",
		Message: "transfer was modified since this etag was read; get the transfer again",
	}
}

// IDConflict is the error for a new transfer whose id is in use.
func IDConflict(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.IDConflict,
		Op:      "create transfer",
		Subject: id,
		Field:   "id",
		Message: "a transfer with this ID already exists with different settings",
	}
}

// OtherSetting is like [IDConflict], and names the setting that differs.
func OtherSetting(id, setting string) *errcode.Error {
	e := IDConflict(id)
	e.Message += " (" + setting + ")"
	return e
}

// OtherDisk is the error for a request to repeat or resume a transfer on another disk than its own.
func OtherDisk(id string) *errcode.Error {
	e := IDConflict(id)
	e.Field = request.OtherDiskField
	e.Message = "a transfer with this ID was created with a different disk mounted; mount that disk, or cancel the transfer and choose another ID"
	return e
}

// Quarantined is the error for a record whose actor cannot work. See also [Unreadable].
func Quarantined(at Address, cause error) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Quarantined,
		Op:      "run " + at.Kind.Noun(),
		Subject: at.ID,
		Err:     cause,
		Message: at.Kind.Noun() + " was quarantined after an internal error: " + cause.Error(),
	}
}
