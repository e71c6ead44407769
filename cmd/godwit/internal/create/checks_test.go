package create

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// urlLines returns a list of n different URLs.
func urlLines(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "http://127.0.0.1:1/pub/file-%07d.bin\n", i)
	}
	return b.String()
}

// runWithPipe runs a command whose list comes from a pipe, and returns its standard error.
func runWithPipe(ctx context.Context, newCommand func(*cli.App) *cobra.Command, pipe io.Reader, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := newCommand(&cli.App{Stdin: pipe, Stdout: io.Discard, Stderr: &stderr, Lookup: func(string) (string, bool) { return "", false }})
	cmd.SetArgs(append([]string{"-i", "-"}, args...))
	cmd.SetOut(io.Discard)
	cmd.SetErr(io.Discard)
	err := cmd.ExecuteContext(ctx)
	return stderr.String(), err
}

func TestInterruptionDoesNotWaitForAPipe(t *testing.T) {
	for folder, newCommand := range map[string]func(*cli.App) *cobra.Command{"out/": NewGet, "http://127.0.0.1:1/": NewPut} {
		synctest.Test(t, func(t *testing.T) {
			silent, w := io.Pipe()
			defer w.Close()
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, cli.ErrInterrupted)
			defer cancel()
			started := time.Now()
			_, err := runWithPipe(ctx, newCommand, silent, folder)
			if late := time.Since(started) - time.Minute; !errors.Is(err, cli.ErrInterrupted) || late > time.Second {
				t.Errorf("%s: the command ends %v after the interruption, with %v", folder, late, err)
			}
		})
	}
}

func TestSlowChecksShowProgress(t *testing.T) {
	for _, tc := range []struct {
		delay time.Duration
		flag  string
		want  string
	}{
		{checksInterval, "--quiet=false", "Checking file list: 1024 entries read\n"},
		{0, "--quiet=false", ""},
		{checksInterval, "--quiet", ""},
		{checksInterval, "--no-progress", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			pipe, w := io.Pipe()
			time.AfterFunc(tc.delay, func() {
				_, err := io.WriteString(w, urlLines(2*filesPerLook)+"http://127.0.0.1:1/%zz\n")
				w.CloseWithError(err)
			})
			got, err := runWithPipe(t.Context(), NewGet, pipe, tc.flag)
			if got != tc.want || err == nil || !strings.Contains(cli.Describe(err).GetMessage(), "line 2049") {
				t.Errorf("%+v: got %q and %v, want the refusal of the last line", tc, got, err)
			}
		})
	}
}

func TestInterruptionEndsTheChecks(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cli.ErrInterrupted)
	c := newGetCommand(parse(t, getCmd, "-i", "-"))
	c.App.Stdin = strings.NewReader(urlLines(3 * filesPerLook))
	c.checks.ctx = ctx
	if _, err := c.lists.readList(nil); !errors.Is(err, cli.ErrInterrupted) || c.checks.read > filesPerLook {
		t.Errorf("%d entries were read, and the error is %v", c.checks.read, err)
	}
	for files, want := range map[int]int{filesPerLook - 1: filesPerLook - 1, 3 * filesPerLook: filesPerLook - 1} {
		checked := 0
		for range c.checks.each(make([]*file, files)) {
			checked++
		}
		if checked != want {
			t.Errorf("%d of %d files were checked, want %d", checked, files, want)
		}
	}
}

func TestListMustFitIntoTheMemoryLimit(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has memory limits")
	}
	const tooSmall = 9 << 20 // leaves the process less than it already has
	var compressed strings.Builder
	w := gzip.NewWriter(&compressed)
	if _, err := io.WriteString(w, urlLines(3*filesPerLook)); errors.Join(err, w.Close()) != nil {
		t.Fatal("the list cannot be compressed")
	}
	for name, tc := range map[string]struct {
		list     string
		limit    int64
		refused  bool
		wantRead int
	}{
		"compressed":  {compressed.String(), tooSmall, true, filesPerLook},
		"one line":    {`["` + strings.Join(strings.Fields(urlLines(3*filesPerLook)), `","`) + `"]`, tooSmall, true, filesPerLook},
		"long text":   {urlLines(1) + strings.Repeat("# "+strings.Repeat("a", 1<<20)+"\n", 5), tooSmall, true, 0},
		"many lines":  {urlLines(3 * filesPerLook), tooSmall, true, filesPerLook},
		"short list":  {urlLines(10), tooSmall, false, 10},
		"enough room": {urlLines(filesPerLook), 64 << 30, false, filesPerLook},
	} {
		c := newGetCommand(parse(t, getCmd, "-i", "-"))
		c.App.Stdin = strings.NewReader(tc.list)
		c.checks.memoryLimit = tc.limit
		_, err := c.lists.readList(nil)
		refused := err != nil && strings.Contains(err.Error(), "exceeds the memory limit")
		if refused != tc.refused || (err != nil && !refused) || c.checks.read != tc.wantRead {
			t.Errorf("%s: got %v after %d entries; want %d entries and a refusal: %v", name, err, c.checks.read, tc.wantRead, tc.refused)
		}
	}
}

func TestOverlongLineIsSkipped(t *testing.T) {
	list := "http://h/a\nhttp://h/" + strings.Repeat("b", 18<<20) + "\nhttp://h/c\n"
	if _, all := filesOf(t, list, nil); len(all) != 2 {
		t.Errorf("with --skip-invalid, got %d downloads, want 2", len(all))
	}
}
