package node

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

func TestSimulatedClusterOutlivesAKilledNode(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		origin := webtest.New(s, webtest.Options{
			Seed:     1,
			Size:     100_000,
			Addr:     ":80",
			Listen:   s.Servers.Listen,
			Behavior: webtest.Behavior{StallAt: 50_000, StallTimes: 1},
		})
		s.Network.SetName("origin.test", nodetest.ServersIP)
		ips := []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}
		var apis []string
		for _, ip := range ips {
			apis = append(apis, s.Start(ip))
		}
		time.Sleep(5 * time.Second)
		c := s.Client(apis...)
		before := s.After(c, time.Second, nodetest.Between("t1", "http://origin.test/f", "s3://results/f"))
		owner := before.GetOwner().GetNode()
		if before.GetStatus() != pb.Transfer_RUNNING || !slices.Contains(ips, owner) {
			s.Fatalf("before the kill: %v", before)
		}

		began := time.Now()
		s.Kills[owner]()
		if took := time.Since(began); took > time.Second {
			s.Errorf("the killed node ran for %v", took)
		}
		time.Sleep(20 * time.Second)
		if got := s.Get(c, "t1"); got.GetStatus() != pb.Transfer_COMPLETED || got.GetOwner().GetNode() == owner {
			s.Errorf("after %s was killed: %v", owner, got)
		}
		if got := fmt.Sprintf("%x", sha256.Sum256(s.Store.Objects()["results/f"])); got != origin.SHA256() {
			s.Errorf("the result has the digest %s, want %s", got, origin.SHA256())
		}
		s.Get(s.Client(s.Start(owner)), "t1")
	})
}

func TestSimulatedNodeObeysEgressRules(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.2.1"
		origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.Network.Host(ip).Listen})
		s.Network.SetName("inside.test", ip)
		c := s.Client(s.Start("10.0.0.1"))
		got := s.After(c, time.Second, nodetest.Between("t1", "http://inside.test/f", "s3://results/f"))
		if got.GetError().GetCode() != string(errcode.Egress) || len(origin.Requests()) > 0 {
			s.Errorf("%v after %d requests", got, len(origin.Requests()))
		}
	})
}

func TestSimulatedNodeWaitsForDiskSpace(t *testing.T) {
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.Servers.Listen})
		s.Network.SetFreeSpace(ip, 0)
		c := s.Client(s.Start(ip, func(c *config.Config) { c.MinFreeDisk = 1 << 20 }))
		got := s.After(c, 5*time.Second, nodetest.Between("t1", origin.URL("/f"), "file://"+s.Shared.Root+"/f"))
		if got.GetStatus() != pb.Transfer_PAUSED {
			s.Errorf("on a full disk: %v", got)
		}
		s.Network.SetFreeSpace(ip, 1<<30)
		time.Sleep(5 * time.Second)
		if got := s.Get(c, "t1"); got.GetStatus() != pb.Transfer_COMPLETED {
			s.Errorf("with room on the disk: %v", got)
		}
	})
}
