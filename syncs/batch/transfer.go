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

// This file interprets the state of the transfer of a large file.

// CheckResult returns why a transfer that has ended without failing does not count as a copy of the
// listed file, or nil.
func CheckResult(end *transfer.State, listed *content.Version) *errcode.Error {
	switch {
	case end.Phase == transfer.PhaseCanceled:
		return errcode.Errorf(errcode.State,
			"transfer %s was canceled; run the sync again to copy the file", end.Spec.ID)
	case mayBeWrongFile(end, listed):
		return end.Gen.Warning
	}
	return nil
}

// mayBeWrongFile reports whether a transfer warns that it may not have saved the listed file: its end is
// unconfirmed, or its record is of version 0.6.0, which has saved a web page.
func mayBeWrongFile(end *transfer.State, listed *content.Version) bool {
	switch warning := end.Gen.Warning; {
	case warning == nil:
		return false
	case warning.Code == errcode.WebPage:
		return listed.Size > plan.LargeFile && listed.Size != end.Done()
	default:
		return warning.Code == errcode.Protocol
	}
}

// CopiedVersion returns the version of the source that a transfer has copied. It returns the listed
// version unless the transfer proves a change, because some servers format versions differently in
// listings.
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

// Outage returns the error of a transfer that waits because its store is full or unavailable, or because
// there is no network; otherwise nil. Such a transfer would wait for a day or more, so a batch stops
// following it after the retries.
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

// MayBeInternal reports whether the error of a request for a transfer may be an outage of the state store
// or of a node. The errors with which a new transfer is refused for one of its places name a field or
// the source.
func MayBeInternal(err *errcode.Error) bool {
	switch err.Code {
	case errcode.StoreUnavailable, errcode.ShuttingDown, errcode.NotOwner, errcode.NodeUnreachable, errcode.Overloaded:
		return err.Field == "" && err.Reason != errcode.AtSource
	}
	return false
}

// WaitReason returns why a transfer makes no progress, or "" if it makes progress or only waits for
// a slot.
func WaitReason(s *transfer.State) string {
	switch {
	case Outage(s) != nil:
		return plan.RetryReason("a file", s.Err)
	case s.Phase != transfer.PhasePaused && s.Phase != transfer.PhaseQueued:
		return ""
	case s.WaitReason != "":
		return s.WaitReason
	case slices.Contains(s.Pauses, transfer.PauseApplication):
		return "a transfer is paused; resume it: godwit transfer resume " + s.Spec.ID
	case s.Err != nil:
		return s.Err.Error()
	}
	return ""
}
