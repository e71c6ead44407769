package sftp_test

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func checked[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// identity is a key in all the forms that tests need.
type identity struct {
	ssh.Signer
	private     any
	text, shown string
}

func newIdentity(private any) identity {
	if private == nil {
		_, private, _ = ed25519.GenerateKey(nil)
	}
	signer := checked(ssh.NewSignerFromKey(private))
	return identity{signer, private, string(pem.EncodeToMemory(checked(ssh.MarshalPrivateKey(private, "")))), string(ssh.MarshalAuthorizedKey(signer.PublicKey()))}
}

func (ca identity) certify(key identity, kind uint32, principal string, validBefore uint64) *ssh.Certificate {
	c := &ssh.Certificate{Key: key.PublicKey(), CertType: kind, ValidPrincipals: []string{principal}, ValidBefore: validBefore}
	return checked(c, c.SignCert(rand.Reader, ca))
}

// connection describes one attempt to reach a server, and its result.
type connection struct {
	config  sftp.Config
	network place.Network
	// noPassword logs in with keys.
	noPassword bool
	// code is the code of the expected error, and says is text that the error's message must
	// contain.
	code errcode.Code
	says []string
}

func (c connection) try(t *testing.T, what, host string) {
	t.Helper()
	if c.config.Personal {
		c.config.Endpoint.Policy = network.ForegroundPolicy()
	}
	client := sftp.New(c.config)
	defer client.Close()
	at := backend.Location{End: place.End{
		Place:   place.Of("sftp://" + host + "/~/none"),
		Network: c.network,
		Headers: login(sftptest.User, sftptest.Password),
	}}
	if c.noPassword {
		at.Headers = login(sftptest.User, "")
	}
	_, err := client.Stat(t.Context(), at)
	if got := codeOf(t, err); got != c.code && (c.code != "" || got != errcode.SourceMissing) {
		t.Errorf("%s: got %v, want %q", what, err, c.code)
	}
	for _, text := range c.says {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%s: the message lacks %q: %v", what, text, err)
		}
	}
}

var personal = sftp.Config{Personal: true}

func pinOf(s *sftptest.Server, config string) place.Network {
	return place.Network{HostKey: ssh.FingerprintSHA256(s.HostKey), SSHConfig: config}
}

func TestAlgorithms(t *testing.T) {
	for name, tc := range map[string]struct {
		server ssh.Config
		// allow is the setting that the algorithm needs.
		allow string
	}{
		"group exchange": {ssh.Config{KeyExchanges: []string{ssh.KeyExchangeDHGEXSHA256}}, ""},
		"group 1":        {ssh.Config{KeyExchanges: []string{ssh.InsecureKeyExchangeDH1SHA1}}, "KexAlgorithms=+diffie-hellman-group1-sha1"},
		"CBC":            {ssh.Config{Ciphers: []string{ssh.InsecureCipherAES128CBC}}, "Ciphers=+aes128-cbc"},
	} {
		s := sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) { c.Config = tc.server })
		connection{config: personal, network: pinOf(s, tc.allow)}.try(t, name, s.Addr)
		if tc.allow != "" {
			connection{config: personal, network: pinOf(s, ""), code: errcode.SSHAlgorithm, says: []string{tc.allow, "godwit offers "}}.try(t, name, s.Addr)
		}
	}
	s := sftptest.New(t, t.TempDir(), nil)
	for setting, code := range map[string]errcode.Code{"Ciphers -*": errcode.SSHAlgorithm, "Ciphers unknown,aes*-ctr": "", "HostKeyAlgorithms -ssh-ed*": errcode.SSHAlgorithm} {
		connection{config: personal, network: pinOf(s, setting), code: code}.try(t, setting, s.Addr)
	}
}

func TestPinnedKeyOfAnyType(t *testing.T) {
	second := newIdentity(checked(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)))
	s := sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) { c.AddHostKey(second) })
	pin := ssh.FingerprintSHA256(second.PublicKey())
	connection{config: personal, network: place.Network{HostKey: pin}}.try(t, "the second key", s.Addr)
	connection{
		config: personal, network: place.Network{HostKey: "SHA256:other"}, code: errcode.HostKey,
		says: []string{pin, ssh.FingerprintSHA256(s.HostKey), "--dest-host-key"},
	}.try(t, "none of the keys", s.Addr)
	connection{
		config: personal, network: place.Network{HostKey: "ssh-ed25519 AAAA"}, code: errcode.HostKey, says: []string{"ssh-keygen"},
	}.try(t, "no fingerprint", s.Addr)
	if n := s.Logins.Load(); n != 1 {
		t.Errorf("%d logins", n)
	}
}

func TestHostCertificates(t *testing.T) {
	ca := newIdentity(nil)
	other := newIdentity(nil)
	host := newIdentity(nil)
	trusted := "@cert-authority 127.0.0.* " + ca.shown
	valid := ca.certify(host, ssh.HostCert, "127.0.0.1", ssh.CertTimeInfinity)
	for name, tc := range map[string]struct {
		certificate *ssh.Certificate
		known, says string
	}{
		"valid":                  {valid, trusted, ""},
		"known key, no CA":       {valid, "127.0.0.1 " + host.shown, ""},
		"known key, another CA":  {valid, "@cert-authority * " + other.shown + "127.0.0.1 " + host.shown, ""},
		"another CA":             {valid, "@cert-authority * " + other.shown, "not signed by the @cert-authority"},
		"CA of other hosts":      {valid, "@cert-authority *.invalid " + ca.shown, "unknown host key"},
		"no certificate":         {nil, trusted, "presented no certificate"},
		"expired":                {ca.certify(host, ssh.HostCert, "127.0.0.1", 1), trusted, "expired"},
		"for another host":       {ca.certify(host, ssh.HostCert, "other", ssh.CertTimeInfinity), trusted, "principal"},
		"certificate for a user": {ca.certify(host, ssh.UserCert, "127.0.0.1", ssh.CertTimeInfinity), trusted, "invalid host certificate"},
		"revoked key":            {valid, trusted + "@revoked * " + host.shown, "revoked"},
		"revoked CA":             {valid, trusted + "@revoked * " + ca.shown, "revoked"},
	} {
		s := sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) {
			c.AddHostKey(host)
			if tc.certificate != nil {
				c.AddHostKey(checked(ssh.NewCertSigner(tc.certificate, host)))
			}
		})
		c := connection{config: sftp.Config{Personal: true, KnownHosts: []string{write(t, filepath.Join(t.TempDir(), "known"), []byte(tc.known))}}}
		if tc.says != "" {
			c.code = errcode.HostKey
			c.says = []string{tc.says}
		}
		c.try(t, name, s.Addr)
	}
}

func TestUserCertificates(t *testing.T) {
	ca := newIdentity(nil)
	own := newIdentity(nil)
	checker := &ssh.CertChecker{IsUserAuthority: func(key ssh.PublicKey) bool { return string(ssh.MarshalAuthorizedKey(key)) == ca.shown }}
	s := sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) { c.PublicKeyCallback = checker.Authenticate })
	certificate := ssh.MarshalAuthorizedKey(ca.certify(own, ssh.UserCert, sftptest.User, ssh.CertTimeInfinity))
	file := write(t, filepath.Join(t.TempDir(), "id"), []byte(own.text))
	write(t, file+"-cert.pub", certificate)
	c := connection{config: sftp.Config{Personal: true, Keys: []string{file}}, network: pinOf(s, ""), noPassword: true}
	c.try(t, "beside a default key", s.Addr)
	c.network.Key = own.text + string(certificate)
	c.try(t, "in the request", s.Addr)
	c.network.Key = own.text + string(ssh.MarshalAuthorizedKey(ca.certify(own, ssh.UserCert, sftptest.User, 1)))
	c.code = errcode.Login
	c.says = []string{"expired"}
	c.try(t, "expired", s.Addr)
}

// serveAgent returns the socket of an agent with some keys.
func serveAgent(t *testing.T, keys []identity) string {
	ring := agent.NewKeyring()
	for _, key := range keys {
		checked(0, ring.Add(agent.AddedKey{PrivateKey: key.private}))
	}
	dir := checked(os.MkdirTemp("", "agent")) //nolint:usetesting // the path of a socket must be short
	listener := checked(net.Listen("unix", filepath.Join(dir, "s")))
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serving.Go(func() { _ = errors.Join(agent.ServeAgent(ring, conn), conn.Close()) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		serving.Wait()
		_ = os.RemoveAll(dir)
	})
	return listener.Addr().String()
}

func TestAgentWithManyKeys(t *testing.T) {
	var keys []identity
	for range 9 {
		keys = append(keys, newIdentity(nil))
	}
	right := keys[8]
	s := sftptest.New(t, t.TempDir(), right.PublicKey(), func(c *ssh.ServerConfig) { c.MaxAuthTries = 3 })
	file := write(t, filepath.Join(t.TempDir(), "id.pub"), []byte(right.shown))
	plain := connection{config: sftp.Config{Personal: true, Agent: serveAgent(t, keys)}, network: pinOf(s, ""), noPassword: true}
	c := plain
	c.code = errcode.Login
	c.says = []string{"too many authentication failures", "--key KEY.pub"}
	c.try(t, "no hint", s.Addr)
	if s.Accepted.Load() != 1 {
		t.Errorf("%d connections", s.Accepted.Load())
	}
	c = plain
	c.network.Key = right.shown
	c.try(t, "a public key in the request", s.Addr)
	c = plain
	c.network.SSHConfig = fmt.Sprintf("IdentityFile %q", file)
	c.try(t, "IdentityFile", s.Addr)
	c = plain
	c.config.Keys = []string{strings.TrimSuffix(file, ".pub")}
	c.try(t, "a default key", s.Addr)
	c = plain
	c.config.Agent = serveAgent(t, keys[7:])
	c.try(t, "few keys", s.Addr)
	c.network.SSHConfig = "IdentitiesOnly yes"
	c.code = errcode.Login
	c.try(t, "IdentitiesOnly", s.Addr)
}

func TestJumpHosts(t *testing.T) {
	key := newIdentity(nil)
	noPassword := func(c *ssh.ServerConfig) {
		c.PasswordCallback = func(ssh.ConnMetadata, []byte) (*ssh.Permissions, error) {
			t.Error("a jump host got the password")
			return nil, errors.New("refused")
		}
	}
	first := sftptest.New(t, t.TempDir(), key.PublicKey(), noPassword)
	second := sftptest.New(t, t.TempDir(), key.PublicKey(), noPassword)
	s := sftptest.New(t, t.TempDir(), nil)
	known := []string{write(t, filepath.Join(t.TempDir(), "known"), []byte(first.KnownHost()+second.KnownHost()))}
	service := sftp.Config{KnownHosts: known, Endpoint: network.Config{Policy: network.ServerPolicy([]netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, nil)}}
	route := func(jumps, host string) place.Network {
		n := pinOf(s, fmt.Sprintf("Host box\nProxyJump %s\nHostName %s\nPort %d", jumps, host, netip.MustParseAddrPort(s.Addr).Port()))
		n.Key = key.text
		return n
	}
	connection{config: service, network: route(first.Addr+","+second.Addr, "127.0.0.1")}.try(t, "two jump hosts", "box")
	a := first.Forwarded.Load()
	b := second.Forwarded.Load()
	if a != 1 || b != 1 {
		t.Errorf("%d and %d connections were forwarded", a, b)
	}
	// The test servers forward to 127.0.0.1 only.
	connection{config: service, network: route(first.Addr, "127.0.0.2"), code: errcode.Egress}.try(t, "a denied server", "box")
	connection{config: service, network: route(first.Addr, "0x7f000002"), code: errcode.Egress}.try(t, "another spelling", "box")
	connection{config: service, network: route(first.Addr, "box.invalid"), code: errcode.Status, says: []string{"only 127.0.0.1"}}.try(t, "no forwarding", "box")
	before := first.Accepted.Load()
	connection{network: route(first.Addr, "box.invalid"), code: errcode.Egress, says: []string{"jump host"}}.try(t, "a denied jump host", "box")
	if first.Accepted.Load() != before {
		t.Error("a denied jump host was reached")
	}
	service.KnownHosts = nil
	connection{config: service, network: route(first.Addr, "127.0.0.1"), code: errcode.HostKey, says: []string{"jump host"}}.try(t, "an unknown jump host", "box")
	for _, setting := range []string{"IdentityFile", "CertificateFile", "UserKnownHostsFile", "IdentityAgent", "Include"} {
		connection{config: service, network: pinOf(s, setting+" "+known[0]), code: errcode.Network}.try(t, setting+" on a service", s.Addr)
	}
}
