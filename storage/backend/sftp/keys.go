package sftp

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/openssh"
	"godwit/transfer/errcode"
)

// keyring holds the keys for a login, in the order they are offered. Servers allow only a few attempts, six by default,
// so keys specified by the user come first.
type keyring struct {
	signers []ssh.Signer
	// notes holds messages explaining why some keys could not be used.
	notes []string
}

// namedKey is a key together with its origin.
type namedKey struct {
	openssh.Key
	name string
}

// findKeys returns the keys for a server. The agent's keys are usable until ctx is done.
func (c *Client) findKeys(ctx context.Context, h hop) (*keyring, error) {
	r := &keyring{}
	var named, defaults []namedKey
	if text := h.account.network.Key; text != "" {
		for _, key := range openssh.ParseKeys([]byte(text)) {
			named = append(named, namedKey{key, "the key from --key"})
		}
		if len(named) == 0 {
			return nil, errcode.Errorf(errcode.Network, "unsupported private key format; convert a .ppk key to OpenSSH format with PuTTYgen")
		}
	}
	// If the request has its own key, no other key is offered, unless the SSH configuration also
	// names identity files.
	exclusive := len(named) > 0 && !h.jump && len(h.IdentityFiles) == 0
	configured := r.read(slices.Concat(h.IdentityFiles, h.CertificateFiles), c.config.Keys)
	if h.jump {
		named = slices.Concat(configured, named)
	} else {
		named = slices.Concat(named, configured)
	}
	if !exclusive && len(h.IdentityFiles) == 0 {
		defaults = r.read(c.config.Keys, c.config.Keys)
	}
	all := slices.Concat(named, defaults)
	var agent []ssh.Signer
	needsAgent := !exclusive || !slices.ContainsFunc(named, func(k namedKey) bool { return k.Signer != nil })
	if socket := cmp.Or(h.Agent, c.config.Agent); needsAgent && socket != openssh.NoAgent {
		agent = openssh.AgentKeys(ctx, socket)
	}
	for _, key := range named {
		r.addKey(key, all, agent)
	}
	// As in ssh, offer the default key files after the agent's keys. Default keys that the agent also holds go first.
	for _, key := range defaults {
		if slices.ContainsFunc(agent, func(s ssh.Signer) bool { return openssh.SameKey(s.PublicKey(), key.Public) }) {
			r.addKey(key, all, agent)
		}
	}
	if !exclusive && !h.IdentitiesOnly {
		r.add(agent...)
	}
	for _, key := range defaults {
		r.addKey(key, all, agent)
	}
	return r, nil
}

// read returns the keys in files, together with the public keys and certificates that are stored
// next to those files. A file that is also listed in optional may be missing.
func (r *keyring) read(files, optional []string) (keys []namedKey) {
	for _, name := range files {
		text, err := openssh.ReadKeyFile(name)
		public, certificate := openssh.KeysBeside(name)
		found := openssh.ParseKeys(bytes.Join([][]byte{text, public, certificate}, []byte("\n")))
		if len(found) > 1 && found[0].Public == nil {
			found[0].Public = found[1].Public
		}
		for _, key := range found {
			keys = append(keys, namedKey{key, name})
		}
		mayBeAbsent := err != nil && slices.Contains(optional, name)
		if len(found) == 0 && !mayBeAbsent {
			r.note(name + " is missing or contains no key")
		}
	}
	return keys
}

// addKey adds key and its certificates to the keyring if the matching private key is available from the agent or from
// the key files in the all argument.
func (r *keyring) addKey(key namedKey, all []namedKey, agent []ssh.Signer) {
	var signer ssh.Signer
	var certified []ssh.Signer
	for _, s := range agent {
		switch {
		case !openssh.SameKey(s.PublicKey(), key.Public):
		case openssh.Certificate(s.PublicKey()) != nil:
			certified = append(certified, s)
		default:
			signer = s
		}
	}
	var certificates []*ssh.Certificate
	locked := key.Locked
	for _, other := range all {
		if !openssh.SameKey(other.Public, key.Public) {
			continue
		}
		signer = cmp.Or(other.Signer, signer)
		locked = locked || other.Locked
		if certificate := openssh.Certificate(other.Public); certificate != nil {
			certificates = append(certificates, certificate)
		}
	}
	switch {
	case signer != nil:
		r.addCertificates(certificates, signer)
		r.add(append(certified, signer)...)
	case len(certified) > 0:
		r.add(certified...)
	case locked:
		r.note(key.name + " requires a passphrase: use --pass-file or ssh-add")
	default:
		r.note("SSH agent has no private key for " + key.name)
	}
}

func (r *keyring) addCertificates(certificates []*ssh.Certificate, signer ssh.Signer) {
	for _, certificate := range certificates {
		if end := int64(certificate.ValidBefore); end >= 0 && end < time.Now().Unix() {
			r.note(fmt.Sprintf("certificate %.100q expired at %s", certificate.KeyId, time.Unix(end, 0).UTC().Format(time.RFC3339)))
		}
		if certified, err := ssh.NewCertSigner(certificate, signer); err == nil {
			r.add(certified)
		}
	}
}

// add adds signers to the keyring, skipping duplicates.
func (r *keyring) add(signers ...ssh.Signer) {
	for _, s := range signers {
		if !slices.ContainsFunc(r.signers, func(had ssh.Signer) bool { return bytes.Equal(had.PublicKey().Marshal(), s.PublicKey().Marshal()) }) {
			r.signers = append(r.signers, s)
		}
	}
}

func (r *keyring) note(text string) { r.notes = union(r.notes, []string{text}) }
