//go:build integration || race

package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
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

// countingServer is a web server of a simulation that has a small file at every path.
type countingServer struct {
	*simulation
	addr     string
	requests atomic.Int64
}

func (s *simulation) countingServer() *countingServer {
	server := &countingServer{simulation: s}
	var err error
	server.addr, err = s.Servers.Serve(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	for i := range 240 {
		id := fmt.Sprint("f", i)
		t := nodetest.Between(id, folder+id, "s3://results/"+id)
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
	most := rate*seconds + int64(len(s.Nodes)) // a node may send at both ends of the time
	least := rate * seconds * 3 / 4
	if got := s.requests.Load(); got < least || got > most {
		s.Errorf("got %d requests in %d s, want %d to %d", got, seconds, least, most)
	}
}

func TestRequestRateOfAServiceIsReloaded(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		file := config.Config{Hosts: map[string]config.HostLimits{nodetest.ServersIP: {RequestRate: 1}}}
		c := s.Client(s.Start("10.0.0.1", func(cfg *config.Config) {
			cfg.Hosts = file.Hosts
			cfg.Reload = func() (config.Config, error) { return file, nil }
		}))
		server.download(c, "http://"+server.addr+"/", &pb.HostLimits{RequestRate: 100})
		server.wantRate(1)

		for _, rate := range []float64{3, -1} {
			file.Hosts = map[string]config.HostLimits{nodetest.ServersIP: {RequestRate: rate}}
			if err := s.Nodes["10.0.0.1"].Reload(); (err != nil) != (rate < 0) {
				s.Errorf("reloading the rate %v: got the error %v", rate, err)
			}
			server.wantRate(3)
		}

		// A mistake in another setting also rejects the valid rate.
		valid := config.Config{Hosts: map[string]config.HostLimits{nodetest.ServersIP: {RequestRate: 9}}}
		for _, spoil := range []func(){func() { file.LimitRate = "fast" }, func() { file.LogLevel = "loud" }} {
			file = valid
			spoil()
			if err := s.Nodes["10.0.0.1"].Reload(); err == nil {
				s.Errorf("reloading %+v returned no error", file)
			}
			server.wantRate(3)
		}
	})
}

func TestRequestRateOfTransfersHoldsAcrossNodes(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		c := s.Client(s.Start("10.0.0.1"), s.Start("10.0.0.2"))
		time.Sleep(10 * time.Second) // until both have shards
		server.download(c, "http://"+server.addr+"/", &pb.HostLimits{RequestRate: 2})
		server.wantRate(2)
	})
}

func TestRequestRateOfARemoteReachesQueuedWork(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		c := s.Client(s.Start("10.0.0.1"))
		box := &pb.Remote{Name: "box", Url: "http://" + server.addr + "/", HostLimits: &pb.HostLimits{RequestRate: 4}}
		if _, err := c.CreateRemote(s.Context(), box); err != nil {
			s.Fatal(err)
		}
		server.download(c, "box:", nil)
		server.wantRate(4)
		hosts, err := c.Hosts(s.Context())
		isRemote := func(h *pb.Host) bool {
			return h.GetName() == server.addr && h.GetScope() == "default/remote box" && h.GetLimitedBy() == "request-rate"
		}
		if !slices.ContainsFunc(hosts, isRemote) || hosts[0].GetLimitedBy() != "" {
			s.Errorf("got %v, %v, want only the remote limited, by its request-rate", hosts, err)
		}

		box.HostLimits.RequestRate = 1
		if _, err := c.UpdateRemote(s.Context(), box, "host_limits.request_rate"); err != nil {
			s.Fatal(err)
		}
		time.Sleep(10 * time.Second) // the requests that wait already keep the former rate
		server.wantRate(1)
	})
}

func TestHostsAndMetricsNameTheLimit(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		server := s.countingServer()
		c := s.Client(s.Start("10.0.0.1", func(cfg *config.Config) {
			cfg.RequestRate = 2
			cfg.Hosts = map[string]config.HostLimits{"s3://results": {RequestRate: 1000}}
		}))
		server.download(c, "http://"+server.addr+"/", nil)
		server.wantRate(2)

		hosts, err := c.Hosts(s.Context())
		if err != nil || len(hosts) != 2 {
			s.Fatalf("got %v, %v, want the server and the bucket", hosts, err)
		}
		if h := hosts[0]; h.GetName() != server.addr || h.GetAllowed().GetRequestRate() != 2 || h.GetLimitedBy() != "request-rate" {
			s.Errorf("got %v, want %s limited by a request-rate of 2", h, server.addr)
		}
		response := httptest.NewRecorder()
		s.Nodes["10.0.0.1"].metrics.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		for _, series := range []string{
			`godwit_host_request_rate{host=%q,state="allowed"} 2\n`,
			`godwit_host_waiting{host=%q,limit="request-rate"} [1-9]`,
			`godwit_host_waiting{host=%q,limit="host-connections"} 0`,
		} {
			if want := regexp.MustCompile(fmt.Sprintf(series, server.addr)); !want.Match(response.Body.Bytes()) {
				s.Errorf("the metrics lack %s", want)
			}
		}
	})
}
