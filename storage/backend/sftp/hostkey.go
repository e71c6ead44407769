package sftp

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxPinnedTypes limits the number of servers whose pinned key type is remembered.
const maxPinnedTypes = 1024

// verifier checks a server's host key against the fingerprints in the request or, if there are none, against the
// known_hosts files. For a jump host, a match in either is sufficient.
type verifier struct {
	client *Client
	hop    hop
	// known is nil if only the fingerprints are checked.
	known *knownHosts
	// algorithms lists the host key algorithms to offer in the next handshake.
	algorithms []string
	// refused holds the host keys that did not match any fingerprint. reason is the error for the first such key.
	refused []ssh.PublicKey
	reason  error
}

// errNotPinned aborts a handshake in which the server presented a key that matches no pinned fingerprint.
var errNotPinned = errors.New("host key is not pinned")

func (c *Client) newVerifier(h hop, algorithms []string) (v *verifier, err error) {
	v = &verifier{client: c, hop: h}
	var preferred []string
	if problem := place.HostKeyProblem(v.pins()); problem != "" {
		return nil, errcode.Errorf(errcode.HostKey, "%s", problem)
	}
	if v.pins() == "" || h.jump {
		if v.known, err = readKnownHosts(union(h.KnownHostsFiles, c.config.KnownHosts), h); err != nil {
			return nil, err
		}
		preferred = v.known.types
	}
	c.mu.Lock()
	if keyType, ok := c.pinnedTypes[v.server()]; ok {
		preferred = []string{keyType}
	}
	c.mu.Unlock()
	// Offer the algorithms of the known keys first. A server presents its key for the first
	// algorithm offered, and may also have keys that are not known here.
	var certificates, first, others []string
	for _, algorithm := range algorithms {
		switch {
		case strings.Contains(algorithm, "-cert-"):
			if v.known != nil && v.known.hasAuthority {
				certificates = append(certificates, algorithm)
			}
		case slices.Contains(preferred, keyTypeOf(algorithm)):
			first = append(first, algorithm)
		default:
			others = append(others, algorithm)
		}
	}
	v.algorithms = slices.Concat(certificates, first, others)
	if len(v.algorithms) == 0 {
		v.algorithms = algorithms
	}
	return v, nil
}

func (v *verifier) pins() string   { return v.hop.account.network.HostKey }
func (v *verifier) server() string { return v.hop.Address() + " " + v.pins() }

// keyTypeOf returns the type of the key that signs with an algorithm, with or without a certificate.
func keyTypeOf(algorithm string) string {
	if algorithm = strings.TrimSuffix(algorithm, "-cert-v01@openssh.com"); strings.HasPrefix(algorithm, "rsa-") {
		return ssh.KeyAlgoRSA
	}
	return algorithm
}

// plainKey returns the public key inside a certificate. Other keys are returned unchanged.
func plainKey(key ssh.PublicKey) ssh.PublicKey {
	if certificate, ok := key.(*ssh.Certificate); ok {
		return certificate.Key
	}
	return key
}

// verify is an [ssh.HostKeyCallback].
func (v *verifier) verify(_ string, _ net.Addr, key ssh.PublicKey) error {
	if v.pins() == "" {
		return v.known.verify(key)
	}
	plain := plainKey(key)
	for pin := range strings.SplitSeq(v.pins(), ",") {
		if strings.TrimRight(strings.TrimSpace(pin), "=") == ssh.FingerprintSHA256(plain) {
			v.client.rememberPinnedType(v.server(), plain.Type())
			return nil
		}
	}
	if v.known != nil {
		err := v.known.verify(key)
		if err == nil {
			return nil
		}
		v.reason = cmp.Or(v.reason, err)
	}
	v.refused = append(v.refused, plain)
	return errNotPinned
}

func (c *Client) rememberPinnedType(server, keyType string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pinnedTypes == nil || len(c.pinnedTypes) >= maxPinnedTypes {
		c.pinnedTypes = map[string]string{}
	}
	c.pinnedTypes[server] = keyType
}

// explain reports whether a failed handshake should be retried, and otherwise returns its error. A
// fingerprint does not reveal the type of its key, so the handshake is retried with each key type
// in turn.
func (v *verifier) explain(err error) (again bool, _ error) {
	_, exhausted := errors.AsType[*ssh.AlgorithmNegotiationError](err)
	if errors.Is(err, errNotPinned) {
		before := len(v.algorithms)
		last := v.refused[len(v.refused)-1].Type()
		v.algorithms = slices.DeleteFunc(v.algorithms, func(algorithm string) bool { return keyTypeOf(algorithm) == last })
		if 0 < len(v.algorithms) && len(v.algorithms) < before {
			return true, nil
		}
	} else if !exhausted || len(v.refused) == 0 {
		return false, err
	}
	if v.reason != nil {
		return false, v.reason
	}
	var shown []string
	for _, key := range v.refused {
		shown = append(shown, key.Type()+" "+ssh.FingerprintSHA256(key))
	}
	return false, errcode.Errorf(errcode.HostKey, "no host key matches the given fingerprint: server offered %s; "+
		"if its operator confirms one, pass it with --host-key (for a remote, use 'godwit remote "+
		"set'). For a copy between two servers, use --source-host-key and --dest-host-key", strings.Join(shown, ", "))
}
