package node

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/client"
	"godwit/cluster/clustertest"
	"godwit/internal/speedtest"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// The servers of a simulation are in the network that its nodes may reach.
const (
	serversIP    = "10.0.1.1"
	serversRange = "10.0.1.0/24"
)

// simulation is a cluster in virtual time, with its state store and results in S3.
type simulation struct {
	*testing.T
	network *clustertest.Network
	// servers is the process of the test's own servers and clients.
	servers *clustertest.Host
	store   *s3test.Fake
	shared  pair
	// kills has a function for each node that kills it and waits for its end.
	kills map[string]func()
	nodes map[string]*Node
}

// simulate runs a test in a bubble.
func simulate(t *testing.T, test func(*simulation)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{
			T:       t,
			network: clustertest.NewNetwork(1),
			store:   s3test.NewServer(),
			shared:  newPair(t),
			kills:   map[string]func(){},
			nodes:   map[string]*Node{},
		}
		s.servers = s.network.Host(serversIP)
		t.Cleanup(func() {
			for _, kill := range s.kills {
				kill()
			}
			s.servers.Kill()
			time.Sleep(time.Minute) // for the timers of libraries
		})
		addr, err := s.servers.Serve(":9000", s.store)
		if err != nil {
			t.Fatal(err)
		}
		s.shared.state = "s3://state/cluster?endpoint=http://" + addr
		test(s)
	})
}

// start runs a node that is named after its address, and returns its API address when it is ready.
func (s *simulation) start(ip string, change ...func(*config.Config)) string {
	s.Helper()
	addr, err := s.try(ip, change...)
	if err != nil {
		s.Fatalf("the node did not start: %v", err)
	}
	return addr
}

// try is like start, but returns the error of a node that refuses to run.
func (s *simulation) try(ip string, change ...func(*config.Config)) (string, error) {
	s.Helper()
	host := s.network.Host(ip)
	cfg := s.shared.config(ip, "10.0.0.1:7482")
	cfg.Host = host
	cfg.DataDir = s.TempDir()
	cfg.APIAddr = ip + ":7480"
	cfg.RemoteAddr = ip + ":7481"
	cfg.GossipAddr = ip + ":7482"
	cfg.Insecure = true
	cfg.EgressAllow = []string{serversRange}
	cfg.Logger = testLogger(s.T)
	for _, f := range change {
		f(&cfg)
	}
	n, err := New(cfg)
	if err != nil {
		s.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err = n.Run(context.Background())
	}()
	s.kills[ip] = func() {
		host.Kill()
		n.Kill()
		<-ended
	}
	s.nodes[ip] = n
	select {
	case <-n.Ready():
		return n.Addr(), nil
	case <-ended:
		host.Kill()
		return "", err
	}
}

func (s *simulation) client(servers ...string) *client.Client {
	s.Helper()
	c, err := client.New(client.Config{Servers: servers, HTTPClient: s.servers.Client()})
	if err != nil {
		s.Fatal(err)
	}
	return c
}

// after creates a transfer, and returns it as it is after some time.
func (s *simulation) after(c *client.Client, wait time.Duration, t *pb.Transfer) *pb.Transfer {
	s.Helper()
	if _, err := c.Create(s.Context(), t, true); err != nil {
		s.Fatal(err)
	}
	time.Sleep(wait)
	return s.get(c, t.GetId())
}

func (s *simulation) get(c *client.Client, id string) *pb.Transfer {
	s.Helper()
	t, err := c.Get(s.Context(), id)
	if err != nil {
		s.Fatal(err)
	}
	return t
}

func TestSimulatedClusterOutlivesAKilledNode(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		origin := webtest.New(s, webtest.Options{
			Seed:     1,
			Size:     100_000,
			Addr:     ":80",
			Listen:   s.servers.Listen,
			Behavior: webtest.Behavior{StallAt: 50_000, StallTimes: 1},
		})
		s.network.SetName("origin.test", serversIP)
		ips := []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}
		var apis []string
		for _, ip := range ips {
			apis = append(apis, s.start(ip))
		}
		time.Sleep(5 * time.Second)
		c := s.client(apis...)
		before := s.after(c, time.Second, between("t1", "http://origin.test/f", "s3://results/f"))
		owner := before.GetOwner().GetNode()
		if before.GetStatus() != pb.Transfer_RUNNING || !slices.Contains(ips, owner) {
			s.Fatalf("before the kill: %v", before)
		}

		began := time.Now()
		s.kills[owner]()
		if took := time.Since(began); took > time.Second {
			s.Errorf("the killed node ran for %v", took)
		}
		time.Sleep(20 * time.Second)
		if got := s.get(c, "t1"); got.GetStatus() != pb.Transfer_COMPLETED || got.GetOwner().GetNode() == owner {
			s.Errorf("after %s was killed: %v", owner, got)
		}
		if got := fmt.Sprintf("%x", sha256.Sum256(s.store.Objects()["results/f"])); got != origin.SHA256() {
			s.Errorf("the result has the digest %s, want %s", got, origin.SHA256())
		}
		s.get(s.client(s.start(owner)), "t1")
	})
}

func TestSimulatedNodeObeysEgressRules(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.2.1"
		origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.network.Host(ip).Listen})
		s.network.SetName("inside.test", ip)
		c := s.client(s.start("10.0.0.1"))
		got := s.after(c, time.Second, between("t1", "http://inside.test/f", "s3://results/f"))
		if got.GetError().GetCode() != string(errcode.Egress) || len(origin.Requests()) > 0 {
			s.Errorf("%v after %d requests", got, len(origin.Requests()))
		}
	})
}

func TestSimulatedNodeWaitsForDiskSpace(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.servers.Listen})
		s.network.SetFreeSpace(ip, 0)
		c := s.client(s.start(ip, func(c *config.Config) { c.MinFreeDisk = 1 << 20 }))
		got := s.after(c, 5*time.Second, between("t1", origin.URL("/f"), "file://"+s.shared.root+"/f"))
		if got.GetStatus() != pb.Transfer_PAUSED {
			s.Errorf("on a full disk: %v", got)
		}
		s.network.SetFreeSpace(ip, 1<<30)
		time.Sleep(5 * time.Second)
		if got := s.get(c, "t1"); got.GetStatus() != pb.Transfer_COMPLETED {
			s.Errorf("with room on the disk: %v", got)
		}
	})
}
