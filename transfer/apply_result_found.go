package transfer

import (
	"strconv"
	"strings"

	"godwit/transfer/content"
)

// Tokens is a set of upload tokens that belong to one download.
type Tokens struct {
	current, nonce string
	// In addition to current, the set contains all tokens numbered higher than after.
	after int
}

// ResultTokens returns the tokens that identify a destination file as this download's verified result. Tokens from
// abandoned attempts are included only if no checksum is declared, because the user may have changed the checksum
// since.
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

// onResultFound completes a download whose result was published but not recorded as such.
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
