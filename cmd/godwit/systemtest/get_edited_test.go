//go:build integration

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
)

// serveWithPause serves body without ranges, and calls pause once, after sending offset bytes.
func serveWithPause(t *testing.T, body []byte, offset int, pause func()) string {
	once := sync.OnceFunc(pause)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		w.Write(body[:offset])
		w.(http.Flusher).Flush()
		once()
		w.Write(body[offset:])
	}))
	t.Cleanup(server.Close)
	return server.URL + "/f"
}

// editPartialFile overwrites bytes of the partial file below dir, and reports whether there was one.
func editPartialFile(t *testing.T, dir string, offset int) (found bool) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if !strings.HasSuffix(path, ".godwit-part") {
			return nil
		}
		found = true
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err == nil {
			_, err = f.WriteAt([]byte("EDIT"), int64(offset))
		}
		if err := errors.Join(err, f.Close()); err != nil {
			t.Error(err)
		}
		return fs.SkipAll
	})
	return found
}

func TestEditedDownloadIsRightOrFails(t *testing.T) {
	t.Parallel()
	body := make([]byte, 24<<20)
	sum := fmt.Sprintf("sha256:%x", sha256.Sum256(body))
	for seed := range seedtest.Seeds(speedtest.Cases(t, 1, 8, speedtest.Sample(200))) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			moment := len(body) - 1 - random.IntN(8<<20) // more than the sockets can hold, so the partial file exists
			dir := t.TempDir()
			url := serveWithPause(t, body, moment, func() {
				if !editPartialFile(t, dir, random.IntN(moment)) {
					t.Error("found no partial file")
				}
			})
			var out lockedBuffer
			path := filepath.Join(dir, "f")
			code := run(t.Context(), []string{"get", url, path, "--checksum", sum, "--data-dir", t.TempDir()}, nil, &out, &out)
			got, err := os.ReadFile(path)
			if (code == 0 || err == nil) && !bytes.Equal(got, body) {
				t.Errorf("published a wrong file, with exit code %d:\n%s", code, out.String())
			}
		})
	}
}

// delayedWriter calls before ahead of each write.
type delayedWriter struct {
	io.Writer
	before func()
}

func (w delayedWriter) Write(p []byte) (int, error) {
	w.before()
	return w.Writer.Write(p)
}

// TestEditedPipeBufferIsNoSuccess edits bytes that were received, but not yet written to standard output.
func TestEditedPipeBufferIsNoSuccess(t *testing.T) {
	t.Parallel()
	body := make([]byte, 40<<20)
	for name, flags := range map[string][]string{
		"checksum":    {"--checksum", fmt.Sprintf("sha256:%x", sha256.Sum256(body))},
		"no checksum": nil,
	} {
		t.Run(name, func(t *testing.T) {
			data := t.TempDir()
			edited := make(chan struct{})
			url := serveWithPause(t, body, len(body)-1, func() {
				if !editPartialFile(t, data, 16<<20) {
					t.Error("found no partial file")
				}
				close(edited)
			})
			var stdout bytes.Buffer
			var stderr lockedBuffer
			args := append([]string{"get", url, "-O", "-", "--data-dir", data}, flags...)
			code := run(t.Context(), args, nil, delayedWriter{&stdout, func() { <-edited }}, &stderr)
			if code == 0 && !bytes.Equal(stdout.Bytes(), body) {
				t.Errorf("wrong output with exit code 0:\n%s", stderr.String())
			}
		})
	}
}
