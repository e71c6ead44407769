//go:build integration || race

package systemtest

import (
	"bytes"
	"fmt"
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
	const oldPath, newPath = "/3f9a1c7e5b2d4f60/f", "/8d2e6b0a4c1f7e93/f"
	for name, tc := range map[string]struct {
		first, second       string
		mirror, pipe, whole bool
		withID              bool
		header              string // that has a new value in each command
		padded              bool   // the parts have zeros around the interruption
		part                int    // that the second request selects
	}{
		"other query":               {first: "/get?part=1", second: "/get?part=2", part: 1},
		"other query to a pipe":     {first: "/get?part=1", second: "/get?part=2", part: 1, pipe: true},
		"other query after the end": {first: "/get?part=1", second: "/get?part=2", part: 1, whole: true},
		"other folder":              {first: "/a/f", second: "/b/f", part: 1},
		"other file on other host":  {first: "/a/f", second: "/a/f", part: 1, mirror: true},
		"token selects the file":    {first: "/f.bin?token=1", second: "/f.bin?token=2", part: 1},
		"mirror":                    {first: "/a/f", second: "/pub/a/f", mirror: true},
		"new token":                 {first: "/f.bin?token=1", second: "/f.bin?token=2"},
		"new token in the path":     {first: oldPath, second: newPath},

		"same request to a pipe":              {first: "/f.bin?token=1", second: "/f.bin?token=1", pipe: true},
		"token selects for a pipe":            {first: "/f.bin?token=1", second: "/f.bin?token=2", part: 1, pipe: true, padded: true},
		"cookie selects for a pipe":           {first: "/f", second: "/f", header: "Cookie", part: 1, pipe: true, padded: true},
		"token selects for an ID":             {first: "/f.bin?token=1", second: "/f.bin?token=2", part: 1, withID: true},
		"token selects for a pipe with an ID": {first: "/f.bin?token=1", second: "/f.bin?token=2", part: 1, pipe: true, withID: true},
		"new token for an ID":                 {first: "/f.bin?token=1", second: "/f.bin?token=2", withID: true},
		"cookie selects the file":             {first: "/f", second: "/f", header: "Cookie", part: 1},
		"new login":                           {first: "/f", second: "/f", header: "Authorization"},
		"padded file on other host":           {first: "/a/f", second: "/a/f", part: 1, mirror: true, padded: true},
		"padded file in other folder":         {first: oldPath, second: newPath, part: 1, padded: true},
		"new token for a padded file":         {first: "/f.bin?token=1", second: "/f.bin?token=2", padded: true},
	} {
		t.Run(name, func(t *testing.T) {
			var parts [2][]byte
			for i := range parts {
				parts[i] = make([]byte, size)
				_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(parts[i])
				if tc.padded {
					clear(parts[i][size/8 : size*7/8])
				}
			}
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
				if tc.withID {
					args = append(args, "--id", "part")
				}
				if tc.header != "" {
					args = append(args, "-H", fmt.Sprintf("%s: second=%t", tc.header, isSecond.Load()))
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
