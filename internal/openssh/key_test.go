package openssh

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
)

func TestUnlock(t *testing.T) {
	speedtest.Slow(t)
	block, err := ssh.MarshalPrivateKeyWithPassphrase(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), "", []byte("open"))
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(block)
	locked := ParseKeys(text)
	if len(locked) != 1 || !locked[0].Locked || locked[0].Signer != nil {
		t.Fatalf("got %+v", locked)
	}
	if _, err := Unlock(text, "shut"); !errors.Is(err, ErrPassphrase) {
		t.Errorf("a wrong passphrase: %v", err)
	}
	plain, err := Unlock(text, "open")
	if keys := ParseKeys(plain); err != nil || len(keys) != 1 || keys[0].Signer == nil || !SameKey(keys[0].Public, locked[0].Public) {
		t.Errorf("got %+v, %v", keys, err)
	}
}

func FuzzParseKeys(f *testing.F) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	block, _ := ssh.MarshalPrivateKey(private, "")
	public, _ := ssh.NewPublicKey(private.Public())
	f.Add(bytes.Join([][]byte{pem.EncodeToMemory(block), ssh.MarshalAuthorizedKey(public)}, nil))
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, key := range ParseKeys(text) {
			if !key.Locked && !SameKey(key.Public, key.Public) {
				t.Errorf("%+v has no public key", key)
			}
		}
	})
}
