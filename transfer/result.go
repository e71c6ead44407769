package transfer

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/parts"
	"godwit/transfer/request"
)

// FindResult marks a new transfer as completed because the destination is already up to date, even though no earlier
// transfer is on record. response and validator describe the source, and are empty if it was not queried. No
// notifications are sent.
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

// ExpectResult makes a new download verify the file at its destination before it fetches anything; see
// [State.KeepsEqual] and [request.Spec.ComparesExisting].
func (s *State) ExpectResult(there current.Destination) { s.Gen.Stored = there.ETag }

// Remembered is like [State.Result], but returns nil unless the transfer completed and its result can be compared with
// the source. That is not possible for a download that kept an existing file without querying the source.
func (s *State) Remembered() *current.Remembered {
	compared := s.Gen.Stored != "" && !s.Gen.Validator.Empty()
	keptExisting := s.Spec.Direction != request.Upload && s.Skipped
	unasked := keptExisting && !compared
	if s.Phase != PhaseCompleted || unasked {
		return nil
	}
	return s.Result()
}

// Result describes the result of a completed transfer.
func (s *State) Result() *current.Remembered {
	var r *current.Remembered
	if s.Spec.Direction == request.Upload {
		r = s.rememberedUpload()
	} else {
		r = &current.Remembered{
			Source:   current.Source{Validator: s.Gen.Validator, URL: s.Response.ActualURL, Size: s.Done()},
			Stored:   s.Gen.Stored,
			Token:    s.Gen.Token,
			Created:  s.Created,
			Finished: s.Finished,
			Adopted:  s.Skipped,
		}
	}
	if s.HasCRC64 {
		r.Checksums = append(r.Checksums, content.CRC64Checksum(s.CRC64))
	}
	r.Checksums = append(r.Checksums, s.Spec.Checksums()...)
	computed := s.SHA256 != "" && s.Spec.SHA256 == ""
	if computed && !s.Skipped {
		r.Checksums = append(r.Checksums, content.Checksum{Algorithm: "sha256", Digits: s.SHA256})
	}
	return r
}

// HasContentWarning reports whether a warning indicates that the result's content may be wrong. A repeated request then
// cannot rely on the result.
func (s *State) HasContentWarning() bool {
	warning := s.Warning()
	return warning != nil && warning.Code.IsContentWarning()
}

// HasWrongContent reports whether a warning proves that the result's content is wrong.
func (s *State) HasWrongContent() bool {
	warning := s.Warning()
	return warning != nil && warning.Code.DisprovesContent()
}
