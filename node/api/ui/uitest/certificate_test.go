//go:build integration

package uitest

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"godwit/internal/speedtest"
	"godwit/node/secret"
)

// selectCertificate is a browser profile that chooses a client certificate without a dialog.
const selectCertificate = `{"profile": {"content_settings": {"exceptions": {"auto_select_certificate": {
	"https://127.0.0.1:*,*": {"setting": {"filters": [{}]}}
}}}}}`

// browserFor starts a browser that trusts a node. It imports a client's certificate as the manual says, unless that is nil.
func browserFor(t *testing.T, node secret.Bundle, client *secret.Bundle) *tab {
	t.Helper()
	home := t.TempDir()
	if client != nil {
		database := filepath.Join(home, ".pki", "nssdb")
		check(t, os.MkdirAll(database, 0o700))
		archive := filepath.Join(home, "client.p12")
		for _, line := range [][]string{
			{"openssl", "pkcs12", "-export", "-in", client.Path(secret.ClientCert), "-inkey", client.Path(secret.ClientKey), "-out", archive, "-passout", "pass:secret"},
			{"certutil", "-N", "-d", "sql:" + database, "--empty-password"},
			{"pk12util", "-i", archive, "-d", "sql:" + database, "-W", "secret"},
		} {
			if out, err := exec.CommandContext(t.Context(), speedtest.Program(t, line[0]), line[1:]...).CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", line[0], err, out)
			}
		}
	}
	profile := filepath.Join(home, "profile")
	check(t, os.MkdirAll(filepath.Join(profile, "Default"), 0o700))
	check(t, os.WriteFile(filepath.Join(profile, "Default", "Preferences"), []byte(selectCertificate), 0o600))
	pair, err := tls.LoadX509KeyPair(node.Path(secret.NodeCert), node.Path(secret.NodeKey))
	check(t, err)
	key := sha256.Sum256(pair.Leaf.RawSubjectPublicKeyInfo)
	b := &chromium{options: []chromedp.ExecAllocatorOption{
		chromedp.Env("HOME=" + home), chromedp.UserDataDir(profile),
		chromedp.Flag("ignore-certificate-errors-spki-list", base64.StdEncoding.EncodeToString(key[:])),
	}}
	t.Cleanup(func() {
		_ = chromedp.Cancel(b.ctx) // waits until the browser has stopped writing to its folder
		b.close()
	})
	b.start(t)
	return &tab{t: t, ctx: b.ctx}
}

func TestClientCertificate(t *testing.T) {
	t.Parallel()
	keys := t.TempDir()
	_, err := secret.InitAuthority(keys)
	check(t, err)
	node, err := secret.IssueNode(keys, "n1", nil)
	check(t, err)
	client, err := secret.IssueClient(keys, "ann")
	check(t, err)
	token, err := os.ReadFile(client.Path(secret.TokenFile))
	check(t, err)
	s := newServer(t, "n1", "tls-cert: "+node.Path(secret.NodeCert), "tls-key: "+node.Path(secret.NodeKey),
		"tls-ca: "+node.Path(secret.AuthorityCert), "api-token-file: "+node.Path(secret.TokenFile))
	page := strings.Replace(s.url, "http", "https", 1) + "/ui/#/files?from=" + s.files + "/"

	p := browserFor(t, node, nil)
	p.do(chromedp.Navigate(page))
	p.shows("main", "client certificate")

	p = browserFor(t, node, &client)
	p.do(chromedp.Navigate(page))
	p.signIn(strings.TrimSpace(string(token)))
	p.upload("sent.txt")
	p.shows(".outcome", "Uploaded 1 of 1")
	s.wantFiles(t, "", map[string]string{"sent.txt": "uploaded"})
	p.press("Activity")
	p.rowShows("sent.txt", "Completed")
}
