//go:build integration || race

package systemtest

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
)

// put runs "godwit put" with an input, and returns its output. It fails the test unless the exit code is code.
func (w *copyWorld) put(t *testing.T, code int, input string, args ...string) string {
	t.Helper()
	var out lockedBuffer
	args = slices.Concat([]string{"put", "--data-dir", w.data}, args)
	if got := run(t.Context(), args, strings.NewReader(input), &out, &out); got != code {
		t.Errorf("%q: exit code %d, want %d\n%s", args, got, code, out.String())
	}
	return out.String()
}

func TestPutUploadsOnlyIfCommandSucceeds(t *testing.T) {
	speedtest.Slow(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	for _, tc := range []struct {
		name    string
		command []string
		code    int
		output  string
		want    string
	}{
		{"exit code", []string{"sh", "-c", "echo half; echo refused >&2; exit 3"}, 1, "refused\n", "old"},
		{"no output", []string{"false"}, 1, "[source.command_failed]", "old"},
		{"late failure", []string{"sh", "-c", "head -c 1000000 /dev/zero; exec >&-; exit 3"}, 1, "exit status 3", "old"},
		{"killed", []string{"sh", "-c", "echo half; kill -9 $$"}, 1, "[source.command_failed]", "old"},
		{"missing", []string{"no-such-program"}, 1, "with its arguments [source.command_failed]", "old"},
		{"no shell", []string{"echo", "$HOME", "--detach", "--"}, 0, "", "$HOME --detach --\n"},
		{"inherited input", []string{"cat"}, 0, "", "input"},
		{"empty output", []string{"true"}, 0, "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			placetest.PutObject(t, w.s3, "bucket/dump", []byte("old"))
			out := w.put(t, tc.code, "input", append([]string{"-q", "-", "s3://bucket/dump", "--if-exists=overwrite", "--"}, tc.command...)...)
			if !strings.Contains(out, tc.output) || (tc.code == 0 && out != "") {
				t.Errorf("got the output %q, want %q", out, tc.output)
			}
			if got := string(w.s3.Objects()["bucket/dump"]); got != tc.want {
				t.Errorf("the object is %q, want %q", got, tc.want)
			}
			if left := w.spooled(); len(left) > 0 && tc.code == 0 {
				t.Errorf("the spool has %v", left)
			}
		})
	}
}

func TestPutKeepsOtherUsesOfDoubleDash(t *testing.T) {
	speedtest.Slow(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	for _, name := range []string{"a", "b", "-c"} {
		if err := os.WriteFile(name, []byte("file"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for line, want := range map[string]string{
		"-- - s3://bucket/x":     "input",
		"- -- s3://bucket/x":     "input",
		"- s3://bucket/x --":     "input",
		"a s3://bucket/x --":     "file",
		"-- -c s3://bucket/x":    "file",
		"a b -- -c s3://bucket/": "file",
	} {
		w.put(t, 0, "input", strings.Fields("--if-exists=overwrite "+line)...)
		name := "bucket/x"
		if strings.HasSuffix(line, "/") {
			name = "bucket/-c"
		}
		if got := string(w.s3.Objects()[name]); got != want {
			t.Errorf("put %s uploaded %q, want %q", line, got, want)
		}
	}
	w.put(t, 2, "", "a", "s3://bucket/x", "--", "true")
	w.put(t, 2, "", "-", "s3://bucket/empty", "--")
	if _, ok := w.s3.Objects()["bucket/empty"]; ok {
		t.Error("a missing command uploaded an empty object")
	}
	w.put(t, 0, "", "-", "s3://bucket/empty")
}

func TestPutLeavesNoInputUnmentioned(t *testing.T) {
	speedtest.Slow(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	placetest.PutObject(t, w.s3, "bucket/dump", []byte("old"))
	if out := w.put(t, 0, "old", "-", "s3://bucket/dump"); !strings.Contains(out, "same content") {
		t.Errorf("an identical input printed %q", out)
	}
	if out := w.put(t, 0, "new", "-", "s3://bucket/dump", "--if-exists=skip"); strings.Contains(out, "same content") {
		t.Errorf("a skipped input printed %q", out)
	}
	w.put(t, 5, "new", "-", "s3://bucket/dump")
	if left := w.spooled(); len(left) > 0 {
		t.Errorf("a rejected input was kept: %v", left)
	}
	failed := w.put(t, 9, "new", "-", "s3://bucket/other", "--checksum=md5:"+strings.Repeat("1", 32))
	_, command, ok := strings.Cut(failed, "To delete it: godwit ")
	if !ok {
		t.Fatal("the error does not say how to delete the input")
	}
	if code := run(t.Context(), strings.Fields(command), strings.NewReader(""), io.Discard, io.Discard); code != 0 || len(w.spooled()) > 0 {
		t.Errorf("%s: exit code %d; the spool has %v", command, code, w.spooled())
	}
}

// cancelingWriter cancels a context when it is written to.
type cancelingWriter struct{ cancel context.CancelCauseFunc }

func (w cancelingWriter) Write(p []byte) (int, error) {
	w.cancel(cli.ErrInterrupted)
	return len(p), nil
}

func TestInterruptedPutWaitsForItsCommand(t *testing.T) {
	speedtest.Slow(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	marker := filepath.Join(t.TempDir(), "cleaned")
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	script := `trap 'touch "$0"; exit 0' TERM; echo half; echo started >&2; while :; do sleep 0.05; done`
	args := []string{"put", "-q", "--data-dir", w.data, "-", "s3://bucket/dump", "--", "sh", "-c", script, marker}
	if code := run(ctx, args, strings.NewReader(""), io.Discard, cancelingWriter{cancel}); code != 130 {
		t.Errorf("got exit code %d, want 130", code)
	}
	if _, err := os.Stat(marker); err != nil {
		t.Errorf("the command did not finish its cleanup: %v", err)
	}
	if objects := w.s3.Objects(); len(objects) > 0 {
		t.Errorf("the bucket has %q", objects)
	}
}

func TestEmptyPipeDoesNotReplaceAFile(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const emptyMD5 = "--checksum=md5:d41d8cd98f00b204e9800998ecf8427e"
	w := newCopyWorld(t)
	for _, to := range placetest.Destinations(t, t.TempDir(), w.s3) {
		if to.Kind == "file" {
			continue
		}
		for _, step := range []struct {
			name, input string
			args        []string
			code        int
			want        string
		}{
			{name: "new file"},
			{name: "empty file"},
			{name: "content", input: "dump", want: "dump"},
			{name: "failed backup", code: 1, want: "dump"},
			{name: "less content", input: "d", want: "d"},
			{name: "skipped", args: []string{"--if-exists=skip"}, want: "d"},
			{name: "declared", args: []string{emptyMD5}},
			{name: "content again", input: "dump", want: "dump"},
			{name: "command", args: []string{"--", "true"}},
		} {
			args := []string{"-q", "-", to.URL + "dump"}
			if to.Kind != "http" {
				args = append(args, "--if-exists=overwrite")
			} else if step.name == "skipped" {
				continue
			}
			for _, flag := range to.Flags {
				args = append(args, strings.Replace(flag, "--dest-", "--", 1))
			}
			out := w.put(t, step.code, step.input, append(args, step.args...)...)
			if got := string(to.Get("dump")); got != step.want || strings.Contains(out, "[source.empty]") != (step.code != 0) {
				t.Errorf("%s, %s: the file has %q, want %q\n%s", to.Kind, step.name, got, step.want, out)
			}
		}
	}
}
