//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend/webtest"
)

// goSourceSHA256 is the published checksum of the file that the guide downloads from go.dev.
const goSourceSHA256 = "c9132a8a1f6bd2aa4aad1d74b8231d95274950483a4950657ee6c56e6e817790"

var (
	// looks matches the commands that change nothing, and that a reader repeats until work in another
	// process has got far enough.
	looks = regexp.MustCompile(`^(godwit (status|transfer ls|node ls)|cat \w|grep )`)
	// underWay matches the JSON of a transfer that has stored data. Its group is the transfer's node.
	underWay = regexp.MustCompile(`(?s)"bytesDone": "[1-9].*?"node": "([\w-]+)"`)
)

// guidePages returns the pages of the guide in the order in which they are read.
func guidePages(t *testing.T) []string {
	folder := filepath.Join(repositoryRoot, "docs/guide")
	numbered, err := filepath.Glob(filepath.Join(folder, "[1-9]-*.md"))
	if err != nil || len(numbered) == 0 {
		t.Fatalf("%s has no numbered pages (%v)", folder, err)
	}
	return append([]string{filepath.Join(folder, "README.md")}, numbered...)
}

// TestGuideIsShort checks that the guide can be read in twenty minutes, from each page to the next.
func TestGuideIsShort(t *testing.T) {
	const maxPages, maxWords = 10, 6000
	pages := guidePages(t)
	if all, _ := filepath.Glob(filepath.Join(filepath.Dir(pages[0]), "*.md")); len(all) != len(pages) || len(all) > maxPages {
		t.Errorf("the guide has %d pages, of which %d are read in order; want all of at most %d", len(all), len(pages), maxPages)
	}
	words := 0
	for i, page := range pages {
		text := readPage(t, page)
		words += len(strings.Fields(text))
		if i+1 < len(pages) && !strings.HasSuffix(text, "]("+filepath.Base(pages[i+1])+")\n") {
			t.Errorf("%s does not end with a link to %s", page, pages[i+1])
		}
	}
	if words > maxWords {
		t.Errorf("the guide has %d words, want at most %d", words, maxWords)
	}
}

// checkGuide follows the guide from its first page to its last.
func checkGuide(t *testing.T) {
	reader := newGuideReader(t)
	for _, page := range guidePages(t) {
		checkPage(reader.exampleWorld, page, reader.follow)
		if t.Failed() && !writesManual() {
			t.Fatalf("stopped after %s, because later pages build on it", page)
		}
	}
}

// guideReader does what the guide asks of its reader besides typing: waiting, pressing Ctrl-C, and
// choosing the node to kill. Nothing depends on timing, because a download that is to be interrupted has
// a rate limit at which it takes longer than [exampleTimeout].
type guideReader struct{ *exampleWorld }

func newGuideReader(t *testing.T) guideReader {
	w := newExampleWorld(t)
	w.startWeb("www.rfc-editor.org")
	w.replace(goSourceSHA256, fmt.Sprintf("%x", sha256.Sum256(w.filesIn("go.dev")["dl/go1.26.0.src.tar.gz"])))
	w.replace("--expect-every 10s", "--expect-every 1s")
	w.replace("--cron '0 3 * * *'", "--cron '0 0 29 2 *'") // or else a test at 3:00 would meet a scheduled run
	// The three nodes add their numbers to the ports 7500, 7510 and 7520.
	for _, shown := range []int{7500, 7510, 7520} {
		local := webtest.FreePorts(4)
		w.replace(fmt.Sprint("((", shown), fmt.Sprint("((", local))
		for n := 1; n <= 3; n++ {
			w.replace(fmt.Sprint(":", shown+n), fmt.Sprint(":", local+n))
		}
	}
	w.env = append(w.env, "GODWIT_EGRESS_ALLOW=127.0.0.1")
	t.Cleanup(func() {
		if t.Failed() { // or else the test waits for a slow download in the background
			w.run("unset GODWIT_SERVER; godwit transfer cancel --all")
		}
	})
	return guideReader{w}
}

// follow carries out an example, and returns its output.
func (r guideReader) follow(e example) string {
	switch {
	case e.interrupted():
		cmd, output := r.start(e.command)
		r.awaitDownload("")
		r.must(cmd.Process.Signal(os.Interrupt))
		_ = cmd.Wait() // an interrupted command fails
		return ctrlC + r.toShown(output.String())
	case strings.HasSuffix(e.command, " &"):
		r.start(strings.TrimSuffix(e.command, " &"))
		return ""
	case strings.HasPrefix(e.command, "kill -9 "):
		victim := r.awaitDownload("")
		output := r.run(strings.Replace(e.command, "n2", victim, 1))
		r.awaitDownload(victim) // the comparison of output does not tell nodes apart
		return output
	case looks.MatchString(e.command):
		return r.repeat(e.command, e.shows)
	}
	return r.run(e.command)
}

// start starts a command, which is killed at the end of the test. Its output can be read after Wait.
func (r guideReader) start(command string) (*exec.Cmd, *bytes.Buffer) {
	output := &bytes.Buffer{}
	cmd := r.shell("exec " + r.toLocal(command))
	cmd.Stdout = output
	cmd.Stderr = output
	r.must(cmd.Start())
	r.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended already
		_ = cmd.Wait()
	})
	return cmd, output
}

// awaitDownload waits until a transfer has stored data and runs on a node other than except. It returns
// that node.
func (r guideReader) awaitDownload(except string) (node string) {
	output := r.repeat("godwit transfer ls --status running -o json", func(output string) bool {
		if m := underWay.FindStringSubmatch(output); m != nil && m[1] != except {
			node = m[1]
		}
		return node != ""
	})
	if node == "" {
		r.Fatalf("no transfer with data runs on a node other than %q; the running transfers are:\n%s", except, output)
	}
	return node
}

// repeat runs a command until done accepts its output or the time is up, and returns the last output.
func (r guideReader) repeat(command string, done func(output string) bool) string {
	timeout := scriptTimeout
	if writesManual() {
		timeout = 10 * time.Second // the output on the page may never come
	}
	deadline := time.After(timeout)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		output := r.run(command)
		if done(output) {
			return output
		}
		select {
		case <-tick.C:
		case <-deadline:
			return output
		}
	}
}
