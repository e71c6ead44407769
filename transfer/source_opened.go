package transfer

import (
	"slices"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// SourceOpened reports whether the transfer may have opened its source. This matters for sources that can be read only
// once, such as files on a server that deletes them on read.
func (s *State) SourceOpened() bool {
	source := place.RedactLocation(s.Spec.Source.URL())
	opened := func(a Attempt) bool { return a.URL == source && s.Spec.Source.Scheme().MayHaveOpened(a.Err) }
	return s.HighWater > 0 || s.Done() > 0 || slices.ContainsFunc(s.History, opened)
}

// explainLoss adds context to an error that reports that piped input was lost, or that a file disappeared from a file
// server after an earlier attempt opened it. It returns other errors unchanged.
func (s *State) explainLoss(err *errcode.Error) *errcode.Error {
	hasOtherCause := s.Err != nil && s.Err.Code != errcode.InputLost
	if err.Code == errcode.InputLost && hasOtherCause {
		return errcode.Errorf(err.Code, "%s (previous attempt: %s)", err.Message, errcode.WithoutAdvice(s.Err.Message))
	}
	if err.Code != errcode.SourceMissing || !s.Spec.Source.Scheme().ReadsUnchecked() || !s.SourceOpened() {
		return err
	}
	explained := *err
	explained.Message = "file disappeared after it was opened; the server may delete files once they are read"
	if s.Err != nil && s.Err.Code != errcode.SourceMissing {
		explained.Message += " (previous attempt: " + s.Err.Message + ")"
	}
	return &explained
}
