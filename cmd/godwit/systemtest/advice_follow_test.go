//go:build integration || race

package systemtest

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/storage/backend/sftp/sftptest"
)

// flagInAdvice matches the advice to add a flag, with the flag's value if that is a placeholder or a fingerprint.
var flagInAdvice = regexp.MustCompile(`(?:use|give|with) (--?[a-z-]+(?: [A-Z][^\s,;.]*)?)`)

// Each command fails. The test runs the commands that its error advises, or else puts the advised flag in
// place of the mistake. The command must then succeed.
func TestAdviceLeadsToSuccess(t *testing.T) {
	for _, c := range []struct{ before, command, mistake string }{
		{"", "remote create partner sftp://bob@$SFTP/~/", "--password sesame"},
		{"remote create partner sftp://bob:old@$SFTP/~/", "remote set partner", "--password sesame"},
		{"", "get $SITE/private --user ann", "--password sesame"},
		{"remote create partner sftp://bob:sesame@$SFTP/~/", "remote set partner --host-key $KEY", ""},
		{"remote create partner sftp://bob:sesame@$SFTP/~/ --server $SERVER", "ls partner: --server $SERVER", ""},
		{"remote create partner sftp://bob:sesame@$SFTP/~/ --server $SERVER", "sync partner:folder $ROOT/copy --server $SERVER", ""},
		{"remote create partner sftp://bob:sesame@$SFTP/~/ --server $SERVER", "cp $ROOT/folder/f partner:copy --server $SERVER", ""},
		{"remote create partner sftp://bob:sesame@$SFTP/~/", "ls partner:", ""},
		{"", "mv s3://one/folder moved", ""},
		{"", "cp s3://one/folder copied", ""},
		{"", "mv sftp://bob:sesame@$SFTP/~/folder moved --host-key $KEY", ""},
	} {
		t.Run(c.command, func(t *testing.T) {
			w := newCopyWorld(t)
			web := site(t, privateFile)
			root := t.TempDir()
			writeFiles(t, root, map[string]string{"folder/f": "1"})
			w.addState(t, []string{"s3://one/folder/f=1", "password=sesame"})
			server := ""
			if strings.Contains(c.command, "$SERVER") {
				server = serveHere(t, root)
			}
			files := sftptest.New(t, root, nil)
			expand := strings.NewReplacer("$SFTP", files.Addr, "$KEY", ssh.FingerprintSHA256(files.HostKey),
				"$SITE", web, "$ROOT", root, "$SERVER", server, "FILE", "password", "USER:PASSWORD", "ann:sesame")
			godwit := func(line string) (int, string) {
				var out lockedBuffer
				code := run(t.Context(), strings.Fields(expand.Replace(line)), http.NoBody, &out, &out)
				return code, out.String()
			}
			if c.before != "" {
				if code, out := godwit(c.before); code != 0 {
					t.Fatalf("%s: exit code %d\n%s", c.before, code, out)
				}
			}
			code, advice := godwit(c.command + " " + c.mistake)
			if code == 0 {
				t.Fatalf("the command succeeds without advice:\n%s", advice)
			}
			var steps []string
			for _, words := range commandsIn(advice) {
				steps = append(steps, strings.Join(words, " "))
			}
			flag := ""
			if m := flagInAdvice.FindStringSubmatch(advice); m != nil && steps == nil {
				flag = m[1]
			}
			for _, step := range append(steps, c.command+" "+flag) {
				if code, out := godwit(step); code != 0 {
					t.Fatalf("the advice was:\n%s%s: exit code %d\n%s", advice, step, code, out)
				}
			}
		})
	}
}

// privateFile serves a file to ann with the password sesame.
func privateFile(w http.ResponseWriter, r *http.Request) {
	if user, password, _ := r.BasicAuth(); user != "ann" || password != "sesame" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	_, _ = io.WriteString(w, "content")
}

func TestStatusAdvisesALoginBeforeARetry(t *testing.T) {
	for _, source := range []string{"$SITE/private", "web:private"} {
		t.Run(source, func(t *testing.T) {
			w := newCopyWorld(t)
			web := site(t, privateFile)
			w.addState(t, []string{"login=ann:sesame"})
			expand := strings.NewReplacer("$SITE", web, "FILE", "login", "USER:PASSWORD", "ann:sesame").Replace
			w.godwit(t, 0, "remote", "create", "web", web+"/")
			failure := w.godwit(t, 1, "get", expand(source), "saved", "--id", "a")
			if strings.Contains(failure, "remote set web --secret-file FILE") != (source == "web:private") {
				t.Errorf("only a remote needs a new secret, but the command says:\n%s", failure)
			}
			status := w.godwit(t, 0, "status")
			for _, words := range commandsIn(status) {
				if !slices.Contains(words, "ack") {
					w.godwit(t, 0, strings.Fields(expand(strings.Join(words, " ")))...)
				}
			}
			if content, err := os.ReadFile("saved"); string(content) != "content" {
				t.Errorf("the file has %q (%v) after the steps of:\n%s", content, err, status)
			}
		})
	}
}

func TestAdviceForSlips(t *testing.T) {
	w := newCopyWorld(t)
	web := site(t, http.NotFound)
	w.addState(t, []string{"app/"})
	for _, c := range []struct {
		command     string
		code        int
		says, omits string
	}{
		{"get urls.txt", 2, "a list of URLs is given with -i", "remote"},
		{"get gopher://127.0.0.1/a", 2, "url.scheme", "-i"},
		{"sync a", 2, "the destination is missing", "approve"},
		{"sync app", 2, "the destination is missing", "approve"},
		{"sync aprove", 2, "did you mean 'godwit sync approve", "destination"},
		{"get $SITE/part-[01-12].csv", 1, "write {01..12}", "Check the URL"},
		{"get $SITE/part-[01-12].csv --globoff", 1, "Check the URL", "ranges"},
		{"ls partner:", 4, "'godwit remote ls --data-dir " + w.data + "'", "'godwit remote ls'"},
	} {
		out := w.exits(t, c.code, strings.Fields(strings.ReplaceAll(c.command, "$SITE", web))...)
		if !strings.Contains(out, c.says) || strings.Contains(out, c.omits) {
			t.Errorf("%s: want %q and no %q in:\n%s", c.command, c.says, c.omits, out)
		}
	}
}
