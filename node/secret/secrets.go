package secret

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// KeySize is the length of a secrets key in bytes (AES-256).
const KeySize = 32

// The format version of an encrypted secret, and the sizes of its fields in bytes.
const (
	sealVersion = 1
	keyIDSize   = 8
	nonceSize   = 12
	tagSize     = 16
	sealHeader  = 1 + keyIDSize
)

// Sealer encrypts the secrets in records with AES-256-GCM. It encrypts with its first key, and decrypts with any of its
// keys. A sealed secret has the layout
//
//	version (1 byte) | key id (8) | nonce (12) | ciphertext and tag
//
// The additional data is the version, the key id and the record's name, so a secret can be decrypted only under that
// name. A key may encrypt 2^32 secrets with random nonces (NIST SP 800-38D, section 8.3). A Sealer is safe for
// concurrent use and prints as a placeholder.
type Sealer struct {
	// changing serializes updates to ring.
	changing sync.Mutex
	ring     atomic.Pointer[keyring]
}

// keyring is a set of keys. It is immutable once a Sealer uses it.
type keyring struct {
	keys []*key
	// removed lists the keys that this process used earlier. Actors may still hold secrets encrypted with them, so they
	// are kept only to re-encrypt those.
	removed []*key
	// history holds the keys derived from secrets keys that have been rotated out. They are needed to recognize older
	// results and webhook secrets.
	history []Derived
	// results caches [Sealer.ResultKeys], which each new transfer needs.
	results [][]byte
}

type key struct {
	id   [keyIDSize]byte
	aead cipher.AEAD
	// gossip is not part of Derived, which is kept in the state store after the key is removed.
	gossip []byte
	Derived
}

// Derived holds the keys that are derived from a secrets key for purposes other than encryption.
type Derived struct {
	// Results is the key for the hashes that are stored with transfer results.
	Results []byte
	// API is the key for signing page tokens and links and for generating webhook secrets.
	API []byte
}

// NewSealer returns a Sealer with one or more keys of 32 bytes.
func NewSealer(keys ...[]byte) (*Sealer, error) {
	if len(keys) == 0 {
		return nil, errors.New("no secrets key found")
	}
	ring := &keyring{}
	for _, material := range keys {
		k, err := newKey(material)
		if err != nil {
			return nil, err
		}
		ring.keys = union(ring.keys, []*key{k})
	}
	s := &Sealer{}
	s.set(ring)
	return s, nil
}

func newKey(material []byte) (*key, error) {
	if len(material) != KeySize {
		return nil, fmt.Errorf("secrets key must be %d bytes, got %d", KeySize, len(material))
	}
	// The key itself is used only for derivation, so that each purpose has its own key.
	var failures []error
	derive := func(purpose string, size int) []byte {
		derived, err := hkdf.Key(sha256.New, material, nil, purpose, size)
		failures = append(failures, err)
		return derived
	}
	k := &key{}
	k.API = derive("godwit page tokens", KeySize)
	k.Results = derive("godwit results", KeySize)
	k.gossip = derive("godwit gossip", KeySize)
	copy(k.id[:], derive("godwit key id", keyIDSize))
	sealing := derive("godwit record secrets", KeySize)
	if err := errors.Join(failures...); err != nil {
		return nil, fmt.Errorf("derive keys: %w", err)
	}
	block, err := aes.NewCipher(sealing)
	if err == nil {
		k.aead, err = cipher.NewGCMWithRandomNonce(block)
	}
	if err != nil {
		return nil, fmt.Errorf("create cipher: %w", err)
	}
	return k, nil
}

// union returns the keys in a, followed by those in b that are not in a.
func union(a, b []*key) []*key {
	all := slices.Clone(a)
	for _, k := range b {
		if !slices.ContainsFunc(all, func(other *key) bool { return other.id == k.id }) {
			all = append(all, k)
		}
	}
	return all
}

func (s *Sealer) change(edit func(*keyring)) {
	s.changing.Lock()
	defer s.changing.Unlock()
	ring := *s.ring.Load()
	edit(&ring)
	s.set(&ring)
}

// set fills in the cached result keys of ring and installs it as the current keyring.
func (s *Sealer) set(ring *keyring) {
	ring.results = nil
	for _, d := range ring.derived() {
		ring.results = append(ring.results, d.Results)
	}
	s.ring.Store(ring)
}

// Add adds the keys of other to s for decryption. The encryption key is unchanged.
func (s *Sealer) Add(other *Sealer) {
	s.change(func(r *keyring) { r.keys = union(r.keys, other.ring.Load().keys) })
}

// Replace replaces the keys of s with those of other.
func (s *Sealer) Replace(other *Sealer) {
	s.change(func(r *keyring) {
		had := union(r.keys, r.removed)
		r.keys = other.ring.Load().keys
		r.removed = union(r.keys, had)[len(r.keys):]
	})
}

// Remember tells s about the keys derived from secrets keys that have been rotated out, so that [Sealer.History]
// includes them.
func (s *Sealer) Remember(history []Derived) {
	s.change(func(r *keyring) { r.history = history })
}

// History returns the keys derived from the current secrets keys, in order, followed by those derived from all former
// keys. They are used to recognize older results and webhook secrets.
func (s *Sealer) History() []Derived { return s.ring.Load().derived() }

func (r *keyring) derived() []Derived {
	var all []Derived
	for _, k := range slices.Concat(r.keys, r.removed) {
		all = append(all, k.Derived)
	}
	for _, d := range r.history {
		if !slices.ContainsFunc(all, func(other Derived) bool { return bytes.Equal(other.API, d.API) }) {
			all = append(all, d)
		}
	}
	return all
}

// ResultKeys returns the keys for the hashes in results, from [Sealer.History]. The caller must not change them.
func (s *Sealer) ResultKeys() [][]byte { return s.ring.Load().results }

// WebhookKeys returns the keys from which webhook secrets are generated, from [Sealer.History].
func (s *Sealer) WebhookKeys() (keys [][]byte) {
	for _, d := range s.History() {
		keys = append(keys, d.API)
	}
	return keys
}

// SigningKeys returns the keys for page tokens and links. Former keys are excluded, so that a removed key cannot be
// used for signing.
func (s *Sealer) SigningKeys() (keys [][]byte) {
	for _, k := range s.ring.Load().keys {
		keys = append(keys, k.API)
	}
	return keys
}

// GossipKeys returns a key for gossip for each current secrets key, in order.
func (s *Sealer) GossipKeys() (keys [][]byte) {
	for _, k := range s.ring.Load().keys {
		keys = append(keys, k.gossip)
	}
	return keys
}

// KeyIDs returns the key ids, which reveal nothing about the keys. The first one is the encryption key.
func (s *Sealer) KeyIDs() (ids []string) {
	for _, k := range s.ring.Load().keys {
		ids = append(ids, hex.EncodeToString(k.id[:]))
	}
	return ids
}

// SealingKey returns the id of the encryption key.
func (s *Sealer) SealingKey() string { return s.KeyIDs()[0] }

// KeyID returns the id of the key that encrypted a secret, or "" if the secret is too short.
func KeyID(sealed []byte) string {
	if len(sealed) < sealHeader {
		return ""
	}
	return hex.EncodeToString(sealed[1:sealHeader])
}

// Seal encrypts plain for the named record.
func (s *Sealer) Seal(name string, plain []byte) ([]byte, error) {
	return s.ring.Load().keys[0].seal(name, plain), nil
}

func (k *key) seal(name string, plain []byte) []byte {
	out := make([]byte, 0, sealHeader+nonceSize+len(plain)+tagSize)
	out = append(out, sealVersion)
	out = append(out, k.id[:]...)
	return k.aead.Seal(out, nil, plain, additionalData(out, name))
}

// Open decrypts a secret that Seal encrypted for the same name. It fails with store.corrupt, and
// wraps [record.ErrUnknownKey] or [record.ErrLaterFormat] unless the secret is damaged.
func (s *Sealer) Open(name string, sealed []byte) ([]byte, error) {
	return open(s.ring.Load().keys, name, sealed)
}

func open(keys []*key, name string, sealed []byte) ([]byte, error) {
	if len(sealed) < sealHeader+nonceSize+tagSize {
		return nil, sealError(name, "ciphertext is too short", nil)
	}
	if sealed[0] != sealVersion {
		return nil, sealError(name, "unsupported format version", record.ErrLaterFormat)
	}
	i := slices.IndexFunc(keys, func(k *key) bool { return k.hasSealed(sealed) })
	if i < 0 {
		return nil, sealError(name, "encrypted with an unknown key (id "+KeyID(sealed)+")", record.ErrUnknownKey)
	}
	plain, err := keys[i].aead.Open(nil, nil, sealed[sealHeader:], additionalData(sealed[:sealHeader], name))
	if err != nil {
		return nil, sealError(name, "data is corrupt or belongs to another record", nil)
	}
	return plain, nil
}

func (k *key) hasSealed(sealed []byte) bool {
	return len(sealed) >= sealHeader && bytes.Equal(sealed[1:sealHeader], k.id[:])
}

// Rotated implements [record.Resealer].
func (s *Sealer) Rotated() bool {
	ring := s.ring.Load()
	return len(ring.keys)+len(ring.removed) > 1
}

// Reseal implements [record.Resealer].
func (s *Sealer) Reseal(name string, sealed []byte) ([]byte, error) {
	ring := s.ring.Load()
	if ring.keys[0].hasSealed(sealed) {
		return nil, nil
	}
	plain, err := open(slices.Concat(ring.keys, ring.removed), name, sealed)
	if err != nil {
		return nil, err
	}
	return ring.keys[0].seal(name, plain), nil
}

func additionalData(header []byte, name string) []byte {
	return append(append(make([]byte, 0, len(header)+len(name)), header...), name...)
}

// String hides the keys.
func (s *Sealer) String() string { return "[sealer]" }

// GoString hides the keys from %#v.
func (s *Sealer) GoString() string { return "[sealer]" }

func sealError(name, message string, cause error) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.StoreCorrupt,
		Op:      "open secret",
		Subject: name,
		Message: "cannot decrypt secret: " + message,
		Err:     cause,
	}
}
