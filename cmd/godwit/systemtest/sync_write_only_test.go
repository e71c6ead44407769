//go:build integration || race

package systemtest

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

func TestLargeFileWithoutReadPermission(t *testing.T) {
	speedtest.Slow(t)
	for _, command := range []string{"sync a s3://one/a", "cp -r a s3://one/a"} {
		t.Run(command, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(speedtest.MemoryDir(t))
			w.addState(t, []string{"a/x=" + strings.Repeat("x", 33<<20)})
			var uploads atomic.Int32
			w.s3.SetFaults(func(call s3test.Call) s3test.Fault {
				if call.Op == "CreateMultipartUpload" && call.Name == "one/a/x" {
					uploads.Add(1)
				}
				if call.Op == "HeadObject" || call.Op == "GetObject" {
					return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
				}
				return s3test.Fault{}
			})
			w.godwit(t, 0, strings.Fields(command)...)
			if strings.HasPrefix(command, "sync") {
				w.godwit(t, 0, strings.Fields(command)...)
			}
			if n := uploads.Load(); n != 1 {
				t.Errorf("the file was uploaded %d times", n)
			}
		})
	}
}
