package transfer

import (
	"slices"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// wantsSHA256 reports whether the digest must be computed before publishing.
func (s *State) wantsSHA256() bool { return s.Spec.WantSHA256 || s.Spec.HasChecksum() }

// Digests returns the names of the digest algorithms to compute: SHA-256 if it was requested, plus the algorithm of the
// declared checksum or, if none is declared, of the server's checksum.
func (s *State) Digests() []string {
	var names []string
	if s.wantsSHA256() {
		names = append(names, "sha256")
	}
	other := s.Spec.Declared.Algorithm
	if !s.Spec.HasChecksum() {
		other = s.Gen.ServerChecksum.Algorithm
	}
	if other != "" && other != content.CRC64 && !slices.Contains(names, other) {
		names = append(names, other)
	}
	return names
}

// hasAnyChecksum reports whether the result has a checksum that was declared, requested or sent by the server.
func (s *State) hasAnyChecksum() bool { return s.wantsSHA256() || s.Gen.ServerChecksum.Algorithm != "" }

// HashesOnTheFly reports whether digests must be computed during the download, using a single connection, because the
// destination cannot be read back before it is published.
func (s *State) HashesOnTheFly() bool { return !s.Traits.ReadBack && len(s.Digests()) > 0 }

// comparable reports whether the content should be checked against the digest that the server sent. A digest from a
// repository host such as Hugging Face is always checked. Others are checked only if that does not force the download
// to use fewer connections.
func (m *machine) comparable(sum content.Checksum) bool {
	single := !m.Gen.Resumable || m.Gen.Plan.Count() == 1 || m.wantsSHA256() || m.Traits.InOrder
	return m.Traits.ReadBack || single || sum.Algorithm == content.CRC64 || m.Server().Scheme().Hashes
}

// compare returns an error if a digest differs from the declared one or, if none is declared, from
// the server's.
func (s *State) compare(ev Digested) *errcode.Error {
	for _, want := range []content.Checksum{{Algorithm: "sha256", Digits: s.Spec.SHA256}, s.Spec.Declared} {
		if found := ev.in(want.Algorithm); want.Digits != "" && found != want {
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
	if s.HasCRC64 && (s.Spec.HasChecksum() || s.Gen.ServerChecksum.Algorithm != content.CRC64) {
		return content.CRC64Checksum(s.CRC64), true
	}
	return s.Gen.ServerChecksum, s.Gen.ServerChecksum.Algorithm == content.CRC64
}

// in returns the digest for the given algorithm.
func (ev Digested) in(algorithm string) content.Checksum {
	switch algorithm {
	case "":
		return content.Checksum{}
	case "sha256":
		return content.Checksum{Algorithm: algorithm, Digits: ev.SHA256}
	}
	return content.Checksum{Algorithm: algorithm, Digits: ev.Other}
}
