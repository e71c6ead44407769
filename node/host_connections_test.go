//go:build integration || race

package node

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// downloadMany creates the downloads t0, t1 and so on from port 80 of the servers.
func (s *simulation) downloadMany(c *client.Client, files int) {
	for i := range files {
		id := fmt.Sprint("t", i)
		s.After(c, 0, nodetest.Between(id, "http://"+nodetest.ServersIP+"/"+id, "s3://results/"+id))
	}
}

// expectDownloaded checks that the transfers of downloadMany have completed.
func (s *simulation) expectDownloaded(c *client.Client, files int) {
	s.Helper()
	for i := range files {
		if got := s.Get(c, fmt.Sprint("t", i)); got.GetStatus() != pb.Transfer_COMPLETED {
			s.Fatalf("a transfer is %v, want it completed", got)
		}
	}
}

func TestIdleConnectionsCountForTheLimitOfACluster(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		const limit, files = 2, 48
		c := s.StartNodes(3, func(cfg *config.Config) {
			cfg.Hosts = map[string]config.HostLimits{nodetest.ServersIP: {Connections: limit}}
		})
		var open atomic.Int32
		server := &http.Server{
			ConnState: func(_ net.Conn, state http.ConnState) {
				open.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
			},
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				time.Sleep(500 * time.Millisecond)
				if got := open.Load(); got > limit {
					s.Errorf("the server has %d connections, want at most %d", got, limit)
				}
				http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader(r.URL.Path))
			}),
		}
		listener, err := s.Servers.Listen(":80")
		if err != nil {
			s.Fatal(err)
		}
		go server.Serve(listener)
		defer server.Close()
		s.downloadMany(c, files)
		time.Sleep(40 * time.Second)
		s.expectDownloaded(c, files)
	})
}
