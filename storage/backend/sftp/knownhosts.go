package sftp

import (
	"errors"
	"net"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// knownHosts holds the known_hosts entries for one server.
type knownHosts struct {
	files []string
	check ssh.HostKeyCallback
	// addresses lists the names under which the server is looked up in the files. As in ssh, a line
	// without a port also applies to a server on a different port if there is no key for that port.
	addresses []string
	// keys holds the known keys for the first entry in addresses. types holds the known key types for all entries.
	keys  []knownhosts.KnownKey
	types []string
	// hasAuthority is true if a @cert-authority line applies.
	hasAuthority bool
}

func readKnownHosts(files []string, h hop) (*knownHosts, error) {
	check, sources, err := parseHostFiles(files)
	if err != nil {
		return nil, errcode.Errorf(errcode.HostKey, "cannot load known_hosts file: %v", err)
	}
	k := &knownHosts{files: files, check: check}
	addresses := union([]string{h.Address(), net.JoinHostPort(h.Name, "22")})
	if h.KeyAlias != "" {
		addresses = []string{net.JoinHostPort(h.KeyAlias, "22")}
	}
	for i, address := range addresses {
		if len(k.keys) > 0 {
			break
		}
		k.addresses = append(k.addresses, address)
		listed, _ := errors.AsType[*knownhosts.KeyError](check(address, nowhere, noKey{}))
		if listed == nil {
			continue
		}
		for _, key := range listed.Want {
			source := sources[key.Filename]
			key.Filename = source.name
			if source.isAuthority(key.Line) {
				k.hasAuthority = true
				continue
			}
			k.types = append(k.types, key.Key.Type())
			if i == 0 {
				k.keys = append(k.keys, key)
			}
		}
	}
	return k, nil
}

// verify accepts a valid certificate from a known CA, or a known key with or without a certificate.
func (k *knownHosts) verify(key ssh.PublicKey) error {
	plain := plainKey(key)
	_, certified := key.(*ssh.Certificate)
	var invalid error
	for _, address := range k.addresses {
		err := k.check(address, nowhere, plain)
		if _, revoked := errors.AsType[*knownhosts.RevokedError](err); revoked {
			return errcode.Errorf(errcode.HostKey, "host key is marked as revoked")
		}
		if err != nil && certified {
			if err = k.check(address, nowhere, key); err != nil && !strings.Contains(err.Error(), "no authorities") {
				invalid = err
			}
		}
		if err == nil {
			return nil
		}
	}
	return k.refusal(plain, certified, invalid)
}

// refusal returns the error for a rejected key, with advice for the user. If the server presented a
// certificate from a known CA, invalid is the reason why the certificate was rejected; otherwise
// invalid is nil.
func (k *knownHosts) refusal(key ssh.PublicKey, certified bool, invalid error) error {
	fingerprint := ssh.FingerprintSHA256(key)
	problem := "unknown host key"
	switch {
	case invalid != nil:
		return errcode.Errorf(errcode.HostKey, "invalid host certificate: %.300s", strings.TrimPrefix(invalid.Error(), "ssh: "))
	case len(k.keys) > 0:
		return errcode.Errorf(errcode.HostKey,
			"host key %s does not match %s, line %d: the key was replaced, or another machine is impersonating the server. If the server's operator confirms the new key, remove that line",
			fingerprint, k.keys[0].Filename, k.keys[0].Line)
	case certified:
		problem += ", and the host certificate is not signed by the @cert-authority"
	case k.hasAuthority:
		problem += ", and the server presented no certificate from the @cert-authority"
	}
	where := "a known_hosts file"
	if len(k.files) > 0 {
		where = k.files[0]
	}
	e := errcode.Errorf(errcode.HostKey, "%s. If the server's operator confirms the fingerprint %s, rerun with --host-key %[2]s, or add this line to %s: %s",
		problem, fingerprint, where, knownhosts.Line(k.addresses[:1], key))
	if !k.hasAuthority {
		e.Err = &backend.UnknownHostError{Fingerprint: fingerprint}
	}
	return e
}

// noKey is a dummy public key that matches no known_hosts entry.
type noKey struct{}

func (noKey) Type() string                        { return "none" }
func (noKey) Marshal() []byte                     { return nil }
func (noKey) Verify([]byte, *ssh.Signature) error { return errors.New("no key") }

// nowhere is an address that matches no known_hosts line.
var nowhere = &net.TCPAddr{IP: net.IPv4zero}
