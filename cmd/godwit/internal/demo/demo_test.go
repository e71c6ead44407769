package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
)

// The demo fails if the origin sends a wrong byte. A single node is restarted after the kill, and
// all other checks succeed.
func TestDemoFailsWhenTheContentIsWrong(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	var out, log bytes.Buffer
	a := &cli.App{Stdout: &out, Stderr: &log, Lookup: os.LookupEnv, Format: cli.JSON}
	d := &command{a: a, nodes: 1, transfers: 1, size: minSize, pace: testPace, noProgress: true, corrupt: true}
	err := d.run(t.Context())
	if codeOf(err) != cli.CodeDemo {
		t.Errorf("error %v\n%s", err, log.String())
	}
	var report outcome
	if err := json.Unmarshal(out.Bytes(), &report); err != nil {
		t.Fatalf("decoding the report of the demo: %v\n%s", err, out.String())
	}
	if report.OK || len(report.Transfers) != 1 || report.Transfers[0].SHA256Match ||
		report.Transfers[0].Status != "COMPLETED" || len(report.Problems) != 1 {
		t.Errorf("report %+v", report)
	}
}

// An interrupted demo leaves no processes and no files.
func TestDemoInterrupted(t *testing.T) {
	speedtest.Full(t)
	for _, test := range []struct {
		nodes int
		word  string
		pids  int
	}{{1, "Restarted", 2}, {3, "Downloading", 3}, {3, "download resumed on", 3}} {
		t.Run(fmt.Sprintf("%d nodes, %s", test.nodes, test.word), func(t *testing.T) {
			temporary := t.TempDir()
			t.Setenv("TMPDIR", temporary)
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			log := &logTrigger{word: test.word, action: func(string) { cancel(cli.ErrInterrupted) }}
			var out bytes.Buffer
			err := testDemo(test.nodes, &out, log).run(ctx)
			if !errors.Is(err, cli.ErrInterrupted) || out.Len() > 0 {
				t.Errorf("error %v\n%s%s", err, out.String(), log.String())
			}
			expectNothingLeft(t, temporary, log.String(), test.pids)
		})
	}
}

// If a node ends unexpectedly, the demo fails with its name.
func TestDemoNodeThatEnds(t *testing.T) {
	speedtest.Slow(t)
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	log := &logTrigger{word: "Downloading", action: func(text string) {
		if process, err := os.FindProcess(pidsIn(text)[1]); err == nil {
			_ = process.Signal(syscall.SIGTERM)
		}
	}}
	var out bytes.Buffer
	err := testDemo(2, &out, log).run(t.Context())
	if codeOf(err) != cli.CodeDemo || !strings.Contains(err.Error(), "node n2 exited unexpectedly") || out.Len() > 0 {
		t.Errorf("error %v\n%s", err, log.String())
	}
	expectNothingLeft(t, temporary, log.String(), 2)
}

// With --ui a node that is not killed serves the web page until the demo is interrupted.
func TestDemoPage(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	ctx, enough := context.WithCancel(t.Context())
	defer enough()
	var page string
	log := &logTrigger{word: "Press Ctrl-C to stop the web UI", action: func(text string) {
		defer enough()
		address := regexp.MustCompile(`http://\S+/ui/`).FindString(text)
		answer, err := http.Get(address) //nolint:noctx // it is on this machine
		if err != nil {
			t.Error(err)
			return
		}
		defer func() { _ = answer.Body.Close() }()
		content, _ := io.ReadAll(answer.Body)
		page = string(content)
	}}
	var out bytes.Buffer
	demo := testDemo(3, &out, log)
	demo.ui = true
	if err := demo.run(ctx); err != nil || !strings.Contains(page, "<title>godwit</title>") || !strings.Contains(out.String(), "identical to their sources") {
		t.Errorf("error %v\n%s%s%s", err, out.String(), log.String(), page)
	}
}

// testPace gives a node enough time to record progress.
const testPace = 3 * time.Second

func testDemo(nodes int, out, log io.Writer) *command {
	a := &cli.App{Stdout: out, Stderr: log, Lookup: os.LookupEnv, Format: cli.Table}
	return &command{a: a, nodes: nodes, transfers: 4, size: minSize, pace: testPace}
}

func pidsIn(log string) (pids []int) {
	for _, m := range regexp.MustCompile(`\(pid ([0-9]+)\)`).FindAllStringSubmatch(log, -1) {
		pid, _ := strconv.Atoi(m[1])
		pids = append(pids, pid)
	}
	return pids
}

func expectNothingLeft(t *testing.T, temporary, log string, processes int) {
	t.Helper()
	left, err := os.ReadDir(temporary)
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	pids := pidsIn(log)
	if len(pids) != processes {
		t.Errorf("log\n%s", log)
	}
	for _, pid := range pids {
		process, err := os.FindProcess(pid)
		if err == nil {
			err = process.Signal(syscall.Signal(0)) // asks only whether it is there
		}
		if !errors.Is(err, os.ErrProcessDone) {
			t.Errorf("process %d: %v", pid, err)
		}
	}
}

// logTrigger is a log that calls a function when a word appears in it.
type logTrigger struct {
	word   string
	action func(text string)
	once   sync.Once

	mu   sync.Mutex
	text bytes.Buffer
}

func (r *logTrigger) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.text.Write(p)
	if bytes.Contains(r.text.Bytes(), []byte(r.word)) {
		r.once.Do(func() { r.action(r.text.String()) })
	}
	return len(p), nil
}

func (r *logTrigger) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}
