package sftp

import (
	"errors"
	"net"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"godwit/transfer/errcode"
)

// keyTypes are the algorithms of host keys, the one first whose fingerprint OpenSSH shows.
var keyTypes = []string{
	ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256,
}

// pinned accepts the keys with one of some fingerprints, separated by commas.
func pinned(fingerprints string) ssh.HostKeyCallback {
	return func(_ string, _ net.Addr, key ssh.PublicKey) error {
		shown := ssh.FingerprintSHA256(key)
		for want := range strings.SplitSeq(fingerprints, ",") {
			if strings.TrimRight(strings.TrimSpace(want), "=") == shown {
				return nil
			}
		}
		return errcode.Errorf(errcode.HostKey, "the server's %s host key has another fingerprint than the one given: %s", key.Type(), shown)
	}
}

// known accepts the keys in files of known hosts. It also says which algorithms to ask a
// server at an address for: it may have keys that the files do not know.
func known(files []string, address string) (ssh.HostKeyCallback, []string, error) {
	var present []string
	for _, name := range files {
		if _, err := os.Stat(name); err == nil {
			present = append(present, name)
		}
	}
	check, err := knownhosts.New(present...)
	if err != nil {
		return nil, nil, errcode.Errorf(errcode.HostKey, "the file of known hosts cannot be used: %v", err)
	}
	preferred := slices.Clone(keyTypes)
	var unknown *knownhosts.KeyError
	if errors.As(check(address, nowhere, noKey{}), &unknown) && len(unknown.Want) > 0 {
		slices.SortStableFunc(preferred, func(a, b string) int { return rank(unknown.Want, a) - rank(unknown.Want, b) })
	}
	return func(host string, remote net.Addr, key ssh.PublicKey) error {
		return explained(check(host, remote, key), host, key, files)
	}, preferred, nil
}

// rank is 0 for an algorithm of a known key, else 1.
func rank(keys []knownhosts.KnownKey, algorithm string) int {
	for _, k := range keys {
		if t := k.Key.Type(); t == algorithm || t == ssh.KeyAlgoRSA && strings.HasPrefix(algorithm, "rsa-") {
			return 0
		}
	}
	return 1
}

// explained says what to do about a key that is not accepted.
func explained(err error, host string, key ssh.PublicKey, files []string) error {
	var refused *knownhosts.KeyError
	var revoked *knownhosts.RevokedError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &revoked):
		return errcode.Errorf(errcode.HostKey, "the server's host key is marked as revoked")
	case errors.As(err, &refused) && len(refused.Want) > 0:
		k := refused.Want[0]
		return errcode.Errorf(errcode.HostKey,
			"the server's host key %s is not the one in %s, line %d: it was replaced, or somebody else answers. If its operator confirms the new one, remove that line",
			ssh.FingerprintSHA256(key), k.Filename, k.Line)
	}
	where := "a file of known hosts"
	if len(files) > 0 {
		where = files[0]
	}
	return errcode.Errorf(errcode.HostKey,
		"the server's host key is not known. If its operator confirms the fingerprint %s, give --host-key %[1]s, or add this line to %s: %s",
		ssh.FingerprintSHA256(key), where, knownhosts.Line([]string{host}, key))
}

// noKey is no host's.
type noKey struct{}

func (noKey) Type() string                        { return "none" }
func (noKey) Marshal() []byte                     { return nil }
func (noKey) Verify([]byte, *ssh.Signature) error { return errors.New("no key") }

// nowhere is an address that no line names.
var nowhere = &net.TCPAddr{IP: net.IPv4zero}
