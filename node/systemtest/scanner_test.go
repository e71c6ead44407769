//go:build integration || race

package systemtest

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// A virus scanner delays each response anew, also one with a range. The transfers have no patience.
func TestScannerOnlyDelaysADownload(t *testing.T) {
	// A scanner sends some bytes of the body at once, and then some bytes at each of 18 steps. With -1 it holds the header too.
	for name, scanner := range map[string]struct {
		atOnce  func(length int) int
		perStep int
	}{
		"holds the header":     {func(int) int { return -1 }, 0},
		"holds the body":       {func(int) int { return 0 }, 0},
		"trickles":             {func(int) int { return 0 }, 1},
		"holds the last bytes": {func(length int) int { return max(length-4096, 0) }, 0},
	} {
		for _, size := range []int{100_000, 24 << 20} {
			t.Run(fmt.Sprint(name, " ", size), func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) {
					n := startLongRetryNode(t)
					var s *unsteadyServer
					s = startUnsteadyServer(t, size, func(w http.ResponseWriter, r *http.Request) {
						whole := httptest.NewRecorder()
						s.serve(whole, r)
						maps.Copy(w.Header(), whole.Header())
						w.WriteHeader(whole.Code)
						send := func(count int) {
							w.Write(whole.Body.Next(count))
							w.(http.Flusher).Flush()
						}
						count := scanner.atOnce(whole.Body.Len())
						for range 18 {
							if count >= 0 {
								send(count)
								count = scanner.perStep
							}
							select {
							case <-time.After(10 * time.Second):
							case <-r.Context().Done():
								return
							}
						}
						send(whole.Body.Len())
					})
					want := n.download("scanned", s.url+"/f")
					want.RetryFor = durationpb.New(0)
					n.start(want)
					time.Sleep(15 * time.Minute)
					n.expect("scanned", pb.Transfer_COMPLETED, false)
					if got, err := os.ReadFile(filepath.Join(n.root, "scanned")); !bytes.Equal(got, s.content) {
						t.Errorf("%d other bytes have arrived: %v", len(got), err)
					}
				})
			})
		}
	}
}
