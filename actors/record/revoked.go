package record

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	recordpb "godwit/protos/godwit/record/v1"
)

// maxRevoked is how many revocations the record of teams remembers.
const maxRevoked = 2000

// Fingerprint identifies a token or a binding, and no later one with the same name. Zero stands for none.
type Fingerprint = uint64

// TokenFingerprint returns the fingerprint of the token with a SHA-256 hash.
func TokenFingerprint(hash []byte) Fingerprint {
	sum := sha256.Sum256(hash)
	return binary.BigEndian.Uint64(sum[:])
}

// BindingFingerprint returns the fingerprint of a binding.
func BindingFingerprint(b *recordpb.Binding) Fingerprint {
	return TokenFingerprint(fmt.Appendln(nil, b.GetId(), b.GetCreated().AsTime().UnixNano()))
}

func fingerprints(m *recordpb.Teams) (all []Fingerprint) {
	for _, t := range m.GetTokens() {
		all = append(all, TokenFingerprint(t.GetHash()))
	}
	for _, b := range m.GetBindings() {
		all = append(all, BindingFingerprint(b))
	}
	return all
}

// noteRevoked remembers the tokens and bindings that a change has removed.
func noteRevoked(before, after *recordpb.Teams) {
	kept := fingerprints(after)
	slices.Sort(kept)
	AddRevoked(after, slices.DeleteFunc(fingerprints(before), func(f Fingerprint) bool {
		_, found := slices.BinarySearch(kept, f)
		return found
	}))
}

// AddRevoked adds to the revocations of m, which forgets its oldest ones if it has too many.
func AddRevoked(m *recordpb.Teams, revoked []Fingerprint) {
	for _, f := range revoked {
		if !slices.Contains(m.GetRevoked(), f) {
			m.Revoked = append(m.Revoked, f)
		}
	}
	m.Revoked = m.GetRevoked()[max(0, len(m.GetRevoked())-maxRevoked):]
}

// Revoke removes the tokens and bindings with some fingerprints from m.
func Revoke(m *recordpb.Teams, revoked []Fingerprint) {
	m.Tokens = slices.DeleteFunc(m.Tokens, func(t *recordpb.Token) bool { return slices.Contains(revoked, TokenFingerprint(t.GetHash())) })
	m.Bindings = slices.DeleteFunc(m.Bindings, func(b *recordpb.Binding) bool { return slices.Contains(revoked, BindingFingerprint(b)) })
}
