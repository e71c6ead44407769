package web

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"godwit/internal/hostgate"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/place"
)

// Apache asks for the certificate of a protected path in a second handshake, which it can do only over HTTP/1.1.
func TestClientCertificateForOnePath(t *testing.T) {
	certificate, key := selfSigned(t)
	root := t.TempDir()
	addr := backendtest.Serve(t, "apache2", func(port string) []string {
		var config []byte
		for _, module := range []string{"mpm_event", "authz_core", "ssl", "http2", "alias"} {
			config = fmt.Appendf(config, "LoadModule %[1]s_module /usr/lib/apache2/modules/mod_%[1]s.so\n", module)
		}
		config = fmt.Appendf(config, `ServerName 127.0.0.1
Listen 127.0.0.1:%s
User #65534
Group #65534
PidFile pid
ErrorLog errors
DocumentRoot %q
Protocols h2 http/1.1
SSLEngine on
SSLProtocol TLSv1.2
SSLCertificateFile certificate
SSLCertificateKeyFile key
SSLCACertificateFile certificate
AliasMatch ^/protected/ "%[2]s/file"
<Location /protected>
	SSLVerifyClient require
</Location>
`, port, root)
		for name, content := range map[string]string{"config": string(config), "certificate": certificate, "key": key, "file": "content"} {
			if err := os.WriteFile(filepath.Join(root, name), []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		for _, folder := range []string{filepath.Dir(root), root} { // Apache does not serve as root
			if err := os.Chmod(folder, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		return []string{"-X", "-d", root, "-f", "config"}
	})
	c := newClient(t, nil)
	gates := hostgate.New()
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			req := first("https://" + addr + "/protected/" + strconv.Itoa(i))
			req.Network = place.Network{Authorities: certificate, Certificate: certificate, Key: key}
			r, err := c.Open(gates.Context(t.Context(), hostgate.Call{}), req)
			if err != nil {
				t.Error(err)
				return
			}
			defer r.Body.Close()
			if got, err := io.ReadAll(r.Body); string(got) != "content" || err != nil {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
	all.Wait()
}
