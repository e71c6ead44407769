package request

import (
	"crypto/sha256"
	"encoding/base32"
	"strconv"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// maxID is the maximum length of an ID in bytes.
const maxID = 128

// CheckID validates an ID, which must be 1 to 128 letters, digits, dots, hyphens or underscores and start with a letter
// or digit. It fails with id.invalid.
func CheckID(id string) *errcode.Error {
	if id == "" || len(id) > maxID || !chars.Only(id, "_.-") || !chars.Only(id[:1], "") {
		return errcode.Invalid(errcode.ID, "id",
			"ID must be 1 to %d letters, digits, dots, hyphens or underscores and start with a letter or digit", maxID)
	}
	return nil
}

// DeriveID returns the id for a transfer without one. The id is derived from the canonical source
// and destination, so that a repeated command finds its transfer. It reveals neither of them.
func DeriveID(source, destination string) string {
	sum := sha256.Sum256([]byte(place.Literal(source) + "\x00" + place.Literal(destination)))
	id := append(make([]byte, 0, 32), derivedPrefix...)
	return string(idEncoding.AppendEncode(id, sum[:derivedSize]))
}

// These constants define the form of derived ids. A command that repeats a transfer may append a
// hyphen and a number.
const (
	derivedPrefix = "t"
	derivedSize   = 16
	derivedDigits = "abcdefghijklmnopqrstuvwxyz234567"
)

var idEncoding = base32.NewEncoding(derivedDigits).WithPadding(base32.NoPadding)

// HasDerivedID reports whether the ID comes from [DeriveID], in which case a repeated request may use the next numbered
// ID in the series.
func (s *Spec) HasDerivedID() bool { return IsDerivedID(namespace.Plain(s.ID)) }

// IsDerivedID reports whether a plain id comes from [DeriveID], or belongs to the series of such an id.
func IsDerivedID(id string) bool {
	id, _, _ = strings.Cut(id, "-")
	digits, found := strings.CutPrefix(id, derivedPrefix)
	return found && len(digits) == idEncoding.EncodedLen(derivedSize) && strings.Trim(digits, derivedDigits) == ""
}

// Identity returns a string that is the same for repeated requests for a download. It consists of
// the id, if the user chose it, and the fields that determine the content. It contains secrets.
func (s *Spec) Identity() string {
	ns, id := namespace.Split(s.ID)
	if IsDerivedID(id) {
		id = ""
	}
	identity := []string{namespace.Prefix(ns) + id, s.Source.URL(), s.Method, string(s.Body), s.SHA256, s.Declared.String()}
	if account := s.LocatedSource().Account.Identity(); account != "" {
		identity = append(identity, account)
	}
	for _, h := range s.Server().Headers {
		if !place.IsCredential(h.Name) && h.Name != place.CommitHeader { // these may change between repeated requests
			identity = append(identity, h.Name, h.Value)
		}
	}
	quoted := append(make([]byte, 0, 256), '[')
	for _, field := range identity {
		quoted = append(strconv.AppendQuote(quoted, field), ' ')
	}
	quoted[len(quoted)-1] = ']'
	return string(quoted)
}
