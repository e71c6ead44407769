package batch

import (
	"slices"
	"strings"
	"time"

	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// This file interprets the state of the transfer of a large file.

// IsDoubtful reports whether a transfer warns that it may not have saved the listed file: its end is
// unconfirmed, or the server began to send a web page after the mirror had checked the file.
func IsDoubtful(end *transfer.State, listed *content.Version) bool {
	switch warning := end.Gen.Warning; {
	case warning == nil:
		return false
	case warning.Code == errcode.WebPage:
		return listed.Size > syncs.LargeFile && listed.Size != end.Done()
	default:
		return warning.Code == errcode.Protocol
	}
}

// CopiedVersion returns the version of the source that a transfer has copied. It returns the listed
// version unless the transfer proves a change, because some servers format versions differently in
// listings.
func CopiedVersion(listed content.Version, end *transfer.State) *content.Version {
	copied := content.Version{Size: end.Done(), ETag: end.Gen.Validator.ETag, Precision: time.Second}
	copied.ModTime, _ = time.Parse(time.RFC1123, end.Gen.Validator.LastModified) // zero if unknown
	if pin := end.Spec.Outgoing.SourcePin; end.Spec.Direction == request.Upload {
		copied.ETag, copied.ModTime = pin.ETag, pin.Modified.Truncate(time.Second)
	}
	listed.Seen, copied.Seen = end.Gen.Validator.Date, end.Gen.Validator.Date
	changed := listed.Size >= 0 && listed.Size != copied.Size
	switch {
	case listed.ETag == "":
		copied.ETag = ""
		timed := !listed.ModTime.IsZero() && !copied.ModTime.IsZero() && listed.Precision <= time.Second
		changed = changed || timed && listed.ModTime.Unix() != copied.ModTime.Unix()
	case copied.ETag != "" && end.Spec.Source.Scheme().HasBuckets():
		changed = changed || strings.Trim(listed.ETag, `"`) != strings.Trim(copied.ETag, `"`)
	}
	if changed {
		return &copied
	}
	return &listed
}

// WaitReason returns why a transfer makes no progress, or "" if it makes progress or only waits for
// a slot.
func WaitReason(s *transfer.State) string {
	switch {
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
