//go:build integration || race

package systemtest

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/storage/backend/sftp/sftptest"
)

// flagInAdvice matches the advice to add a flag, with the flag's value if that is a placeholder or a fingerprint.
var flagInAdvice = regexp.MustCompile(`(?:[Uu]se|with|username:) (--?[a-z-]+(?: [A-Z][^\s,;.]*)?)`)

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
		{"remote create partner sftp://bob:old@$SFTP/~/ --host-key $KEY", "ls partner:", ""},
		{"remote create partner sftp://bob:old@$SFTP/~/ --host-key $KEY", "sync partner:folder copy", ""},
		{"remote create partner sftp://bob:old@$SFTP/~/ --host-key $KEY", "get partner:folder/f copy", ""},
		{"", "mv s3://one/folder moved", ""},
		{"", "cp s3://one/folder copied", ""},
		{"", "mv sftp://bob:sesame@$SFTP/~/folder moved --stable-for 0 --host-key $KEY", ""},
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

const guardToken = "open-sesame"

// guardedFolder serves a folder with the file f to ann, to guardToken, and to a fresh link. Below /403/ it refuses with that status.
func guardedFolder(w http.ResponseWriter, r *http.Request) {
	user, password, _ := r.BasicAuth()
	known := user+":"+password == "ann:sesame" || r.Header.Get("Authorization") == guardToken
	switch allowed := known || r.URL.RawQuery == "fresh" || r.TLS != nil; {
	case !allowed && strings.HasPrefix(r.URL.Path, "/403/"):
		w.WriteHeader(http.StatusForbidden)
	case !allowed:
		w.WriteHeader(http.StatusUnauthorized)
	case strings.HasSuffix(r.URL.Path, "/"):
		_, _ = io.WriteString(w, `<html><title>Index of `+r.URL.Path+`</title><a href="f">f</a></html>`)
	default:
		_, _ = io.WriteString(w, "content")
	}
}

// A plain retry fails again, and names the same repair as the status. After the repair, the retry succeeds.
func TestRefusedWorkIsRepairedBeforeItsRetry(t *testing.T) {
	for command, repair := range map[string]string{
		"get $SITE/401/f saved/f --id a":     "transfer set a --user USER:PASSWORD",
		"get $SITE/403/f saved/f --id a":     "transfer set a --user USER:PASSWORD",
		"get $SITE/403/f?old saved/f --id a": "transfer set a --url NEW_URL",
		"get web:401/f saved/f --id a":       "remote set web --secret-file FILE",
		"get private:f saved/f --id a":       "remote set private --cacert FILE",
		"sync create a $SITE/401/ saved":     "sync set a --user USER:PASSWORD",
		"sync create a $SITE/403/ saved":     "sync set a --user USER:PASSWORD",
		"sync create a web:401/ saved":       "remote set web --secret-file FILE",
		"sync create a private: saved":       "remote set private --cacert FILE",
	} {
		t.Run(command, func(t *testing.T) {
			w := newCopyWorld(t)
			web := site(t, guardedFolder)
			private := privateSite(t)
			w.addState(t, []string{"login=ann:sesame"})
			expand := strings.NewReplacer("$SITE", web, "-file FILE", "-file login", "FILE", "ca.pem",
				"USER:PASSWORD", "ann:sesame", "NEW_URL", web+"/403/f?fresh").Replace
			godwit := func(line string) (int, string) {
				var out lockedBuffer
				return run(t.Context(), append(strings.Fields(expand(line)), "--data-dir", w.data), http.NoBody, &out, &out), out.String()
			}
			w.godwit(t, 0, "remote", "create", "web", web+"/")
			w.godwit(t, 0, "remote", "create", "private", private+"/")
			_, first := godwit(command)
			if strings.Contains(first, "remote set web --secret-file FILE") != strings.HasPrefix(command, "get web:") {
				t.Errorf("only a remote needs a new secret, but the command says:\n%s", first)
			}
			retry := "transfer retry a"
			if strings.HasPrefix(command, "sync") {
				retry = "sync run a"
			}
			if code, out := godwit(retry); code == 0 || !strings.Contains(out, "godwit "+repair) {
				t.Errorf("a plain retry exits with %d, and should advise %q:\n%s", code, repair, out)
			}
			status := w.godwit(t, 0, "status")
			_, next, _ := strings.Cut(status, "next: godwit ")
			next, _, _ = strings.Cut(next, "\n")
			if !strings.HasPrefix(next, repair) || !strings.Contains(status, "godwit "+retry) {
				t.Fatalf("want %q, and then %q:\n%s", repair, retry, status)
			}
			for _, step := range []string{next, retry} {
				if code, out := godwit(step); code != 0 || strings.Contains(out, "responded with") || strings.Contains(out, "unknown CA") {
					t.Fatalf("%s: exit code %d, or the old error:\n%s", step, code, out)
				}
			}
			if content, err := os.ReadFile("saved/f"); string(content) != "content" {
				t.Errorf("the file has %q (%v)", content, err)
			}
		})
	}
}

// The user has come back to work that a plain retry cannot finish. Its row says so, and the advice succeeds.
func TestStatusAdvisesEachKindOfLogin(t *testing.T) {
	for _, c := range []struct{ command, says, remedy string }{
		{"get $SITE/401/f saved/f --id a", "for a token, set -H", "transfer set a -H Authorization:$TOKEN\ntransfer retry a"},
		{"get $SITE/401/f?id=7 saved/f --id a", "set --user or -H", "transfer set a -u ann:sesame\ntransfer retry a"},
		{"get sftp://bob:old@$SFTP/~/d/f saved/f --id a --host-key $KEY", "set a --user USER:PASSWORD", "transfer set a --user bob:sesame\ntransfer retry a"},
		{"get sftp://bob@$SFTP/~/d/f saved/f --id a --host-key $KEY", "set a --user USER:PASSWORD", "transfer set a --user bob:sesame\ntransfer retry a"},
		{"sync create a sftp://bob:old@$SFTP/~/d saved --host-key $KEY\nsync run a", "sync set a --user USER:PASSWORD", "sync set a --user bob:sesame\nsync run a"},
		{
			"cp $SITE/401/f sftp://bob:sesame@$SFTP/~/saved/f --dest-host-key $KEY", "valid source credentials",
			"cp $SITE/401/f sftp://bob:sesame@$SFTP/~/saved/f --dest-host-key $KEY --source-user ann:sesame",
		},
		{
			"sync create a $SITE/401/ sftp://bob:sesame@$SFTP/~/saved --dest-host-key $KEY\nsync run a", "sync set a --source-user USER:PASSWORD --dest-user",
			"sync set a --source-user ann:sesame\nsync run a",
		},
	} {
		t.Run(c.command, func(t *testing.T) {
			w := newCopyWorld(t)
			web := site(t, guardedFolder)
			root := t.TempDir()
			t.Chdir(root)
			writeFiles(t, root, map[string]string{"d/f": "content"})
			files := sftptest.New(t, root, nil)
			expand := strings.NewReplacer("$SITE", web, "$SFTP", files.Addr, "$KEY", ssh.FingerprintSHA256(files.HostKey), "$TOKEN", guardToken).Replace
			var out lockedBuffer
			for step := range strings.Lines(c.command) {
				run(t.Context(), append(strings.Fields(expand(step)), "--data-dir", w.data), http.NoBody, &out, &out)
			}
			if strings.HasSuffix(c.command, "sync run a") && !strings.Contains(out.String(), c.says) {
				t.Errorf("sync run does not advise %q:\n%s", c.says, out.String())
			}
			if status := w.godwit(t, 0, "status"); !strings.Contains(status, c.says) {
				t.Errorf("the status lacks %q:\n%s", c.says, status)
			}
			for step := range strings.Lines(c.remedy) {
				w.godwit(t, 0, strings.Fields(expand(step))...)
			}
			if status := w.godwit(t, 0, "status"); strings.Contains(status, "Needs attention") {
				t.Errorf("the finished work still needs attention:\n%s", status)
			}
			if content, err := os.ReadFile("saved/f"); string(content) != "content" {
				t.Errorf("the file has %q (%v)", content, err)
			}
		})
	}
}

// privateSite serves guardedFolder with a certificate of the CA in ca.pem, and returns its URL.
func privateSite(t *testing.T) string {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(guardedFolder))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	writeFiles(t, ".", map[string]string{"ca.pem": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))})
	return server.URL
}

func TestOnlyAnUnknownCAAsksForCACert(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	url := privateSite(t) + "/f"
	if out := w.godwit(t, 1, "get", strings.Replace(url, "127.0.0.1", "localhost", 1)); strings.Contains(out, "cacert") || !strings.Contains(out, "use a host name") {
		t.Errorf("the advice for the certificate of another host is:\n%s", out)
	}
	w.godwit(t, 1, "get", url)
	if out := w.godwit(t, 0, "status"); !strings.Contains(out, "run the original command with --cacert FILE") || strings.Contains(out, "transfer retry") {
		t.Errorf("the advice for an unknown CA is:\n%s", out)
	}
	if out := w.godwit(t, 0, "get", url, "--cacert", "ca.pem"); strings.Contains(out, "unknown CA") {
		t.Errorf("the old error is repeated:\n%s", out)
	}
}

// The login of a remote takes precedence, so no other value of --user can help.
func TestRefusedRemoteIsRepairedInTheRemote(t *testing.T) {
	for command, code := range map[string]int{
		"ls web:401/":           3,
		"sync web:401/ saved":   3,
		"sync web:403/ saved":   3,
		"get web:401/f saved/f": 1,
	} {
		t.Run(command, func(t *testing.T) {
			w := newCopyWorld(t)
			web := site(t, guardedFolder)
			w.addState(t, []string{"old=ann:old", "new=ann:sesame"})
			w.godwit(t, 0, "remote", "create", "web", web+"/", "--secret-file", "old")
			if out := w.godwit(t, code, strings.Fields(command)...); !strings.Contains(out, "godwit remote set web --secret-file FILE") {
				t.Errorf("the advice is:\n%s", out)
			}
			w.godwit(t, 0, "remote", "set", "web", "--secret-file", "new")
			w.godwit(t, 0, strings.Fields(command)...)
		})
	}
}

func TestUploadRepeatedWithItsCANeedsNoAttention(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	w.addState(t, []string{"f=content"})
	url := privateSite(t) + "/f"
	w.godwit(t, 1, "put", "f", url)
	w.godwit(t, 0, "put", "f", url, "--cacert", "ca.pem")
	if status := w.godwit(t, 0, "status"); strings.Contains(status, "Needs attention") {
		t.Errorf("the replaced upload still needs attention:\n%s", status)
	}
}

// A user who reads that a transfer continues walks away.
func TestTransferThatNoNodeAcceptedIsNotSaidToContinue(t *testing.T) {
	root := t.TempDir()
	server := serveHere(t, root, "--name", "only")
	godwit := func(args ...string) (int, string) {
		var out lockedBuffer
		code := run(t.Context(), append(args, "--server", server), http.NoBody, &out, &out)
		return code, out.String()
	}
	if code, out := godwit("node", "drain", "only"); code != 0 {
		t.Fatalf("drain: exit code %d\n%s", code, out)
	}
	code, out := godwit("get", site(t, guardedFolder)+"/f?fresh", root+"/f", "--timeout", "500ms")
	if code != 10 || strings.Contains(out, "still running") || strings.Contains(out, "automatically") || strings.Contains(out, "Continuing") || !strings.Contains(out, "run the same command again") {
		t.Errorf("get: exit code %d\n%s", code, out)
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
		{"get urls.txt", 2, "use -i FILE to download a list", "remote"},
		{"get gopher://127.0.0.1/a", 2, "url.scheme", "-i"},
		{"sync a", 2, "missing destination", "approve"},
		{"sync app", 2, "missing destination", "approve"},
		{"sync aprove", 2, "did you mean 'godwit sync approve", "destination"},
		{"get $SITE/part-[01-12].csv", 1, "instead: {01..12}", "Check the URL"},
		{"get $SITE/part-[01-12].csv --globoff", 1, "Check the URL", "Ranges"},
		{"ls partner:", 4, "'godwit remote ls --data-dir " + w.data + "'", "'godwit remote ls'"},
	} {
		out := w.exits(t, c.code, strings.Fields(strings.ReplaceAll(c.command, "$SITE", web))...)
		if !strings.Contains(out, c.says) || strings.Contains(out, c.omits) {
			t.Errorf("%s: want %q and no %q in:\n%s", c.command, c.says, c.omits, out)
		}
	}
}

// A hint of a node or an error code reaches the same data folder, but a name that looks like a hint stays as it is.
func TestOnlyHintsGetTheTargetFlags(t *testing.T) {
	w := newCopyWorld(t)
	web := site(t, http.NotFound)
	flags := " --data-dir " + w.data
	w.godwit(t, 0, "sync", "create", "a", web+"/", "copy")
	for command, want := range map[string]string{
		"transfer show b": "'godwit transfer ls" + flags + "'",
		"sync report a":   "'godwit sync show a" + flags + "'",
	} {
		var out lockedBuffer
		run(t.Context(), strings.Fields(command+flags), http.NoBody, &out, &out)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %q in:\n%s", command, want, out.String())
		}
	}
	for _, name := range []string{"x: godwit transfer rm y", "x; see 'godwit transfer rm y'"} {
		mustWrite(t, name, "taken")
		var out lockedBuffer
		run(t.Context(), []string{"get", web + "/g", name, "--data-dir", w.data}, http.NoBody, &out, &out)
		if !strings.Contains(out.String(), name) || strings.Contains(out.String(), "rm y"+flags) {
			t.Errorf("the name %q was changed:\n%s", name, out.String())
		}
	}
}

func TestHintsRepeatTheCredentialFlags(t *testing.T) {
	root := t.TempDir()
	token := root + "/token"
	mustWrite(t, token, strings.Repeat("sesame", 8))
	flags := " --server " + serveHere(t, root) + " --api-token-file " + token
	godwit := func(line string) string {
		var out lockedBuffer
		run(t.Context(), strings.Fields(line+flags), http.NoBody, &out, &out)
		return out.String()
	}
	writeFiles(t, root, map[string]string{"in/f": "1"})
	godwit("sync create a " + root + "/in " + root + "/out --delete --exclude x")
	if out := godwit("sync set a --exclude y"); !strings.Contains(out, "--unset exclude --exclude y"+flags+"\n") {
		t.Errorf("the suggested command lacks%s:\n%s", flags, out)
	}
	if out := godwit("sync set a --unknown"); strings.Contains(out, "--server") {
		t.Errorf("help needs no server:\n%s", out)
	}
}
