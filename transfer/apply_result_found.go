package transfer

import (
	"strconv"
	"strings"

	"godwit/transfer/content"
)

// Tokens is a set of the tokens of one download.
type Tokens struct {
	current, nonce string
	// Besides current, the set has the tokens whose numbers follow after.
	after int
}

// ResultTokens returns the tokens that show a destination to be the verified result of this download. Those of
// abandoned attempts count only without a checksum, which a user may have changed since.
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
	return own && err == nil && (token == t.current || number > t.after)
}

// onResultFound completes a download whose record does not show that it was published.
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
