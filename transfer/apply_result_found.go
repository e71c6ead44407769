package transfer

import (
	"strconv"
	"strings"

	"godwit/transfer/content"
)

// Tokens is a set of upload tokens that belong to one download.
type Tokens struct {
	current, nonce string
	// after is a sequence number. The set contains current and every token of this download that has a higher number.
	after int
}

// ResultTokens returns the tokens that mark a destination file as the verified result of this download. If a checksum
// is declared, tokens from abandoned attempts are excluded, because those attempts may have verified a different
// checksum.
func (s *State) ResultTokens() Tokens {
	tokens := Tokens{current: s.Gen.Token, nonce: s.Nonce}
	if s.Spec.HasChecksum() {
		tokens.after = s.Begins
	}
	return tokens
}

// Contain reports whether a token is in the set.
func (t Tokens) Contain(token string) bool {
	suffix, own := strings.CutPrefix(token, t.nonce+".")
	number, err := strconv.Atoi(suffix)
	numbered := own && err == nil
	recent := token == t.current || number > t.after
	return numbered && recent
}

// onResultFound completes a download whose result was already published by an attempt that did not record its success.
func (m *machine) onResultFound(ev ResultFound) {
	if !m.active() {
		return
	}
	var source content.Validator // known only for the upload in the record
	if ev.Token == m.Gen.Token && m.Gen.Upload != (UploadRef{}) {
		source = m.Gen.Validator
	}
	if !m.takeAsResult(source, ev.Size) {
		return
	}
	m.Gen.Stored = ev.ETag
	m.Gen.Token = ev.Token
	m.CRC64 = ev.CRC64
	m.HasCRC64 = ev.HasCRC64
	m.end(PhaseCompleted, nil)
}
