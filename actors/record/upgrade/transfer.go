package upgrade

import (
	"cmp"

	"godwit/transfer"
	"godwit/transfer/request"
)

// Transfer fills in what the stored state of a transfer lacks.
func Transfer(s *transfer.State) {
	// Release 0.5.0 requires a free name by allowing to replace only the version "-".
	if s.Spec.ReplaceETag == "-" {
		s.Spec.ReplaceETag = ""
		s.Spec.IfExists = request.IfExistsFail
	}
	if s.Phase.Terminal() {
		return
	}
	s.Queued = cmp.Or(s.Queued, s.Updated)
	// Before 0.8.0, only the number of outages shows that a transfer has waited.
	if s.Outages > 0 && s.SubmittedAt.IsZero() {
		s.Delayed = true
	}
	// Before 0.4.0, the source's time is stored only as a validator.
	if s.Spec.RemoteTime {
		s.Gen.Metadata.ModTime = cmp.Or(s.Gen.Metadata.ModTime, s.Gen.Validator.Modified())
	}
}

// MatchUpload removes the differences between a repeated upload request and the stored one that are due only to the
// release that stored it. The results are for comparing, since an upload in progress must not change.
func MatchUpload(repeated, stored request.Outgoing) (request.Outgoing, request.Outgoing) {
	// Release 0.7.0 stores no default type for the files of a form.
	repeated.Form.Parts = repeated.Form.TypedParts()
	stored.Form.Parts = stored.Form.TypedParts()
	// The first releases store no name.
	stored.Name = cmp.Or(stored.Name, repeated.Name)
	return repeated, stored
}
