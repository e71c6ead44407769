//go:build integration

package chaos

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/storage/backend/webtest"
)

// killAfterDownload reads n bytes of output, and kills the command once its download has completed.
func (g *pipedGet) killAfterDownload(n int64, more ...string) {
	g.t.Helper()
	p, out := g.start(more...)
	if got, err := io.CopyN(io.Discard, out, n); err != nil {
		g.t.Fatalf("output ended after %d bytes: %v", got, err)
	}
	if got := godwit(g.t, g.env, "transfer", "watch", "--data-dir", g.data); got.code != 0 {
		g.t.Fatalf("got exit code %d: %s", got.code, got.stderr)
	}
	p.Kill()
}

// A killed command leaves its download in the data folder. The next one may use it only if it is up to date.
func TestRepeatedPipeChecksTheSource(t *testing.T) {
	const size = mib
	for name, tc := range map[string]struct {
		checksum, changed, outage bool
		behavior                  webtest.Behavior
		first, second             []string // more arguments
	}{
		"unchanged":                 {},
		"unchanged with a checksum": {checksum: true},
		"unchanged after an outage": {outage: true},
		"changed":                   {changed: true},
		"changed with a checksum":   {changed: true, checksum: true},
		"changed with -X GET":       {changed: true, first: []string{"-X", "GET"}, second: []string{"-X", "GET"}},
		"changed with a body":       {changed: true, first: []string{"--data-raw", "q"}, second: []string{"--data-raw", "q"}},
		"changed with another ID":   {changed: true, first: []string{"--id", "monday"}, second: []string{"--id", "tuesday"}},
		"changed without a validator": {
			changed:  true,
			behavior: webtest.Behavior{ETag: webtest.ETagNone, Modified: webtest.ModifiedNone},
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := &pipedGet{t: t, data: t.TempDir(), env: environment(t)}
			g.origin = webtest.New(t, webtest.Options{Seed: 5, Size: size, Behavior: tc.behavior})
			g.args = []string{"get", "-q", "--data-dir", g.data, g.origin.URL("/dump"), "-O", "-", "--retries", "0"}
			checksum := func() []string {
				if !tc.checksum {
					return nil
				}
				return []string{"--checksum", "sha256:" + g.origin.SHA256()}
			}
			g.killAfterDownload(1, slices.Concat(tc.first, checksum())...)
			if tc.changed {
				g.origin.Change()
			}
			if tc.outage {
				g.origin.Set(func(b *webtest.Behavior) {
					b.Status = http.StatusServiceUnavailable
					b.StatusTimes = 100
				})
				if got := godwit(t, g.env, g.args...); got.code == 0 || got.stdout != "" {
					t.Errorf("during the outage: got %d bytes and exit code %d", len(got.stdout), got.code)
				}
				g.origin.Set(func(b *webtest.Behavior) { b.StatusTimes = 0 })
			}
			g.origin.ResetLedger()

			got := godwit(t, g.env, slices.Concat(g.args, tc.second, checksum())...)
			if got.code != 0 {
				t.Fatalf("got exit code %d: %s", got.code, got.stderr)
			}
			if err := g.origin.Content().Verify(strings.NewReader(got.stdout)); err != nil {
				t.Errorf("the output differs from the source: %v", err)
			}
			if served := g.origin.BytesServed(); !tc.changed && served >= size {
				t.Errorf("the server sent %d bytes of an unchanged file", served)
			}
			g.leftNothing()
		})
	}
}

// A command removes a leftover file whose beginning was discarded. It misses one whose download completes just after
// that check, and must still start over.
func TestRepeatedPipeReplacesDiscardedFile(t *testing.T) {
	for _, name := range []string{"plain", "checksum"} {
		t.Run(name, func(t *testing.T) {
			g := newPipedGet(t, webtest.Behavior{})
			if name == "checksum" {
				g.args = append(g.args, "--checksum", "sha256:"+g.origin.SHA256())
			}
			g.killAfterDownload(pipedSize - 8*mib)

			// The check looks for zeros, so one other byte hides the file from it.
			left, _ := filepath.Glob(filepath.Join(g.data, "stdout", "*.lock"))
			if len(left) != 1 {
				t.Fatalf("got lock files %v, want one", left)
			}
			f, err := os.OpenFile(strings.TrimSuffix(left[0], ".lock"), os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			_, err = f.WriteString("x")
			if err := errors.Join(err, f.Close()); err != nil {
				t.Fatal(err)
			}
			g.want(0)
		})
	}
}
