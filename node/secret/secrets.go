package secret

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"

	"godwit/transfer/errcode"
)

// KeySize is the length of the secrets key in bytes (AES-256).
const KeySize = 32

// Sizes within a sealed secret, in bytes.
const (
	sealVersion = 1
	keyIDSize   = 8
	nonceSize   = 12
	tagSize     = 16
	sealHeader  = 1 + keyIDSize
)

// Sealer encrypts the secrets of records with AES-256-GCM. A sealed secret is
//
//	version (1 byte) | key id (8) | nonce (12) | ciphertext and tag
//
// and its additional data is the version, the key id and the name of its record, so that it opens
// under that name only. A key may seal 2^32 secrets with random nonces (NIST SP 800-38D, section
// 8.3). A Sealer is safe for concurrent use and prints as a placeholder.
type Sealer struct {
	aead cipher.AEAD
	id   [keyIDSize]byte
	// PageTokenKey authenticates page tokens. It is derived from the secrets key, so all nodes with
	// that key share it.
	PageTokenKey []byte
	// ResultKey is the key for hashes that are stored with results. It is also derived from the
	// secrets key.
	ResultKey []byte
}

// NewSealer returns a Sealer with a key of 32 bytes.
func NewSealer(key []byte) (*Sealer, error) {
	if len(key) != KeySize {
		return nil, fmt.Errorf("a secrets key has %d bytes, not %d", KeySize, len(key))
	}
	// The key itself is used only for derivation, so that each purpose has its own key.
	var failures []error
	derive := func(purpose string, size int) []byte {
		derived, err := hkdf.Key(sha256.New, key, nil, purpose, size)
		failures = append(failures, err)
		return derived
	}
	sealing := derive("godwit record secrets", KeySize)
	id := derive("godwit key id", keyIDSize)
	s := &Sealer{PageTokenKey: derive("godwit page tokens", KeySize), ResultKey: derive("godwit results", KeySize)}
	if err := errors.Join(failures...); err != nil {
		return nil, fmt.Errorf("derive keys: %w", err)
	}
	s.id = [keyIDSize]byte(id)
	block, err := aes.NewCipher(sealing)
	if err == nil {
		s.aead, err = cipher.NewGCMWithRandomNonce(block)
	}
	if err != nil {
		return nil, fmt.Errorf("make the cipher: %w", err)
	}
	return s, nil
}

// Seal encrypts plain for the record of that name.
func (s *Sealer) Seal(name string, plain []byte) ([]byte, error) {
	out := make([]byte, 0, sealHeader+nonceSize+len(plain)+tagSize)
	out = append(out, sealVersion)
	out = append(out, s.id[:]...)
	return s.aead.Seal(out, nil, plain, s.additionalData(out, name)), nil
}

// Open decrypts a secret that Seal encrypted for the same name. It fails with store.corrupt, whose
// message reports whether the key is different or the secret is damaged.
func (s *Sealer) Open(name string, sealed []byte) ([]byte, error) {
	if len(sealed) < sealHeader+nonceSize+tagSize {
		return nil, sealError(name, "it is too short")
	}
	if sealed[0] != sealVersion {
		return nil, sealError(name, "its format is unknown to this version")
	}
	header := sealed[:sealHeader]
	rest := sealed[sealHeader:]
	if !s.UsesKey(sealed) {
		return nil, sealError(name, fmt.Sprintf(
			"it was sealed with another key (id %x, ours is %x): start the node with the secrets key file it had before", header[1:], s.id))
	}
	plain, err := s.aead.Open(nil, nil, rest, s.additionalData(header, name))
	if err != nil {
		return nil, sealError(name, "it is damaged or belongs to another record")
	}
	return plain, nil
}

// UsesKey reports whether a secret was sealed with this key.
func (s *Sealer) UsesKey(secret []byte) bool {
	return len(secret) >= sealHeader && subtle.ConstantTimeCompare(secret[1:sealHeader], s.id[:]) == 1
}

// additionalData returns the additional data of the AEAD cipher.
func (s *Sealer) additionalData(header []byte, name string) []byte {
	return append(append([]byte(nil), header...), name...)
}

// String hides the key.
func (s *Sealer) String() string { return "[sealer]" }

// GoString hides the key from %#v.
func (s *Sealer) GoString() string { return "[sealer]" }

func sealError(name, message string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.StoreCorrupt,
		Op:      "open secret",
		Subject: name,
		Message: "the secret cannot be read: " + message,
	}
}
