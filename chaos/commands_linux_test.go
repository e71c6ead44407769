//go:build integration

package chaos

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"

	"godwit/chaos/nodes"
)

func (l *laptop) awaitMessage(p *nodes.Process, text string) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), waitTimeout)
	defer cancel()
	if err := p.AwaitStderr(ctx, text); err != nil {
		l.t.Fatalf("waiting for %q: %v\n%s", text, err, p.Stderr())
	}
}

func (l *laptop) awaitSuccess(all ...*nodes.Process) {
	l.t.Helper()
	for _, p := range all {
		if r := wait(l.t, p); r.code != 0 {
			l.t.Errorf("a command exited with %d:\n%s%s", r.code, r.stdout, r.stderr)
		}
	}
}

func TestJobsWithPrivateFoldersEachGetTheirFile(t *testing.T) {
	for name, commands := range map[string][2]string{
		"same URL":  {"get $URL/f scratch/", "get $URL/f scratch/"},
		"other URL": {"get $URL/f scratch/", "get $URL/other/f scratch/"},
		"sync":      {"sync $INDEX/ scratch/", "sync $INDEX/ scratch/"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			l.needNamespaces()
			l.run("mkdir scratch first second")
			pages := http.NewServeMux()
			pages.Handle("/f", l.heldOrigin)
			pages.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
				io.WriteString(w, `<html><title>Index of /</title><h1>Index of /</h1><a href="f">f</a></html>`)
			})
			index := httptest.NewServer(pages)
			defer index.Close()
			defer l.release()
			l.env = append(l.env, "INDEX="+index.URL)
			job := func(folder, command string) *nodes.Process {
				return l.start("exec unshare --map-root-user --mount sh -ec 'mount --bind " + folder + " scratch; exec godwit " + command + "'")
			}
			first := job("first", commands[0])
			l.awaitHeld("f")
			second := job("second", commands[1])
			l.awaitMessage(second, "uses the same path")
			l.release()
			l.awaitSuccess(first, second)
			l.has("first/f", "second/f")
		})
	}
}

func TestSandboxesWithOneFolderFetchAndSendOnce(t *testing.T) {
	for command, result := range map[string]string{"get $URL/f": "unchanged", "put source $URL/f --protocol post": "already complete"} {
		t.Run(command[:3], func(t *testing.T) {
			l := newLaptop(t)
			l.needNamespaces()
			l.write("source")
			first := l.start("exec godwit " + command)
			l.awaitHeld("f")
			second := l.start("exec unshare --map-root-user --mount godwit " + command)
			l.awaitMessage(second, "uses the same path")
			l.release()
			l.awaitSuccess(first, second)
			l.says(second.Stdout(), result)
		})
	}
}

func TestInterruptLeavesTheTransferOfAnotherCommand(t *testing.T) {
	l := newLaptop(t)
	first := l.start("exec godwit get $URL/f")
	l.awaitHeld("f")
	second := l.start("exec godwit get $URL/f")
	l.awaitMessage(second, "running")
	l.check(second.Signal(syscall.SIGINT))
	l.says(wait(t, second).stderr, "continues in another command")
	l.release()
	l.awaitSuccess(first)
	l.has("f")
}

// The first process of a container cannot be stopped from within, so it would never be continued.
func TestCtrlZDoesNotBlockTheFirstProcessOfAContainer(t *testing.T) {
	l := newLaptop(t)
	l.needNamespaces()
	p := l.start("exec unshare --map-root-user --pid --fork --kill-child sh -c 'cut -d\" \" -f4 /proc/self/stat >pid; exec godwit get $URL/f'")
	l.awaitHeld("f")
	l.run("kill -TSTP $(cat pid)")
	l.release()
	l.awaitSuccess(p)
	l.has("f")
}
