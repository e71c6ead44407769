//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

func TestInvalidETagsStillTellVersionsApart(t *testing.T) {
	const (
		size     = 2 << 20
		firstTag = "\"\xe4\""
	)
	for name, laterTag := range map[string]string{"unchanged": firstTag, "other byte": "\"\xe5\"", "escaped byte": `"%E4"`} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				first := bytes.Repeat([]byte{1}, size)
				want := first
				if laterTag != firstTag {
					want = bytes.Repeat([]byte{2}, size)
				}
				var wasCut atomic.Bool
				server := nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					w.Header().Set("Last-Modified", "Di, 02 M\xe4r 2021 10:00:00 GMT")
					if wasCut.Swap(true) {
						w.Header().Set("ETag", laterTag)
						http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(want))
						return
					}
					w.Header().Set("ETag", firstTag)
					w.Header().Set("Accept-Ranges", "bytes")
					w.Header().Set("Content-Length", strconv.Itoa(size))
					_, _ = w.Write(first[:size/2])
				}))
				n := startLongRetryNode(t)
				n.start(n.download("a", server.URL+"/a"))
				time.Sleep(time.Minute)
				m := n.expect("a", pb.Transfer_COMPLETED, false)
				if got, err := os.ReadFile(filepath.Join(n.root, "a")); !bytes.Equal(got, want) {
					t.Errorf("the file is not the last version: %v", err)
				}
				if restarted := m.GetProgress().GetRestarts() > 0; restarted != (laterTag != firstTag) {
					t.Errorf("restarted = %t", restarted)
				}
				if _, err := n.Inspect(t.Context(), &pb.InspectSourceRequest{Transfer: n.download("a", server.URL+"/a")}); err != nil {
					t.Errorf("inspect: %v", err)
				}
			})
		})
	}
}
