//go:build integration

package uitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
)

func TestAddTestEditAndRemoveARemote(t *testing.T) {
	t.Parallel()
	const password = " open sesame "
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, got, _ := r.BasicAuth(); user != "bob" || got != password {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_, _ = io.WriteString(w, `<html><title>Index of /</title><body><pre><a href="a.csv">a.csv</a></pre></body></html>`)
	}))
	t.Cleanup(origin.Close)
	name := unique("box")
	s := sharedServer(t)
	p := visit(t, s, "#/remotes")
	p.press("Add a remote")
	p.fill("name", name)
	p.fill("url", origin.URL)
	p.fill("secret.password", "wrong")
	p.press("Save")
	p.blames("user", "")
	p.fill("user", "bob")
	p.press("Save")
	p.press("Test " + name)
	p.rowShows(name, "Failed")

	p.press("Edit " + name)
	p.fill("secret.password", password)
	p.press("Save")
	p.rowShows(name, "Not tested")

	p.press("Edit " + name)
	if value[bool](p, `document.body.innerText.includes('sesame') || document.querySelector('[type=password]').value !== ''`) {
		t.Error("the page has the secret")
	}
	p.fill("secret.token", " ") // a stray space is no new secret
	p.do(evaluate(`document.querySelector('[name=readOnly]').click()`))
	p.press("Save")
	p.rowShows(name, "read-only")
	p.press("Test " + name)
	p.rowShows(name, "Can be listed") // the secret was kept
	p.press(name)
	p.shows("#from", "a.csv")
	p.goTo("#/files/copy?from=" + name + ":&to=" + s.files + "/" + name)
	p.press("Dry run") // its report does not keep the remote in use
	p.shows(".preview", "1 file would be added")
	p.press("Cancel")

	p.press("Remotes")
	p.press("Remove " + name)
	p.press("Remove")
	p.until(`!document.querySelector('dialog') && !%s`, control(name))
}

// addRemote adds and tests a remote with the values of its fields.
func (p *tab) addRemote(name, url string, fields map[string]string) {
	p.t.Helper()
	p.press("Add a remote")
	p.fill("name", name)
	p.fill("url", url)
	for field, text := range fields {
		p.fill(field, text)
	}
	p.press("Save")
	p.press("Test " + name)
	p.rowShows(name, "Can be listed")
}

func TestMoveFromSFTPToS3AndBack(t *testing.T) {
	t.Parallel()
	partner := &server{files: t.TempDir()}
	const file = oddName + "/" + oddName
	partner.write(t, "out/"+file)
	yesterday := time.Now().Add(-24 * time.Hour) // a move waits for a fresh file
	check(t, os.Chtimes(filepath.Join(partner.files, "out", file), yesterday, yesterday))
	sftp := sftptest.New(t, partner.files, nil)
	bucket := s3test.NewFake(t)
	p := visit(t, newServer(t, "n1"), "#/remotes")
	p.addRemote("box", "sftp://"+sftp.Addr+"/~/", map[string]string{
		"user": sftptest.User, "secret.password": sftptest.Password, "hostKey": ssh.FingerprintSHA256(sftp.HostKey),
	})
	p.addRemote("lake", "s3://data/", map[string]string{
		"s3.endpoint": bucket.Endpoint, "secret.accessKeyId": s3test.AccessKey, "secret.secretAccessKey": s3test.SecretKey,
	})
	move := func() {
		p.press("Move …")
		p.press("Dry run")
		p.press("Move now")
		p.shows(".summary", "Completed")
	}
	p.goTo("#/files?from=box:out&to=lake:")
	move()
	if objects := bucket.Objects(); string(objects["data/"+file]) != "out/"+file {
		t.Errorf("the bucket has %q", objects)
	}
	p.goTo("#/files?from=lake:&to=box:back")
	p.upload("sent.txt")
	if got := p.save("sent.txt"); got != "uploaded" {
		t.Errorf("the saved object has %q", got)
	}
	p.open("from", oddName+"/")
	p.press("Select " + oddName)
	move()
	partner.wantFiles(t, "", map[string]string{"out/" + file: "", "back/" + oddName: "out/" + file})
}

func TestEditKeepsOtherSettingsOfARemote(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("lake")
	_, err := s.CreateRemote(t.Context(), &pb.Remote{
		Name: name, Url: "s3://data/", S3: &pb.S3Settings{Endpoint: nowhere, Addressing: "path"},
		Secret: &pb.RemoteSecret{AccessKeyId: "id", SecretAccessKey: "secret"},
	})
	check(t, err)
	p := visit(t, s, "#/remotes")
	p.press("Edit " + name)
	p.fill("s3.region", "eu-west-1")
	p.do(evaluate(`document.querySelector('[name=clearSecret]').click()`))
	p.picture("remote-dialog")
	p.press("Save")
	p.rowShows(name, "none")
	got, err := s.Remote(t.Context(), name)
	check(t, err)
	if got.GetS3().GetRegion() != "eu-west-1" || got.GetS3().GetAddressing() != "path" {
		t.Errorf("the remote is %v", got)
	}
}

func TestRemoteShowsTheTestOfItsDialog(t *testing.T) {
	t.Parallel()
	sftp := sftptest.New(t, t.TempDir(), nil)
	name := unique("tried")
	p := visit(t, sharedServer(t), "#/remotes")
	p.press("Add a remote")
	p.fill("name", name)
	p.fill("url", "sftp://"+sftptest.User+"@"+sftp.Addr+"/~/")
	p.fill("secret.password", sftptest.Password)
	p.fill("hostKey", ssh.FingerprintSHA256(sftp.HostKey))
	p.press("Save")
	p.rowShows(name, "Can be listed")

	p.press("Edit " + name)
	p.fill("secret.password", "wrong")
	p.press("Save")
	p.until(`((box) => (box?.click(), box))(document.querySelector('[name=untested]'))`)
	p.press("Save")
	p.rowShows(name, "Not tested")
}

func TestCopyFromOpenSSHToVersity(t *testing.T) {
	t.Parallel()
	speedtest.Program(t, "sshd")
	sshd, err := sftptest.StartOpenSSH(t.TempDir())
	check(t, err)
	t.Cleanup(sshd.Close)
	partner := &server{files: t.TempDir()}
	partner.write(t, "out/t 12:30.log")
	s3 := s3test.StartVersity(t)
	bucket := &server{files: filepath.Join(s3.Dir, s3.Bucket(t, "data"))}
	p := visit(t, newServer(t, "n1"), "#/remotes")
	p.addRemote("box", "sftp://"+sshd.Addr+partner.files+"/", map[string]string{"user": sshd.User, "secret.privateKey": sshd.Key, "hostKey": sshd.HostKey})
	p.addRemote("lake", "s3://data/", map[string]string{
		"s3.endpoint": s3.Endpoint, "secret.accessKeyId": s3test.AccessKey, "secret.secretAccessKey": s3test.SecretKey,
	})
	p.goTo("#/files?from=box:out&to=lake:")
	p.upload("sent.txt")
	p.shows(".outcome", "Uploaded 1 of 1")
	p.press("Copy …")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	bucket.wantFiles(t, "", map[string]string{"t 12:30.log": "out/t 12:30.log", "sent.txt": "uploaded"})
	p.goTo("#/files?from=lake:")
	if got := p.save("sent.txt"); got != "uploaded" {
		t.Errorf("the saved object has %q", got)
	}
}
