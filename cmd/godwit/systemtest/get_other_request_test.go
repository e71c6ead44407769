//go:build integration || race

package systemtest

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// The two parts have the same size, date and ETag, as nginx reports for a split archive.
func TestDataServesOnlyItsOwnRequest(t *testing.T) {
	const size = 2 << 20
	var parts [2][]byte
	for i := range parts {
		parts[i] = make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(parts[i])
	}
	for name, tc := range map[string]struct {
		first, second       string
		mirror, pipe, whole bool
		part                int // that the second request selects
	}{
		"other query":               {first: "/get?part=1", second: "/get?part=2", part: 1},
		"other query to a pipe":     {first: "/get?part=1", second: "/get?part=2", part: 1, pipe: true},
		"other query after the end": {first: "/get?part=1", second: "/get?part=2", part: 1, whole: true},
		"other folder":              {first: "/a/f", second: "/b/f", part: 1},
		"other file on other host":  {first: "/a/f", second: "/a/f", part: 1, mirror: true},
		"token selects the file":    {first: "/f.bin?token=1", second: "/f.bin?token=2", part: 1},
		"mirror":                    {first: "/a/f", second: "/pub/a/f", mirror: true},
		"new token":                 {first: "/f.bin?token=1", second: "/f.bin?token=2"},
		"new token to a pipe":       {first: "/f.bin?token=1", second: "/f.bin?token=2", pipe: true},
		"new token in the path":     {first: "/3f9a1c7e5b2d4f60/f", second: "/8d2e6b0a4c1f7e93/f"},
	} {
		t.Run(name, func(t *testing.T) {
			var isSecond, startedOver atomic.Bool
			handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				part := parts[0]
				end := int64(size)
				if isSecond.Load() {
					part = parts[tc.part]
					if ranges := r.Header.Get("Range"); ranges == "" || strings.HasPrefix(ranges, "bytes=0-") {
						startedOver.Store(true)
					}
				} else if !tc.whole {
					end = size / 2
				}
				w.Header().Set("ETag", `"65920080-200000"`)
				w.Header().Set("Content-Type", "application/octet-stream")
				http.ServeContent(w, r, "", time.Unix(0x65920080, 0), io.NewSectionReader(bytes.NewReader(part[:end]), 0, size))
			})
			server := httptest.NewServer(handler)
			other := httptest.NewServer(handler)
			defer server.Close()
			defer other.Close()
			data := t.TempDir()
			dest := filepath.Join(t.TempDir(), "out")
			if tc.pipe {
				dest = "-"
			}
			download := func(url string) (code int, content []byte, messages string) {
				var stdout, stderr lockedBuffer
				args := []string{"get", url, "-O", dest, "--data-dir", data, "--retries", "0", "--connections", "1"}
				if tc.whole {
					args = append(args, "--if-exists", "overwrite")
				}
				code = run(t.Context(), args, strings.NewReader(""), &stdout, &stderr)
				if tc.pipe {
					return code, []byte(stdout.String()), stderr.String()
				}
				content, _ = os.ReadFile(dest)
				return code, content, stderr.String()
			}
			if code, _, messages := download(server.URL + tc.first); code == 0 != tc.whole {
				t.Fatalf("first command: exit code %d\n%s", code, messages)
			}
			isSecond.Store(true)
			host := server.URL
			if tc.mirror {
				host = other.URL
			}
			code, content, messages := download(host + tc.second)
			if code != 0 || !bytes.Equal(content, parts[tc.part]) {
				t.Errorf("exit code %d, right content: %v\n%s", code, bytes.Equal(content, parts[tc.part]), messages)
			}
			if tc.part == 0 && startedOver.Load() {
				t.Error("download started over")
			}
		})
	}
}
