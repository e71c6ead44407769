package openssh

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"

	"godwit/internal/textfile"
)

// maxKeyFile is the maximum number of bytes read from a key file.
const maxKeyFile = 256 << 10

// Key is a private key, a public key whose private key may be in an agent, or a certificate.
type Key struct {
	// Public is nil for a passphrase-protected key whose format also encrypts the public key.
	Public ssh.PublicKey
	// Signer is nil unless the private key is available.
	Signer ssh.Signer
	// Locked is set if the private key is protected by a passphrase.
	Locked bool
}

// ParseKeys returns the PEM-encoded private keys, public keys and certificates found in text. Anything else is ignored.
func ParseKeys(text []byte) (keys []Key) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		signer, err := ssh.ParsePrivateKey(pem.EncodeToMemory(block))
		if locked, ok := errors.AsType[*ssh.PassphraseMissingError](err); ok {
			keys = append(keys, Key{Public: locked.PublicKey, Locked: true})
		} else if err == nil {
			keys = append(keys, Key{Public: signer.PublicKey(), Signer: signer})
		}
	}
	for line := range bytes.Lines(text) {
		if public, _, _, _, err := ssh.ParseAuthorizedKey(line); err == nil {
			keys = append(keys, Key{Public: public})
		}
	}
	return keys
}

// ReadKeyFile reads a key file and returns text for [ParseKeys].
func ReadKeyFile(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxKeyFile))
	return textfile.PEM(content), cmp.Or(err, textfile.Check(content))
}

// KeysBeside returns the public key and the certificate that ssh looks for next to a key file, as text
// for [ParseKeys]. Unreadable files are omitted.
func KeysBeside(name string) (public, certificate []byte) {
	name = strings.TrimSuffix(name, ".pub")
	public, _ = ReadKeyFile(name + ".pub")
	certificate, _ = ReadKeyFile(name + "-cert.pub")
	return public, certificate
}

// ErrPassphrase means that a passphrase does not unlock a key.
var ErrPassphrase = errors.New("incorrect passphrase")

// Unlock decrypts a private key and returns it in PEM form. The output is deterministic.
func Unlock(text []byte, passphrase string) ([]byte, error) {
	key, err := ssh.ParseRawPrivateKeyWithPassphrase(text, []byte(passphrase))
	if errors.Is(err, x509.IncorrectPasswordError) || passphrase == "" {
		return nil, ErrPassphrase
	} else if err != nil {
		return nil, err
	}
	if pointer, ok := key.(*ed25519.PrivateKey); ok {
		key = *pointer
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// Certificate returns key as an SSH certificate, or nil if it is not one.
func Certificate(key ssh.PublicKey) *ssh.Certificate {
	if key == nil {
		return nil
	}
	parsed, _ := ssh.ParsePublicKey(key.Marshal()) // agent keys have a different concrete type
	certificate, _ := parsed.(*ssh.Certificate)
	return certificate
}

// SameKey reports whether two keys, or the keys that they certify, are equal. It returns false if either is nil.
func SameKey(a, b ssh.PublicKey) bool {
	plain := func(key ssh.PublicKey) []byte {
		if certificate := Certificate(key); certificate != nil {
			key = certificate.Key
		}
		return key.Marshal()
	}
	return a != nil && b != nil && bytes.Equal(plain(a), plain(b))
}

// NormalizeKnownHosts returns the content of a known_hosts file in UTF-8, with LF line endings and without byte
// order marks. Concatenated files have such marks on later lines too.
func NormalizeKnownHosts(content []byte) []byte {
	return bytes.ReplaceAll(textfile.Normalize(content), []byte("\n\ufeff"), []byte("\n"))
}
