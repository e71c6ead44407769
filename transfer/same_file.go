package transfer

import (
	"bytes"

	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file decides whether the data of one request may serve another. Validators cannot decide that: many servers
// derive them from the size and time, which the parts of a split archive share.

// maxOverlap is the number of stored bytes that are compared with a new source.
const maxOverlap = 16 << 10

// CompareRequests reports whether two downloads request the same file. Validators of their responses are comparable
// only if they do.
func CompareRequests(a, b *request.Spec) place.Match {
	if !SameRequest(a, b) || place.OtherUser(a.Source.UserKey(), b.Source.UserKey()) {
		return place.OtherFile
	}
	match := place.OtherFile
	for _, x := range append([]place.Place{a.Source.Place}, a.Mirrors...) {
		for _, y := range append([]place.Place{b.Source.Place}, b.Mirrors...) {
			match = max(match, place.CompareURLs(x, y))
		}
	}
	return min(match, place.CompareHeaders(a.Source.Headers, b.Source.Headers))
}

// SameRequest reports whether two specs have the same method, body and source account. On a file server the user must
// match too, because size and time cannot distinguish two users' files.
func SameRequest(a, b *request.Spec) bool {
	if b.Source.Scheme().ServesFiles() && place.OtherUser(a.Source.UserKey(), b.Source.UserKey()) {
		return false
	}
	sameBody := bytes.Equal(a.Body, b.Body) && a.BodySource == b.BodySource && a.BodyPin == b.BodyPin
	return a.Source.Account.Identity() == b.Source.Account.Identity() && a.Method == b.Method && sameBody
}

// takeOverFrom keeps the data that was stored for the spec old if the current spec may use it, and otherwise starts
// over.
func (m *machine) takeOverFrom(old *request.Spec) {
	spec := &m.Spec
	match := CompareRequests(old, spec)
	isPiped := spec.WindowSize > 0 // its reader gets the bytes before they are checked
	lostChecksum := m.Gen.Mixed && old.HasChecksum() && !spec.HasChecksum()
	switch {
	case match == place.SameFile && !lostChecksum:
	case spec.HasChecksum() && SameRequest(old, spec) && !isPiped:
		m.Gen.Mixed = m.Gen.Ledger.Bytes() > 0 // start over on a mismatch
	case match == place.SimilarFile && m.overlap() > 0 && !lostChecksum && !isPiped:
		m.sourcesReplaced()
	default:
		m.forgetSize()
		m.Response = content.Response{} // or checkPage would expect the old content type
		m.forgetDelivery()
		m.dropGeneration()
	}
}

// Overlap returns how many bytes before the first missing one must be requested again and compared with the stored
// ones, because the source was replaced and no checksum will show whether it has the same file.
func (s *State) Overlap() int64 {
	if s.Gen.Source != sourceReplaced || s.Spec.HasChecksum() {
		return 0
	}
	return s.overlap()
}

// overlap returns the number of stored bytes that can be compared with a source. They never include the first byte,
// because a request for it is not conditional.
func (s *State) overlap() int64 {
	if !s.Traits.ReadBack || s.Gen.Discarded > 0 {
		return 0
	}
	return min(s.wantOffset()/2, maxOverlap)
}
