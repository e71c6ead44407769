package node

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
)

// countingServer is a web server of a simulation that has a small file at every path.
type countingServer struct {
	*simulation
	addr     string
	requests atomic.Int64
}

func (s *simulation) countingServer() *countingServer {
	server := &countingServer{simulation: s}
	var err error
	server.addr, err = s.servers.Serve(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		server.requests.Add(1)
		http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader("content"))
	}))
	if err != nil {
		s.Fatal(err)
	}
	return server
}

// download starts more downloads from a folder than a test waits for.
func (s *countingServer) download(c *client.Client, folder string, limits *pb.HostLimits) {
	s.Helper()
	for i := range 150 {
		id := fmt.Sprint("f", i)
		t := between(id, folder+id, "s3://results/"+id)
		t.Source.HostLimits = limits
		if _, err := c.Create(s.Context(), t, true); err != nil {
			s.Fatal(err)
		}
	}
}

// wantRate checks the requests per second, once a change of the limits has reached all nodes.
func (s *countingServer) wantRate(rate int64) {
	s.Helper()
	const seconds = 10
	time.Sleep(5 * time.Second)
	s.requests.Store(0)
	time.Sleep(seconds * time.Second)
	most := rate*seconds + int64(len(s.nodes)) // a node may send at both ends of the time
	least := rate * seconds * 3 / 4
	if got := s.requests.Load(); got < least || got > most {
		s.Errorf("got %d requests in %d s, want %d to %d", got, seconds, least, most)
	}
}

func TestRequestRateOfAServiceIsReloaded(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		file := config.Config{Hosts: map[string]config.HostLimits{serversIP: {RequestRate: 1}}}
		c := s.client(s.start("10.0.0.1", func(cfg *config.Config) {
			cfg.Hosts = file.Hosts
			cfg.Reload = func() (config.Config, error) { return file, nil }
		}))
		server.download(c, "http://"+server.addr+"/", &pb.HostLimits{RequestRate: 100})
		server.wantRate(1)

		for _, rate := range []float64{3, -1} {
			file.Hosts = map[string]config.HostLimits{serversIP: {RequestRate: rate}}
			if err := s.nodes["10.0.0.1"].Reload(); (err != nil) != (rate < 0) {
				s.Errorf("reloading the rate %v: got the error %v", rate, err)
			}
			server.wantRate(3)
		}
	})
}

func TestRequestRateOfTransfersHoldsAcrossNodes(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		c := s.client(s.start("10.0.0.1"), s.start("10.0.0.2"))
		time.Sleep(10 * time.Second) // until both have shards
		server.download(c, "http://"+server.addr+"/", &pb.HostLimits{RequestRate: 2})
		server.wantRate(2)
	})
}

func TestRequestRateOfARemoteReachesRunningWork(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		c := s.client(s.start("10.0.0.1"))
		box := &pb.Remote{Name: "box", Url: "http://" + server.addr + "/", HostLimits: &pb.HostLimits{RequestRate: 4}}
		if _, err := c.CreateRemote(s.Context(), box); err != nil {
			s.Fatal(err)
		}
		server.download(c, "box:", nil)
		server.wantRate(4)

		box.HostLimits.RequestRate = 1
		if _, err := c.UpdateRemote(s.Context(), box, "host_limits.request_rate"); err != nil {
			s.Fatal(err)
		}
		server.wantRate(1)
	})
}
