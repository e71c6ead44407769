//go:build integration || race

package systemtest

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
)

// statusServer responds to /NNN with that status, and to all other paths with a small file.
func statusServer(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.WriteHeader(status)
			return
		}
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader("\x00content"))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// outputOf runs a command with a data folder below dir, and returns all that it prints.
func outputOf(t *testing.T, dir string, args ...string) string {
	var stdout, stderr strings.Builder
	run(t.Context(), append(args, "--data-dir", filepath.Join(dir, "data")), nil, &stdout, &stderr)
	return stdout.String() + stderr.String()
}

func TestErrorsNameTheirSubjectAndAdviseOnce(t *testing.T) {
	url := statusServer(t)
	dir := t.TempDir()
	for name, content := range map[string]string{"mine": "mine", "SUMS": strings.Repeat("0", 64) + "  b\n" + strings.Repeat("1", 64) + "  c\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expand := strings.NewReplacer("$URL", url, "$HOST", strings.TrimPrefix(url, "http://"), "$DIR", dir).Replace
	for _, c := range []struct{ command, want string }{
		{"get -fsSL $URL/404?token=sesame $DIR/a", "$URL/404: server responded with 404 Not Found [http.status]\n  Check the URL.\n"},
		{"get -q $URL/418 $DIR/b", "$URL/418: server responded with 418 I'm a teapot [http.status]\n"},
		{"get -q $URL/403 $DIR/c --timeout 600", "$URL/403: server responded with 403 Forbidden [http.status]\n  Check your permissions, and that the signed URL or cookies have not expired. Quote signed URLs so that the shell does not interpret & or %.\n"},
		{"get -q https://$HOST/a $DIR/d --retries 0 --timeout 1d", "https://$HOST/a: the server $HOST responded with plain HTTP instead of TLS; use http:// [tls.handshake]\n"},
		{"get -q $URL/a $DIR/mine", "$DIR/mine already exists [dest.exists]\n  To keep it, pass --if-exists skip. To replace it with $URL/a, pass --if-exists overwrite, or --if-newer to do so unless it is up to date.\n"},
		{"get -q $URL/401 $DIR/g -u ann:pw", "$URL/401: server responded with 401 Unauthorized [http.status]\n  Authentication failed: check the value of --user.\n"},
		{"get -q $URL/a $DIR/e --checksum sha512:abc", "invalid sha512 checksum: expected 128 hex digits, got 3 [checksum.invalid]\n"},
		{"get -q $URL/a $DIR/f --checksum-file $DIR/SUMS", "$DIR/SUMS has no entry for f [checksum.invalid]\n"},
		{"ls $DIR/none/", "$DIR/none/: no such file or folder [source.not_found]\n  Check the source URL or path.\n"},
		{"transfer show nightly", "no transfer with ID nightly [transfer.not_found]\n  Check the ID with 'godwit transfer ls --data-dir $DIR/data'.\n"},
	} {
		if got, want := outputOf(t, dir, strings.Fields(expand(c.command))...), "godwit: "+expand(c.want); got != want {
			t.Errorf("%s:\ngot  %q\nwant %q", c.command, got, want)
		}
	}
}

func TestListSummarySaysWhatWasDownloaded(t *testing.T) {
	url := statusServer(t)
	dir := t.TempDir()
	list := filepath.Join(dir, "list")
	for _, c := range []struct{ names, want string }{
		{"a b", `^2/2 files, 16 B: 2 downloaded, 0 kept  \S+ \(.*/s\)\n$`},
		{"a b", `^2/2 files, 16 B: 0 downloaded, 2 kept  \S+\n$`},
		{"a b c", `^3/3 files, 24 B: 1 downloaded \(8 B\), 2 kept `},
		{"a 404", `^1/2 files, 1 failed, 8 B: 0 downloaded, 1 kept .*\n.*/out/404: .*/404: server responded with 404`},
	} {
		if err := os.WriteFile(list, []byte(url+"/"+strings.ReplaceAll(c.names, " ", "\n"+url+"/")), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := outputOf(t, dir, "get", "-i", list, dir+"/out/", "--if-newer", "--no-progress"); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s: got %q, want %s", c.names, got, c.want)
		}
	}
}

// The test sends SIGHUP to its own process, which ends unless the node catches the signal.
func TestHangupDoesNotStopANodeWithoutFiles(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	stdout, written := io.Pipe()
	exit := make(chan int)
	args := []string{"serve", "--data-dir", t.TempDir(), "--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0"}
	go func() {
		code := run(ctx, args, nil, written, io.Discard)
		written.Close()
		exit <- code
	}()
	api, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatalf("serve ended with exit code %d", <-exit)
	}
	if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
		t.Error(err)
	}
	// The signal would interrupt a command in this process, so the test uses a client.
	c, err := client.New(client.Config{Servers: []string{strings.TrimSpace(api)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range c.Syncs(ctx) {
		if err != nil {
			t.Errorf("after SIGHUP: %v", err)
		}
	}
	stop()
	if code := <-exit; code != 0 {
		t.Errorf("serve ended with exit code %d", code)
	}
}

func TestServeLogsTheAddressOfItsPage(t *testing.T) {
	for flag, want := range map[string]bool{"--no-ui=false": true, "--no-ui": false} {
		ctx, stop := context.WithCancel(t.Context())
		var stdout strings.Builder
		stderr, written := io.Pipe()
		args := []string{"serve", flag, "--data-dir", t.TempDir(), "--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0"}
		go func() {
			run(ctx, args, nil, &stdout, written)
			written.Close()
		}()
		var log strings.Builder
		for lines := bufio.NewScanner(stderr); lines.Scan(); {
			log.WriteString(lines.Text())
			if strings.Contains(lines.Text(), "node is ready") {
				stop()
			}
		}
		stop()
		page := strings.TrimSpace(stdout.String()) + "/ui/"
		if got := strings.Contains(log.String(), page); got != want {
			t.Errorf("with %s, the log has %s: %t, want %t\n%s", flag, page, got, want, log.String())
		}
	}
}

func TestSyncPrintsTheSecretOfItsWebhookOnce(t *testing.T) {
	w := newCopyWorld(t)
	hook := site(t, func(http.ResponseWriter, *http.Request) {})
	w.addState(t, []string{"a/f=1"})
	w.succeeds(t, "sync", "a", "b")
	wantInOutput(t, w.exits(t, 0, "sync", "a", "b", "--webhook", hook), "whsec_")
	if out := w.exits(t, 0, "sync", "a", "b", "--webhook", hook); strings.Contains(out, "whsec_") {
		t.Errorf("the secret is printed again:\n%s", out)
	}
}

func TestMessagesNameTheRightPlace(t *testing.T) {
	playSituations(t, []situation{
		{name: "name that is no key", before: "a/caf\xe9=1 a/b=2", commands: "put a s3://one/", code: 2, says: `a/caf\xe9`},
		{name: "missing bucket", before: "f=1", commands: "cp f s3://missing/", code: 1, says: "godwit: s3://missing/f: "},
		{
			name:     "listed files of one name",
			before:   "a/f=1 b/f=2 list=b/f",
			commands: "put a/f -i list s3://one/ --if-exists overwrite",
			code:     2,
			says:     "without their parent folders",
		},
		{name: "missing DST", before: "a/", commands: "check a b", code: 4, says: "[dest.missing]"},
		{
			name:     "archive",
			before:   "a/f=1",
			commands: "sync a b --archive-dir c",
			says:     "1 moved to the archive folder",
			after:    "a/ b/f=1 c/f=1",
		},
	})
}

func TestPartSizeBelowTheMinimumOfAStore(t *testing.T) {
	w := newCopyWorld(t)
	serveStore(t, "gs").use(t)
	source := fileWith(t, "text")
	for _, command := range []string{"put", "cp"} {
		wantInOutput(t, w.exits(t, 2, command, source, "gs://bucket/", "--part-size", "128KiB"), "part_size.invalid")
	}
}

func TestOutputOmitsWhatWouldMislead(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	w.addState(t, []string{"a/f=1", "other/g=2"})
	for _, c := range []struct {
		command     string
		code        int
		says, omits string
	}{
		{"cp -r a/ other/ b", 0, "1 new", "extra"},
		{"sync a b --delete", 5, "1 file found", "1 files"},
		{"sync a b --delete=all --max-delete 0", 5, "1 file would", "1 files would"},
	} {
		out := w.godwit(t, c.code, strings.Fields(c.command)...)
		if !strings.Contains(out, c.says) || strings.Contains(out, c.omits) {
			t.Errorf("%s: want %q and no %q in:\n%s", c.command, c.says, c.omits, out)
		}
	}
}

func TestTaskNamesItsSync(t *testing.T) {
	w := newCopyWorld(t)
	hook := site(t, func(http.ResponseWriter, *http.Request) {})
	w.addState(t, []string{"a/f=1"})
	w.godwit(t, 0, "sync", "create", "nightly", "a", "b", "--webhook", hook)
	w.godwit(t, 0, "sync", "run", "nightly")
	list := w.godwit(t, 0, "task", "ls")
	wantInOutput(t, list, "nightly")
	id := regexp.MustCompile(`sync_\w+`).FindString(list)
	wantInOutput(t, w.godwit(t, 0, "task", "show", id), "nightly")
}

// stopAt cancels a command when it has written a text.
type stopAt struct {
	text string
	stop context.CancelFunc
}

func (s stopAt) Write(p []byte) (int, error) {
	if strings.Contains(string(p), s.text) {
		s.stop()
	}
	return len(p), nil
}

func TestCompletionWaitSaysWhyItsTaskIsPending(t *testing.T) {
	speedtest.Full(t)
	w := newCopyWorld(t)
	url := statusServer(t)
	w.godwit(t, 0, "completion", "create", "g", "--webhook", url+"/503")
	w.godwit(t, 0, "get", url+"/f", t.TempDir()+"/f", "--completion-group", "g")
	w.godwit(t, 0, "completion", "enable", "g")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	run(ctx, []string{"completion", "wait", "g", "--timeout", "30s", "--data-dir", w.data}, nil, io.Discard, stopAt{"[webhook.status]", stop})
	if ctx.Err() == nil {
		t.Error("the refusal of the receiver is not shown")
	}
}
