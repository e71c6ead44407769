package record

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	recordpb "godwit/protos/godwit/record/v1"
)

// maxRevoked is the maximum number of revoked tokens and bindings that are remembered in the state store.
const maxRevoked = 2000

// Fingerprint identifies a token or a binding, distinguishing it from later ones with the same name. Zero means none.
type Fingerprint = uint64

// TokenFingerprint returns the fingerprint of the token with the given SHA-256 hash.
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

// noteRevoked marks as revoked the tokens and bindings that are present in before but not in after.
func noteRevoked(before, after *recordpb.Teams) {
	kept := fingerprints(after)
	slices.Sort(kept)
	AddRevoked(after, slices.DeleteFunc(fingerprints(before), func(f Fingerprint) bool {
		_, found := slices.BinarySearch(kept, f)
		return found
	}))
}

// AddRevoked adds revocations to m, dropping the oldest ones if there are too many.
func AddRevoked(m *recordpb.Teams, revoked []Fingerprint) {
	for _, f := range revoked {
		if !slices.Contains(m.GetRevoked(), f) {
			m.Revoked = append(m.Revoked, f)
		}
	}
	m.Revoked = m.GetRevoked()[max(0, len(m.GetRevoked())-maxRevoked):]
}

// Revoke removes the tokens and bindings with the given fingerprints from m.
func Revoke(m *recordpb.Teams, revoked []Fingerprint) {
	m.Tokens = slices.DeleteFunc(m.Tokens, func(t *recordpb.Token) bool { return slices.Contains(revoked, TokenFingerprint(t.GetHash())) })
	m.Bindings = slices.DeleteFunc(m.Bindings, func(b *recordpb.Binding) bool { return slices.Contains(revoked, BindingFingerprint(b)) })
}
