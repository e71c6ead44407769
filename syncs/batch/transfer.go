package batch

import (
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file interprets the state of a large file's transfer.

// CheckResult checks a transfer that ended without failing. It returns an error if the transfer was canceled or may
// have saved only a part of the file.
func CheckResult(end *transfer.State) *errcode.Error {
	switch {
	case end.Phase == transfer.PhaseCanceled:
		return errcode.Errorf(errcode.State,
			"transfer %s was canceled; run the sync again to copy the file", end.Spec.ID)
	case end.Gen.Warning != nil && end.Gen.Warning.Code == errcode.Protocol: // the content may be truncated
		return end.Gen.Warning
	}
	return nil
}

// CopiedVersion returns the source version that a transfer copied. It returns the listed version unless the transfer
// proves that the file changed, because some servers format versions differently in listings.
func CopiedVersion(listed content.Version, end *transfer.State) *content.Version {
	copied := end.Gen.Validator.Version(end.Done())
	if end.Spec.Direction == request.Upload {
		pin := end.Spec.Outgoing.SourcePin
		copied.ETag = content.BareTag(pin.ETag)
		copied.ModTime = pin.Modified.Truncate(time.Second)
	}
	listed.Seen = copied.Seen
	if listed.ETag == "" {
		copied.ETag = ""
	}
	evidence := copied
	if listed.ETag != "" && !end.Spec.Source.Scheme().HasBuckets() {
		evidence = content.Version{Size: copied.Size}
	}
	if listed.Compare(&evidence) == content.Unequal {
		return &copied
	}
	return &listed
}

// Outage returns the transfer's error if it is waiting because its store is full or unavailable, or because the network
// is down. Otherwise it returns nil. Such a transfer would wait for a day or more, so a batch stops watching it once
// the retries are exhausted.
func Outage(s *transfer.State) *errcode.Error {
	waits := s.Phase == transfer.PhaseQueued || s.Phase == transfer.PhaseCompleting ||
		slices.Contains(s.Pauses, transfer.PauseNoNetwork)
	if !waits || s.Outages == 0 || s.Err == nil {
		return nil
	}
	switch s.Err.Code {
	case errcode.StoreFull, errcode.StoreUnavailable, errcode.Offline:
		return s.Err
	}
	return nil
}

// MayBeInternal reports whether an error from a transfer request may be caused by a state store or node outage. It
// returns false for errors that reject a new transfer's source or destination, which are recognized by naming a field
// or the source.
func MayBeInternal(err *errcode.Error) bool {
	switch err.Code {
	case errcode.StoreUnavailable, errcode.ShuttingDown, errcode.NotOwner, errcode.NodeUnreachable, errcode.Overloaded:
		return err.Field == "" && err.Reason != errcode.AtSource
	}
	return false
}

// WaitReason returns the reason a transfer is making no progress, or "" if it is progressing or only waiting for a
// slot.
func WaitReason(s *transfer.State) string {
	switch {
	case Outage(s) != nil:
		return plan.RetryReason("a file", s.Err)
	case s.WaitReason != "":
		return s.WaitReason
	case s.Phase != transfer.PhasePaused && s.Phase != transfer.PhaseQueued:
		return ""
	case slices.Contains(s.Pauses, transfer.PauseApplication):
		return "a transfer is paused; resume it: godwit transfer resume " + s.Spec.ID
	case s.Err != nil:
		return s.Err.Error()
	}
	return ""
}
