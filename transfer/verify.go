package transfer

import (
	"slices"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// wantsSHA256 reports whether the digest must be computed before publishing.
func (s *State) wantsSHA256() bool { return s.Spec.WantSHA256 || s.Spec.HasChecksum() }

// Digests returns the names of the digest algorithms to compute: SHA-256 if it was requested, plus the algorithms of the
// declared checksums or, if none is declared, of the server's checksum.
func (s *State) Digests() []string {
	var names []string
	if s.wantsSHA256() {
		names = append(names, "sha256")
	}
	others := s.Spec.Declared
	if !s.Spec.HasChecksum() {
		others = content.Checksums{s.Gen.ServerChecksum}
	}
	for _, sum := range others {
		if name := sum.Algorithm; name != "" && name != content.CRC64 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// hasAnyChecksum reports whether the result has a checksum that was declared, requested or sent by the server.
func (s *State) hasAnyChecksum() bool { return s.wantsSHA256() || s.Gen.ServerChecksum.Algorithm != "" }

// HashesOnTheFly reports whether digests must be computed during the download, because the destination cannot be read
// back before it is published.
func (s *State) HashesOnTheFly() bool { return !s.Traits.ReadBack && len(s.Digests()) > 0 }

// HashesInParallel reports whether such a download may send a request for each part in order to use several connections.
// It may if only a web server's checksum needs the digest, which must not slow it down. The Hub limits requests.
func (s *State) HashesInParallel() bool {
	source := s.SourceScheme()
	return !s.wantsSHA256() && source.OverHTTP() && !source.Hashes
}

// comparable reports whether the content should be checked against the digest that the server sent. Between buckets, it
// is checked only if that does not limit the copy to one connection.
func (m *machine) comparable(sum content.Checksum) bool {
	single := !m.Gen.Resumable || m.Gen.Plan.Count() == 1 || m.wantsSHA256() || m.Traits.InOrder
	return m.Traits.ReadBack || single || alwaysVerified(sum, m.Server())
}

// alwaysVerified reports whether a source's digest is verified even if that takes a single connection or a second read.
// A CRC-64 takes neither, since it is computed anyway.
func alwaysVerified(sum content.Checksum, source place.Place) bool {
	return sum.Algorithm == content.CRC64 || !source.Scheme().HasBuckets()
}

// compare returns an error if a digest differs from the declared one or, if none is declared, from
// the server's.
func (s *State) compare(ev Digested) *errcode.Error {
	for _, want := range s.Spec.Checksums() {
		if found := ev.in(want.Algorithm); found != want {
			return errcode.Errorf(errcode.Mismatch, "%s mismatch: expected %s, got %s, so %s", found.Algorithm, want.Digits, found.Digits, s.outcome())
		}
	}
	if s.Gen.ServerChecksum.Algorithm == content.CRC64 {
		return nil // see CompareCRC64
	}
	return s.compareServer(ev.in(s.Gen.ServerChecksum.Algorithm))
}

// CompareCRC64 compares the content's CRC-64/NVME with the server's, if the server sent one and no checksum is
// declared.
func (s *State) CompareCRC64(sum uint64) *errcode.Error {
	if s.Gen.ServerChecksum.Algorithm != content.CRC64 {
		return nil
	}
	return s.compareServer(content.CRC64Checksum(sum))
}

func (s *State) compareServer(found content.Checksum) *errcode.Error {
	want := s.Gen.ServerChecksum
	if s.Spec.HasChecksum() || found == want {
		return nil
	}
	return errcode.Errorf(errcode.Mismatch, "%s mismatch: server reported %s, got %s, so %s; "+
		"retry, or pass the right checksum to override the server's",
		found.Algorithm, want.Digits, found.Digits, s.outcome())
}

// outcome returns text for a checksum error that tells the user what happened to the data.
func (s *State) outcome() string {
	switch {
	case s.Spec.Direction == request.Upload:
		return "nothing was sent"
	case s.Spec.WindowSize > 0: // the reader gets the bytes before they are verified
		return "the output must not be used"
	}
	return "nothing was written to the destination"
}

// ExpectedCRC64 returns the expected CRC-64/NVME of the data sent in a server-to-server copy, if known. It was either
// computed while verifying the declared digest or reported by the source server.
func (s *State) ExpectedCRC64() (sum content.Checksum, known bool) {
	prefersServer := !s.Spec.HasChecksum() && s.Gen.ServerChecksum.Algorithm == content.CRC64
	if s.HasCRC64 && !prefersServer {
		return content.CRC64Checksum(s.CRC64), true
	}
	return s.Gen.ServerChecksum, s.Gen.ServerChecksum.Algorithm == content.CRC64
}

// in returns the digest for the given algorithm.
func (ev Digested) in(algorithm string) content.Checksum {
	return content.Checksum{Algorithm: algorithm, Digits: ev.Sums.Digits(algorithm)}
}
