//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/tls"
	"io"
	"log"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/node/config"
	"godwit/node/secret"
)

func TestAdviceForExpiredCertificates(t *testing.T) {
	dir := t.TempDir()
	must := func(_ secret.Bundle, err error) {
		if err != nil {
			t.Error(err)
		}
	}
	past := time.Now().AddDate(-3, 0, 0)
	synctest.Test(t, func(*testing.T) {
		time.Sleep(time.Until(past))
		must(secret.InitAuthority(dir))
		must(secret.IssueNode(dir, "old", nil))
	})
	must(secret.IssueNode(dir, "new", nil))
	for _, tc := range []struct{ server, client, want string }{
		{"old", "new", "Renew the server certificate"},
		{"new", "old", "Your client certificate has expired"},
	} {
		cfg, err := config.Config{KeysDir: filepath.Join(dir, tc.server), DataDir: dir}.Validate()
		if err != nil {
			t.Fatal(err)
		}
		cert, err := config.LoadCertificate(cfg)
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewUnstartedServer(nil)
		server.EnableHTTP2 = true
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.TLS = cert.ForCallers()
		server.TLS.Certificates = []tls.Certificate{*cert.Current()}
		server.StartTLS()
		defer server.Close()
		var out bytes.Buffer
		code := run(t.Context(), []string{"health", "--server", server.URL, "--keys-dir", filepath.Join(dir, tc.client)}, strings.NewReader(""), &out, &out)
		if code != 6 || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%s client, %s server: exit code %d and %q, want 6 and %q", tc.client, tc.server, code, &out, tc.want)
		}
	}
}
