//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// The small files of a sync have no transfers. A drain lets those in flight finish, and leaves the rest to the next node.
func TestDrainRepeatsNoFileOfASync(t *testing.T) {
	const files, size, fileTime = 24, 1000, 10 * time.Second
	simulate(t, func(s *simulation) {
		var mu sync.Mutex
		requests := map[string]int{}
		addr, err := s.Servers.Serve(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/" {
				w.Header().Set("Content-Type", "text/html")
				fmt.Fprint(w, `<html><head><title>Index of /</title></head><body><h1>Index of /</h1><hr><pre><a href="../">../</a>`+"\n")
				for i := range files {
					fmt.Fprintf(w, `<a href="%d.bin">%d.bin</a>    01-Jan-1999 10:00    %d`+"\n", i, i, size)
				}
				fmt.Fprint(w, "</pre><hr></body></html>")
				return
			}
			w.Header().Set("Content-Length", strconv.Itoa(size))
			w.Header().Set("ETag", `"1"`)
			if r.Method != http.MethodGet {
				return
			}
			mu.Lock()
			requests[r.URL.Path]++
			mu.Unlock()
			_, _ = w.Write(make([]byte, size/2))
			_ = http.NewResponseController(w).Flush()
			time.Sleep(fileTime)
			_, _ = w.Write(make([]byte, size/2))
		}))
		s.Check(err)
		c := s.StartNodes(2)
		template := &pb.Transfer{
			Source:      &pb.Endpoint{Url: "http://" + addr + "/"},
			Destination: &pb.Endpoint{Url: "file://" + s.Shared.Root + "/mirror/"},
			Connections: 2,
		}
		s.Must(c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{Name: "s", Template: template}, Run: true}))
		time.Sleep(fileTime * 3 / 2)
		for _, name := range []string{nodetest.IP1, nodetest.IP2} {
			began := time.Now()
			s.Must(c.Drain(s.Context(), name))
			if took := time.Since(began); took > 2*fileTime {
				s.Errorf("the drain of %s has waited %v, which is longer than the files in flight need", name, took)
			}
			s.Must(c.Uncordon(s.Context(), name))
			time.Sleep(fileTime * 3 / 2)
		}
		time.Sleep(files * fileTime)
		if run := stateOfFirstRun(s.T, c); run.GetStatus() != pb.Sync_COMPLETED {
			s.Fatalf("the sync has not completed: %v", run)
		}
		mu.Lock()
		defer mu.Unlock()
		for i := range files {
			if got := requests[fmt.Sprintf("/%d.bin", i)]; got != 1 {
				s.Errorf("file %d was requested %d times", i, got)
			}
		}
	})
}
