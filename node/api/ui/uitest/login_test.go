//go:build integration

package uitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/storage/backend/sftp/sftptest"
)

func TestAddAnSFTPPartner(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	partner := &server{files: t.TempDir()}
	partner.write(t, "out/a.csv")
	sftp := sftptest.New(t, partner.files, nil)
	fingerprint := ssh.FingerprintSHA256(sftp.HostKey)
	url := "sftp://" + sftptest.User + "@" + sftp.Addr + "/~/out/"
	name := unique("partner")
	p := visit(t, s, "#/remotes")
	p.press("Add a remote")
	p.fill("name", name)
	p.fill("url", url)
	p.fill("secret.password", "wrong")
	p.press("Save")
	p.shows(".fingerprint", fingerprint)
	p.pictures("fingerprint")
	p.until(`!document.querySelector('dialog form').checkValidity()`)
	p.do(evaluate(`document.querySelector('[name^=trust]').click()`))
	p.press("Save")
	p.shows("dialog [role=alert]", "Check the user")
	p.fill("secret.password", sftptest.Password)
	p.fill("url", "") // hides the password
	p.fill("url", url)
	p.press("Save")
	p.press(name)
	if got, err := s.Remote(t.Context(), name); got.GetHostKey() != fingerprint || got.GetUser() != sftptest.User {
		t.Errorf("the remote is %v, %v", got, err)
	}
	if got := p.save("a.csv"); got != "out/a.csv" {
		t.Errorf("the saved file has %q", got)
	}
	p.upload("b.csv")
	p.shows(".outcome", "Uploaded 1 of 1")
	partner.wantFiles(t, "", map[string]string{"out/b.csv": "uploaded"})

	p.press("New")
	p.fill("urls", url+"a.csv")
	p.fill("destination", s.files+"/"+name)
	p.press("Download")
	p.shows(".fingerprint", fingerprint)
	p.press("Trust the server")
	p.fill("user", sftptest.User)
	p.fill("password", sftptest.Password)
	p.press("Log in and retry")
	p.shows("main .badge", "Completed")
}

func TestStatus401AsksForALogin(t *testing.T) {
	t.Parallel()
	const password = "grün: €"
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, got, _ := r.BasicAuth(); user != "bob" || got != password {
			w.Header().Set("WWW-Authenticate", `Basic realm="files"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		_, _ = io.WriteString(w, `<html><title>Index of /</title><body><pre><a href="a.csv">a.csv</a></pre></body></html>`)
	}))
	t.Cleanup(origin.Close)
	s := sharedServer(t)
	name := unique("private")
	s.download(t, name, origin.URL+"/page.html", name+".html")
	p := visit(t, s, "#/transfers/"+name)
	p.fill("user", "bob")
	p.fill("password", password)
	p.pictures("login")
	p.press("Log in and retry")
	p.shows("main .badge", "Completed")

	p.goTo("#/files?from=" + strings.Replace(origin.URL, "//", "//bob@", 1))
	p.press("Log in …")
	p.fill("name", name)
	p.fill("secret.password", password)
	p.press("Save")
	p.shows("#from", "a.csv")
}
