//go:build integration || race

package node

import (
	"slices"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
)

func joining(ips ...string) func(*config.Config) {
	return func(c *config.Config) {
		c.Join = nil
		for _, ip := range ips {
			c.Join = append(c.Join, ip+":7482")
		}
	}
}

// wantReady checks that exactly the given nodes of those that were started are ready.
func (s *simulation) wantReady(when string, ips ...string) {
	s.Helper()
	for ip, n := range s.Nodes {
		if err := n.readiness.check(); (err == nil) != slices.Contains(ips, ip) {
			s.Errorf("%s, the readiness of %s is %v; want only %v to be ready", when, ip, err, ips)
		}
	}
}

func TestNodeIsReadyWhenItHasJoined(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1, joining(nodetest.IP2))
		s.wantReady("at the first start", nodetest.IP1)
		s.Network.Cut(nodetest.IP2, nodetest.IP1)
		s.Start(nodetest.IP2)
		time.Sleep(time.Minute)
		s.wantReady("while the nodes are apart", nodetest.IP1)
		s.Network.Uncut(nodetest.IP2, nodetest.IP1)
		time.Sleep(10 * time.Second)
		s.wantReady("after they have met", nodetest.IP1, nodetest.IP2)
	})
}

func TestNodeThatIsApartIsReadyWhenTheOthersHaveDied(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1)
		s.Network.Cut(nodetest.IP2, nodetest.IP1)
		s.Start(nodetest.IP2, joining())
		time.Sleep(time.Minute)
		s.wantReady("behind a firewall", nodetest.IP1)
		s.Kills[nodetest.IP1]()
		time.Sleep(20 * time.Second)
		s.wantReady("after the death of the other", nodetest.IP2)
	})
}

func TestFirstNodeAfterAKillOfAllIsReady(t *testing.T) {
	simulate(t, func(s *simulation) {
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			s.Start(ip)
		}
		time.Sleep(time.Minute)
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			s.Kills[ip]()
		}
		s.Start(nodetest.IP3)
		time.Sleep(10 * time.Second)
		s.wantReady("when the leases have expired", nodetest.IP3)
	})
}

func TestOneOfTheNodesThatStartApartIsReady(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1, joining(nodetest.IP3))
		time.Sleep(time.Second)
		s.Network.Cut(nodetest.IP2, nodetest.IP1)
		s.Start(nodetest.IP2, joining(nodetest.IP3))
		// The first node reads the leases late, and finds that of the second.
		first := s.Nodes[nodetest.IP1]
		first.readiness.apart.Store(true)
		first.member.findOthers(first.member.meta().Incarnation)
		time.Sleep(10 * time.Second)
		s.wantReady("behind a firewall", nodetest.IP1)
	})
}
