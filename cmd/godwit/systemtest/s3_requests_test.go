//go:build integration || race

package systemtest

import (
	"bytes"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
)

// largeFolder returns a folder with the file "large", and the content of that file.
func largeFolder(t *testing.T) (folder string, content []byte) {
	t.Helper()
	folder = t.TempDir()
	content = noise(1, plan.LargeFile+1)
	if err := os.WriteFile(filepath.Join(folder, "large"), content, 0o600); err != nil {
		t.Fatal(err)
	}
	return folder, content
}

func TestRequestsForLargeFileOfSync(t *testing.T) {
	w := newCopyWorld(t)
	from, content := largeFolder(t)
	var mu sync.Mutex
	requests := map[string]int{}
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		mu.Lock()
		defer mu.Unlock()
		if c.Name == "bucket/a/large" {
			faulttest.Hit(t)
			requests[c.Op]++
		}
		return s3test.Fault{}
	})
	first := map[string]int{"HeadObject": 2, "PutObject": 1}
	for _, want := range []map[string]int{first, {}} {
		w.exits(t, 0, "sync", from, "s3://bucket/a/")
		mu.Lock()
		if !maps.Equal(requests, want) {
			t.Errorf("requests %v, want %v", requests, want)
		}
		clear(requests)
		mu.Unlock()
	}
	if !bytes.Equal(w.s3.Objects()["bucket/a/large"], content) {
		t.Error("the object has other content")
	}
}

func TestSyncSendsPartsInsteadOfOneLargeRequest(t *testing.T) {
	speedtest.Full(t)
	faulttest.Total(t)
	if speedtest.Fork(t) {
		return
	}
	from, content := largeFolder(t)
	for name, c := range map[string]struct {
		flags []string
		put   s3test.Fault
	}{
		"refused":    {put: s3test.Fault{Status: http.StatusRequestEntityTooLarge, Raw: "<html>too large</html>"}},
		"rate limit": {flags: []string{"--limit-rate", "10G"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			w.s3.SetFaults(func(call s3test.Call) s3test.Fault {
				if call.Op == "PutObject" {
					return c.put
				}
				return s3test.Fault{}
			})
			w.exits(t, 0, append([]string{"sync", from, "s3://bucket/a/"}, c.flags...)...)
			if parts := w.s3.Calls("UploadPart"); parts < 4 || !bytes.Equal(w.s3.Objects()["bucket/a/large"], content) {
				t.Errorf("%d parts, or other content", parts)
			}
		})
	}
}
