package sftp

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"godwit/internal/openssh"
	"godwit/transfer/errcode"
)

// algorithmKind is a category of algorithms, such as ciphers or MACs, that the SSH client and server negotiate.
type algorithmKind struct {
	// name is the library's name for the kind, and keyword is the ssh_config directive that sets
	// it.
	name, keyword string
	// defaults lists the algorithms that are offered by default, in order. old lists the algorithms
	// that are offered only if the settings ask for them.
	defaults, old []string
}

// Default algorithm lists. The first host key algorithm matches OpenSSH's preference, so that both show the same
// fingerprint. The final key exchange and MAC algorithms are offered only as a last resort, as in curl.
var (
	hostKeyKind = algorithmKind{"host key", "HostKeyAlgorithms", union([]string{
		ssh.CertAlgoED25519v01, ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSASHA512,
	}, ssh.SupportedAlgorithms().HostKeys), ssh.InsecureAlgorithms().HostKeys}
	keyExchangeKind = algorithmKind{"key exchange", "KexAlgorithms", union(ssh.SupportedAlgorithms().KeyExchanges, []string{
		"curve25519-sha256@libssh.org", ssh.InsecureKeyExchangeDH14SHA1,
	}), ssh.InsecureAlgorithms().KeyExchanges}
	cipherKind = algorithmKind{"cipher", "Ciphers", ssh.SupportedAlgorithms().Ciphers, ssh.InsecureAlgorithms().Ciphers}
	macKind    = algorithmKind{"MAC", "MACs", union(ssh.SupportedAlgorithms().MACs, []string{ssh.InsecureHMACSHA196}), nil}
)

// union concatenates lists, dropping duplicates.
func union(lists ...[]string) (all []string) {
	for _, name := range slices.Concat(lists...) {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}

// algorithms returns a configuration with the algorithms that are offered to a server.
func (h *hop) algorithms() (*ssh.ClientConfig, error) {
	config := &ssh.ClientConfig{}
	for _, list := range []struct {
		kind    algorithmKind
		setting string
		offer   *[]string
	}{
		{hostKeyKind, h.HostKeyAlgorithms, &config.HostKeyAlgorithms},
		{keyExchangeKind, h.KeyExchanges, &config.KeyExchanges},
		{cipherKind, h.Ciphers, &config.Ciphers},
		{macKind, h.MACs, &config.MACs},
	} {
		*list.offer = list.kind.offer(list.setting)
		if len(*list.offer) == 0 {
			return nil, errcode.Errorf(errcode.SSHAlgorithm, "%s=%.200s leaves no supported algorithm; supported algorithms: %s",
				list.kind.keyword, list.setting, strings.Join(union(list.kind.defaults, list.kind.old), ", "))
		}
	}
	return config, nil
}

// offer applies a setting to the defaults: "+" appends, "^" prepends, "-" removes, and a plain list
// replaces them. Algorithms that the library lacks are omitted.
func (k algorithmKind) offer(setting string) []string {
	var named []string
	for pattern := range strings.SplitSeq(strings.TrimLeft(setting, "+^-"), ",") {
		for _, name := range union(k.defaults, k.old) {
			if openssh.MatchesList(pattern, name) {
				named = append(named, name)
			}
		}
	}
	switch {
	case setting == "", setting[0] == '+':
		return union(k.defaults, named)
	case setting[0] == '^':
		return union(named, k.defaults)
	case setting[0] == '-':
		return slices.DeleteFunc(slices.Clone(k.defaults), func(name string) bool { return slices.Contains(named, name) })
	}
	return union(named)
}

// explainAlgorithms converts an algorithm negotiation failure to a user-facing error. It returns other errors
// unchanged.
func explainAlgorithms(err error) error {
	failed, ok := errors.AsType[*ssh.AlgorithmNegotiationError](err)
	if !ok {
		return err
	}
	name := failed.What
	advice := "none of the server's algorithms are supported"
	for _, k := range []algorithmKind{hostKeyKind, keyExchangeKind, cipherKind, macKind} {
		if !strings.HasSuffix(failed.What, k.name) {
			continue
		}
		name = k.name
		implemented := union(k.defaults, k.old)
		if i := slices.IndexFunc(implemented, func(a string) bool { return slices.Contains(failed.RequestedAlgorithms, a) }); i >= 0 {
			advice = fmt.Sprintf("enable one with --ssh-option %s=+%s", k.keyword, implemented[i])
		}
	}
	return errcode.Errorf(errcode.SSHAlgorithm, "no common %s algorithm; %s. The server offers %.1000s; godwit offers %s",
		name, advice, listAlgorithms(failed.RequestedAlgorithms), listAlgorithms(failed.SupportedAlgorithms))
}

// listAlgorithms formats a list of algorithms, omitting the names that only announce protocol
// extensions.
func listAlgorithms(names []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return strings.HasPrefix(name, "ext-info-") || strings.HasPrefix(name, "kex-strict-") || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' })
	}), ", ")
}
