package transfer

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/request"
)

// FindResult marks a new transfer as completed, because its result already exists at the
// destination although no record describes it. The arguments response and validator describe the
// source; they are empty if the source was not queried. No notifications are sent.
func (s *State) FindResult(there current.Destination, response content.Response, validator content.Validator) {
	s.Phase = PhaseCompleted
	s.Queued = time.Time{}
	s.Finished = s.Created
	s.Skipped = true
	s.Announced = true
	s.Response = response
	s.Gen = Generation{
		Validator: validator,
		Token:     there.Token,
		Stored:    there.ETag,
		Plan:      parts.Plan{Size: there.Size, PartSize: max(there.Size, 1)},
	}
}

// Remembered describes the result of a completed transfer. It returns nil if a download has
// kept an existing destination without asking the source.
func (s *State) Remembered() *current.Remembered {
	var r *current.Remembered
	switch {
	case s.Phase != PhaseCompleted:
		return nil
	case s.Spec.Direction == request.Upload:
		r = s.rememberedUpload()
	case s.Skipped && (s.Gen.Stored == "" || s.Gen.Validator.Empty()):
		return nil
	default:
		r = &current.Remembered{
			Source:   current.Source{Validator: s.Gen.Validator, URL: s.Response.ActualURL, Size: s.Done()},
			Stored:   s.Gen.Stored,
			Token:    s.Gen.Token,
			Finished: s.Finished,
			Adopted:  s.Skipped,
		}
	}
	if s.HasCRC64 {
		r.Checksums = append(r.Checksums, content.CRC64Checksum(s.CRC64))
	}
	r.Checksums = append(r.Checksums, s.Spec.Checksums()...)
	return r
}

// Doubtful reports whether a warning doubts the bytes of the result, which is then no proof for a repeated request.
func (s *State) Doubtful() bool {
	warning := s.Warning()
	return warning != nil && warning.Code.DoubtsContent()
}

// CheckResult fails with id.conflict unless the destination of a completed transfer still has its result, as far as the
// size shows. A destination that is hidden contradicts nothing.
func (s *State) CheckResult(there current.Destination) error {
	keptOtherFile := s.Skipped && s.Spec.IfExists == request.IfExistsSkip
	// A web server that only accepts uploads may describe a page of its own. See TestStreamToAWebServer in node/systemtest.
	anySize := there.Hidden || there.Size < 0 || keptOtherFile || s.Spec.Destination.Scheme().TakesHTTPOptions()
	if !there.Missing && (anySize || there.Size == s.Done()) {
		return nil
	}
	return &errcode.Error{
		Code:    errcode.IDConflict,
		Op:      "create transfer",
		Subject: s.Spec.ID,
		Field:   "id",
		Message: "transfer " + s.Spec.ID + " has completed, but its result is gone or has another size; use another id, or delete that transfer",
	}
}
