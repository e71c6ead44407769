//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// bytesRead returns how many bytes this process has read from files and sockets.
func bytesRead(t *testing.T) (n int) {
	stats, err := os.ReadFile("/proc/self/io")
	if err != nil {
		t.Skip("this system does not count reads")
	}
	if _, err := fmt.Sscanf(string(stats), "rchar: %d", &n); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestRepeatedGetVerifiesChecksum(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	content := bytes.Repeat([]byte("godwit\x00\x01"), 1<<19)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Unix(1e9, 0), bytes.NewReader(content))
	}))
	defer origin.Close()
	w := newCopyWorld(t)
	root := t.TempDir()
	server := "--server=" + serveHere(t, root)
	for name, tt := range map[string]struct {
		flags []string
		// reads is how often a repeated command may read the untouched file.
		reads   int
		expired bool
	}{
		"alone":      {reads: 1},
		"alone-id":   {flags: []string{"--id=alone-id"}, reads: 1},
		"service":    {flags: []string{server}},
		"service-id": {flags: []string{server, "--id=service-id"}},
		"expired":    {flags: []string{server, "--id=expired"}, expired: true},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(root, name)
			get := append([]string{"get", origin.URL + "/a", file, fmt.Sprintf("--checksum=sha256:%x", sha256.Sum256(content))}, tt.flags...)
			after := func(change error, exit int) {
				t.Helper()
				if change != nil {
					t.Fatal(change)
				}
				w.exits(t, exit, get...)
			}
			w.succeeds(t, get...)
			if tt.expired {
				w.succeeds(t, "transfer", "rm", name, server)
				after(os.WriteFile(file, make([]byte, len(content)), 0o600), 9)
				after(os.WriteFile(file, content, 0o600), 0)
			}
			before := bytesRead(t)
			w.succeeds(t, get...)
			if reads := (bytesRead(t) - before) / len(content); reads > tt.reads {
				t.Errorf("the untouched file was read %d times, want at most %d", reads, tt.reads)
			}
			after(os.Chmod(file, 0o640), 0)
			after(os.Chtimes(file, time.Time{}, time.Now()), 0)
			after(os.Link(file, file+".link"), 0)
			after(errors.Join(os.Remove(file), os.WriteFile(file, content, 0o600)), 0)
			after(os.WriteFile(file, make([]byte, len(content)), 0o600), 9)
		})
	}
}

func TestOverwritingGetWithIDAdvisesAnotherID(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	w.putObject("src/a", []byte("monday"), http.Header{})
	file := filepath.Join(t.TempDir(), "a")
	get := []string{"get", "s3://src/a", file, "--id=a", "--if-exists=overwrite", fmt.Sprintf("--checksum=sha256:%x", sha256.Sum256([]byte("monday")))}
	w.succeeds(t, get...)
	writeDated(t, file, "friday", time.Now())
	if out := w.exits(t, 5, get...); !strings.Contains(out, "another --id") || strings.Contains(out, "--if-exists") {
		t.Errorf("the advice is wrong:\n%s", out)
	}
}

func TestOverwriteCorrectsObjectHeaders(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	inEachStore(t, func(t *testing.T, w *copyWorld, scheme, bucket string) {
		store := serveStore(t, scheme).use(t)
		folder := t.TempDir()
		writeDated(t, folder+"/a", "text", time.Unix(1e9, 0))
		for name, tt := range map[string]struct {
			args []string
			want string
		}{
			"put":      {[]string{"put", folder + "/a", "--if-exists=overwrite"}, "a/new"},
			"put-all":  {[]string{"put", folder + "/", "--if-exists=overwrite"}, "a/new"},
			"cp":       {[]string{"cp", folder + "/a", "--if-exists=overwrite"}, "a/new"},
			"cp-r":     {[]string{"cp", "-r", folder + "/", "--if-exists=overwrite"}, "a/new"},
			"wildcard": {[]string{"cp", folder + "/*", "--if-exists=overwrite"}, "a/new"},
			"if-newer": {[]string{"cp", "-r", folder + "/", "--if-newer"}, "a/old"},
			"sync":     {[]string{"sync", folder + "/"}, "a/old"},
		} {
			run := func(contentType string) string {
				return w.exits(t, 0, slices.Concat(tt.args, []string{bucket + name + "/", "--s3-header=Content-Type: " + contentType})...)
			}
			run("a/old")
			run("a/new")
			if o, _ := store.Get(name + "/a"); o.ContentType != tt.want {
				t.Errorf("%s: the content type is %q, want %q", name, o.ContentType, tt.want)
			}
			if name == "cp" {
				wantInOutput(t, run("a/new"), "unchanged")
			}
		}
	})
}
