package ftp_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/place"
)

// TestServers reads from vsftpd and ProFTPD, which require data connections to resume the TLS
// session of the control connection.
func TestServers(t *testing.T) {
	s := newSite(t)
	dir := filepath.Dir(s.path)
	certificate := newCertificate(t, dir)
	secured := "ssl_enable=YES\nallow_anon_ssl=YES\nforce_anon_logins_ssl=YES\nforce_anon_data_ssl=YES\nrequire_ssl_reuse=YES\n" +
		"ssl_ciphers=HIGH\nrsa_cert_file=" + filepath.Join(dir, "tls.pem") + "\n"
	proftpdTLS := fmt.Sprintf("LoadModule mod_tls.c\nTLSEngine on\nTLSRequired on\nTLSRSACertificateFile %[1]s\nTLSRSACertificateKeyFile %[1]s\n",
		filepath.Join(dir, "tls.pem"))
	for name, start := range map[string]func(t *testing.T) (base string){
		"vsftpd":           func(t *testing.T) string { return "ftp://" + vsftpd(t, dir, "") },
		"vsftpd explicit":  func(t *testing.T) string { return "ftps://" + vsftpd(t, dir, secured) },
		"vsftpd implicit":  func(t *testing.T) string { return "ftps://" + vsftpd(t, dir, secured+"implicit_ssl=YES\n") },
		"proftpd":          func(t *testing.T) string { return "ftp://" + proftpd(t, dir, "") },
		"proftpd explicit": func(t *testing.T) string { return "ftps://" + proftpd(t, dir, proftpdTLS) },
		// Without tickets, the session is resumed by its ID.
		"proftpd TLS 1.2": func(t *testing.T) string { return "ftps://" + proftpd(t, dir, proftpdTLS+"TLSProtocol TLSv1.2\n") },
	} {
		t.Run(name, func(t *testing.T) {
			req := s.all()
			req.URL = start(t) + "/a%20b%25.bin"
			if strings.HasPrefix(name, "vsftpd") {
				req.Headers = nil // anonymous
			}
			req.Network = place.Network{Authorities: certificate}
			first, got := s.open(t, req)
			if !bytes.Equal(got, s.content) || !first.Validator.Strong() {
				t.Errorf("%d bytes, %+v", len(got), first.Validator)
			}
			req.Offset = 1 << 20
			req.Length = 1 << 20
			req.Size = first.Size
			req.Validator = first.Validator
			for range 2 {
				if _, got = s.open(t, req); !bytes.Equal(got, s.content[1<<20:2<<20]) {
					t.Errorf("%d bytes of a part", len(got))
				}
			}
			folder := backend.Location{End: place.End{
				Place:   place.Of(strings.TrimSuffix(req.URL, "a%20b%25.bin")),
				Headers: req.Headers,
				Network: req.Network,
			}}
			listed := backendtest.Paths(s.client.List(t.Context(), folder, backend.ListOptions{Recursive: true}))
			if !slices.Contains(listed, "a b%.bin") || strings.Contains(strings.Join(listed, ""), "!") {
				t.Errorf("the folder has %q", listed)
			}
		})
	}
}

func vsftpd(t *testing.T, dir, more string) (addr string) {
	return backendtest.Serve(t, "vsftpd", func(port string) []string {
		return []string{write0(t, fmt.Sprintf(`listen=YES
background=NO
listen_address=127.0.0.1
listen_port=%s
anonymous_enable=YES
no_anon_password=YES
anon_root=%s
run_as_launching_user=YES
secure_chroot_dir=%s
seccomp_sandbox=NO
anon_world_readable_only=NO
%s`, port, dir, t.TempDir(), more))}
	})
}

// sesame is the hash of the password "sesame".
const sesame = "$5$9vDT4KWQ6XAFDYrj$t2uuY/NAjnU/NWFkw5E00OLKsHQTLanokHJD7aSe9W."

func proftpd(t *testing.T, dir, more string) (addr string) {
	us, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	// The password is the site's password.
	users := write0(t, fmt.Sprintf("bob:%s:%s:%s::%s:/bin/sh\n", sesame, us.Uid, us.Gid, dir))
	return backendtest.Serve(t, "proftpd", func(port string) []string {
		return []string{"-n", "-c", write0(t, fmt.Sprintf(`%[4]s
ServerType standalone
DefaultServer on
DefaultAddress 127.0.0.1
Port %[1]s
UseIPv6 off
PidFile %[2]s/proftpd.pid
ScoreboardFile none
DelayEngine off
WtmpLog off
TransferLog none
SystemLog none
User %[3]s
RequireValidShell off
AuthUserFile %[5]s
AuthOrder mod_auth_file.c
RootLogin on
`, port, dir, us.Username, more, users))}
	})
}

// write0 writes a configuration file that only its owner may read.
func write0(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "conf")
	write(t, path, []byte(text))
	return path
}

// newCertificate writes a certificate for this machine, with its key, to tls.pem.
func newCertificate(t *testing.T, dir string) string {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	made, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: made})
	write(t, filepath.Join(dir, "tls.pem"), append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), certificate...))
	return string(certificate)
}
