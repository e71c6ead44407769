//go:build integration

package chaos

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"godwit/chaos/nodes"
	"godwit/storage/backend/webtest"
)

// The tests of this file run the programs in the folder examples.

// buildExamples puts the examples beside godwit.
var buildExamples = sync.OnceValue(func() error {
	build := exec.CommandContext(context.Background(), "go", "build", "-ldflags=-w", "-o", built.folder, "godwit/examples/...")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the examples: %w\n%s", err, out)
	}
	return nil
})

// visitor is a laptop with the examples and a desktop. Its web server $SITE adds these to the held origin:
//
//	/flaky/NAME      is not found at first
//	/link/NAME       responds with a link to NAME; the first link has already expired
//	/form/NAME       accepts a form with the caption "Holiday" as an upload of NAME
//	/notifications   shows what a service sends to the channel desktop
type visitor struct {
	*laptop
	site string
	// Links are numbered. Those up to expired are refused.
	issued, expired atomic.Int64
	failed          sync.Map
}

func newVisitor(l *laptop) *visitor {
	l.check(buildExamples())
	v := &visitor{laptop: l}
	v.expired.Store(1)
	site := httptest.NewServer(v)
	l.t.Cleanup(func() {
		l.release()
		site.Close()
	})
	v.site = site.URL
	l.data = l.path(".godwit")
	l.env = append(l.env, "SITE="+site.URL, "DISPLAY=:0")
	l.writeText("bin/notify-send", "#!/bin/sh\n"+`echo "$*" >>`+l.path("shown"))
	return v
}

func (v *visitor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind, name := path.Split(r.URL.Path)
	_, requested := v.failed.LoadOrStore(r.URL.Path, true)
	link, notLink := strconv.ParseInt(r.URL.Query().Get("link"), 10, 64)
	switch {
	case kind == "/flaky/" && !requested:
		http.NotFound(w, r)
	case kind == "/link/":
		fmt.Fprintf(w, "%s/%s?link=%d", v.site, name, v.issued.Add(1))
	case notLink == nil && link <= v.expired.Load():
		w.WriteHeader(http.StatusForbidden)
	case name == "notifications":
		text, _ := io.ReadAll(r.Body)
		os.WriteFile(v.path("shown"), append([]byte(v.text("shown")), text...), 0o600)
	case kind == "/form/":
		file, _, err := r.FormFile("file")
		if err != nil || r.FormValue("caption") != "Holiday" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		io.Copy(io.Discard, r.Body) // the server notices a closed connection only after the end of the body
		v.ServeHTTP(w, httptest.NewRequestWithContext(r.Context(), http.MethodPut, "/"+name, file))
	case r.Method == http.MethodPut:
		v.heldOrigin.ServeHTTP(w, r)
		fmt.Fprint(w, "thank you")
	default:
		v.heldOrigin.ServeHTTP(w, r)
	}
}

// text returns the content of a file, or "".
func (v *visitor) text(name string) string {
	content, _ := os.ReadFile(v.path(name))
	return string(content)
}

// startService returns the flag with which an example uses a new service.
func (v *visitor) startService() string {
	address := webtest.FreeAddress()
	v.writeText("service.yaml", fmt.Sprintf(`
commands: {finish: {argv: [%q, -server, "http://%s"]}}
channels: {desktop: {webhook: "%s/notifications"}}
`, path.Join(built.folder, "completion"), address, v.site))
	return "-server " + serve(v.t, nil, "--api-addr", address, "--file-root", v.home, "--config", v.path("service.yaml")).url
}

// awaitOnce waits until a file has a text, and no background process is left that could add it again.
func (v *visitor) awaitOnce(name, text string) {
	v.t.Helper()
	v.until(name+" has "+text, func() bool { return strings.Contains(v.text(name), text) })
	v.awaitQuiet()
	if got := v.text(name); strings.Count(got, text) != 1 {
		v.t.Errorf("%s has %q, want %q once", name, got, text)
	}
}

func checkUpload(v *visitor, output string) {
	v.says(output, "responded with 200", "thank you")
	if got := v.file("photo").uploaded.Load(); got == nil || !bytes.Equal(*got, heldContent("photo")) {
		v.t.Error("the server has not received the photo")
	}
}

// exampleRun is one use of an example.
type exampleRun struct {
	program string
	// flags are for each run of the program, and args only for the first.
	flags, args string
	// held is the file that is under way until the test releases it. whileHeld may be nil.
	held      string
	whileHeld func(v *visitor, p *nodes.Process)
	// check gets the output of the last run.
	check func(v *visitor, output string)
}

var exampleRuns = map[string]exampleRun{
	"download": {
		program: "download",
		args:    "$SITE/film $SITE/free $SITE/missing",
		held:    "film",
		whileHeld: func(v *visitor, _ *nodes.Process) {
			v.until("the last download has started", func() bool { return v.file("missing").requests.Load() > 0 })
		},
		check: func(v *visitor, output string) {
			v.says(output, "film: COMPLETED", "free: COMPLETED", "missing: the server has no such file")
			v.has("film", "free")
		},
	},
	"upload": {program: "upload", args: "photo $SITE/photo", held: "photo", check: checkUpload},
	"form":   {program: "upload", args: "-caption Holiday photo $SITE/form/photo", held: "photo", check: checkUpload},
	"notify": {
		program: "notify",
		args:    "$SITE/one $SITE/two",
		held:    "two",
		check: func(v *visitor, _ string) {
			v.awaitOnce("shown", "All 2 files have arrived")
			v.has("one", "two")
		},
	},
	"completion": {
		program: "completion",
		args:    "$SITE/good $SITE/flaky/bad",
		held:    "good",
		whileHeld: func(v *visitor, _ *nodes.Process) {
			v.lacks("completion.log")
		},
		check: func(v *visitor, _ string) {
			v.awaitOnce("completion.log", "bad: COMPLETED")
			v.awaitOnce("completion.log", "good: COMPLETED")
			v.awaitOnce("completion.log", "bad: will be retried")
			v.has("good", "bad")
		},
	},
	"randomaccess": {
		program: "randomaccess",
		flags:   "-offset 7000000",
		args:    "$SITE/big",
		held:    "big",
		whileHeld: func(v *visitor, p *nodes.Process) {
			want := fmt.Sprintf("read %q", heldContent("big")[7000000:][:16])
			v.until("the example has printed "+want, func() bool { return strings.Contains(p.Stdout(), want) })
		},
		check: func(v *visitor, output string) {
			v.says(output, "big: COMPLETED")
			v.has("big")
		},
	},
	"renew": {
		program: "renew",
		args:    "$SITE/link/report",
		held:    "report",
		check: func(v *visitor, output string) {
			v.says(output, "report: COMPLETED")
			v.has("report")
			if got, want := v.issued.Load(), v.expired.Load()+1; got != want {
				v.t.Errorf("the example has asked for %d links, want %d", got, want)
			}
		},
	},
	"reorder": {
		program: "reorder",
		args:    "-play third $SITE/first $SITE/second $SITE/third",
		held:    "third",
		whileHeld: func(v *visitor, _ *nodes.Process) {
			if n := v.file("second").requests.Load(); n > 0 {
				v.t.Errorf("the second file has got %d requests before the third has arrived", n)
			}
		},
		check: func(v *visitor, _ string) { v.has("first", "second", "third") },
	},
}

// start runs the example until its file is under way.
func (r exampleRun) start(v *visitor, flags, args string) *nodes.Process {
	v.t.Helper()
	p := v.start(strings.Join([]string{"exec", r.program, flags, r.flags, args}, " "))
	v.until(r.held+" is under way", func() bool {
		if p.Ended() && wait(v.t, p).code != 0 {
			v.t.Fatalf("the example has failed: %s", p.Stderr())
		}
		return v.file(r.held).holding.Load() > 0
	})
	if r.whileHeld != nil {
		r.whileHeld(v, p)
	}
	return p
}

// finish lets the transfers end, and checks the result.
func (r exampleRun) finish(v *visitor, p *nodes.Process) {
	v.t.Helper()
	v.release()
	result := wait(v.t, p)
	if result.code != 0 {
		v.t.Fatalf("the example has exited with %d:\n%s%s", result.code, result.stdout, result.stderr)
	}
	r.check(v, result.stdout)
	v.awaitQuiet()
}

func forEachExample(t *testing.T, machine func(*testing.T) *laptop, test func(*visitor, exampleRun)) {
	t.Parallel()
	for name, r := range exampleRuns {
		t.Run(name, func(t *testing.T) {
			v := newVisitor(machine(t))
			v.write("photo")
			test(v, r)
		})
	}
}

func TestExamplesInTheBackground(t *testing.T) {
	forEachExample(t, newLaptop, func(v *visitor, r exampleRun) {
		r.finish(v, r.start(v, "", r.args))
	})
}

func TestExamplesAreKilledWithTheirBackgroundProcess(t *testing.T) {
	forEachExample(t, newLaptop, func(v *visitor, r exampleRun) {
		r.start(v, "", r.args).Kill()
		v.wantKeepers(1)
		v.crash()
		v.until("the server has lost its client", func() bool { return v.file(r.held).holding.Load() == 0 })
		v.expired.Store(v.issued.Load())
		r.finish(v, r.start(v, "", ""))
	})
}

func TestExamplesAreKilledBesideAService(t *testing.T) {
	forEachExample(t, newLaptop, func(v *visitor, r exampleRun) {
		service := v.startService()
		r.start(v, service, r.args).Kill()
		r.finish(v, r.start(v, service, ""))
		v.lacks(".godwit")
	})
}

// TestExamplesTour runs the commands of the examples' README against their own server.
func TestExamplesTour(t *testing.T) {
	v := newVisitor(newLaptop(t))
	server := v.start("exec server -listen 127.0.0.1:0 -size 4096 -delay 0")
	v.check(server.AwaitStdout(t.Context(), "\n"))
	v.env = append(v.env, "url="+strings.TrimSpace(server.Stdout()))
	page, err := os.ReadFile("../examples/README.md")
	v.check(err)
	var output string
	for _, command := range regexp.MustCompile("\\| `\\./(.*)` \\|").FindAllStringSubmatch(string(page), -1) {
		output += v.run(command[1])
	}
	v.says(output, "film: COMPLETED", "received", "video: COMPLETED", "report: COMPLETED", "second: COMPLETED")
	v.awaitOnce("shown", "All 2 files have arrived")
	v.awaitOnce("completion.log", "bad: COMPLETED")
	v.awaitOnce("completion.log", "bad: will be retried")
}
