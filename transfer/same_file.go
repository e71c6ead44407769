package transfer

import (
	"bytes"
	"slices"

	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file decides whether the data of one request may serve another. Validators cannot decide that: many servers
// derive them from the size and time, which the parts of a split archive share.

// maxOverlap is the number of stored bytes that are compared with a new source.
const maxOverlap = 16 << 10

// CompareRequests reports whether a later download b requests the same file as a. Validators of their responses are
// comparable only if it does.
//
// The user of a pipe chose no destination, so nothing suggests that b continues a. Even another token may then select
// another file.
func CompareRequests(a, b *request.Spec) place.Match {
	if isPiped(b) && !sameURLAndHeaders(a, b) {
		return place.OtherFile
	}
	return compareSources(a, b)
}

// isPiped reports whether a download goes to standard output. Its reader gets the bytes before a checksum is verified.
func isPiped(spec *request.Spec) bool { return spec.WindowSize > 0 }

func sameURLAndHeaders(a, b *request.Spec) bool {
	return a.Source.Place == b.Source.Place && slices.Equal(a.Source.Headers, b.Source.Headers)
}

// compareSources is like [CompareRequests], for a request that is meant to continue the same download.
func compareSources(a, b *request.Spec) place.Match {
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
// over. match is the result of comparing the two.
func (m *machine) takeOverFrom(old *request.Spec, match place.Match) {
	spec := &m.Spec
	dropsChecksum := old.HasChecksum() && !spec.HasChecksum()
	lostChecksum := m.Gen.Mixed && dropsChecksum
	switch {
	case match == place.SameFile && !lostChecksum:
		if m.Traits.ReadBack && !sameURLAndHeaders(old, spec) { // a token or cookie may select the file after all
			m.sourcesReplaced()
		}
	case spec.HasChecksum() && SameRequest(old, spec) && !isPiped(spec):
		m.Gen.Mixed = m.hasPlan() // start over on a mismatch
	case match == place.SimilarFile && m.Traits.ReadBack && !lostChecksum:
		m.sourcesReplaced()
		m.Gen.Mixed = m.hasPlan()
	default:
		m.forgetSize()
		m.Response = content.Response{} // or checkPage would expect the old content type
		m.forgetDelivery()
		m.dropGeneration()
	}
}

// Overlap returns how many bytes before the first missing one must be requested again and compared with the stored
// ones. They never include the first byte, because a request for it is not conditional.
func (s *State) Overlap() int64 {
	if !s.comparesOverlap() {
		return 0
	}
	return min(max(s.wantOffset()-s.Gen.Discarded, 0)/2, maxOverlap)
}

// comparesOverlap reports whether the source was replaced, no checksum will show whether it has the same file, and the
// stored bytes can be read.
func (s *State) comparesOverlap() bool {
	return s.Gen.Source == sourceReplaced && !s.Spec.HasChecksum() && s.Traits.ReadBack
}

// DependsOnOverlap reports whether only the overlap can show that a new source has the stored file.
func (s *State) DependsOnOverlap() bool { return s.comparesOverlap() && s.Gen.Mixed }
