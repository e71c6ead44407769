//go:build integration || race

package systemtest

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"godwit/client"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

const fileTime = 10 * time.Second

// duringSync calls maintain while two nodes run a sync of small, slow files. The sync must complete, and request each file once.
func duringSync(t *testing.T, firstFileTime time.Duration, maintain func(*simulation, *client.Client)) {
	const files, size = 24, 1000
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
			took := fileTime
			if len(requests) == 1 {
				took = firstFileTime
			}
			mu.Unlock()
			_, _ = w.Write(make([]byte, size/2))
			_ = http.NewResponseController(w).Flush()
			time.Sleep(took)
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
		maintain(s, c)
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

// The small files of a sync have no transfers. A drain lets those in flight finish, and leaves the rest to the next node.
func TestDrainRepeatsNoFileOfASync(t *testing.T) {
	duringSync(t, fileTime, func(s *simulation, c *client.Client) {
		time.Sleep(fileTime * 3 / 2)
		drain := func(name string) {
			began := time.Now()
			s.Must(c.Drain(s.Context(), name))
			if took := time.Since(began); took > 2*fileTime {
				s.Errorf("the drain of %s has waited %v, which is longer than the files in flight need", name, took)
			}
		}
		// One node stays drained, because a move for load between two working nodes does repeat small files.
		drain(nodetest.IP1)
		time.Sleep(fileTime * 3 / 2)
		s.Must(c.Uncordon(s.Context(), nodetest.IP1))
		drain(nodetest.IP2)
	})
}

// The drain waits for the first file, and holds back the third.
func TestSyncGoesOnAfterADrainIsUndone(t *testing.T) {
	duringSync(t, fileTime*5/2, func(s *simulation, c *client.Client) {
		time.Sleep(fileTime / 2)
		for _, name := range []string{nodetest.IP1, nodetest.IP2} {
			ctx, cancel := context.WithTimeout(s.Context(), fileTime*3/2)
			_, err := c.Drain(ctx, name)
			cancel()
			s.Must(c.Uncordon(s.Context(), name))
			if err != nil {
				return
			}
		}
		s.Errorf("no drain has waited for the first file")
	})
}
