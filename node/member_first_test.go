//go:build integration || race

package node

import (
	"slices"
	"testing"
	"time"

	"godwit/node/config"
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
	for ip, n := range s.nodes {
		if err := n.readiness.check(); (err == nil) != slices.Contains(ips, ip) {
			s.Errorf("%s, the readiness of %s is %v; want only %v to be ready", when, ip, err, ips)
		}
	}
}

func TestNodeIsReadyWhenItHasJoined(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.start(ip1, joining(ip2))
		s.wantReady("at the first start", ip1)
		s.network.Cut(ip2, ip1)
		s.start(ip2)
		time.Sleep(time.Minute)
		s.wantReady("while the nodes are apart", ip1)
		s.network.Uncut(ip2, ip1)
		time.Sleep(10 * time.Second)
		s.wantReady("after they have met", ip1, ip2)
	})
}

func TestNodeThatIsApartIsReadyWhenTheOthersHaveDied(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.start(ip1)
		s.start(ip2, joining(ip3))
		time.Sleep(time.Minute)
		s.wantReady("with a wrong seed", ip1)
		s.kills[ip1]()
		time.Sleep(20 * time.Second)
		s.wantReady("after the death of the other", ip2)
	})
}

func TestFirstNodeAfterAKillOfAllIsReady(t *testing.T) {
	simulate(t, func(s *simulation) {
		for _, ip := range []string{ip1, ip2, ip3} {
			s.start(ip)
		}
		time.Sleep(time.Minute)
		for _, ip := range []string{ip1, ip2, ip3} {
			s.kills[ip]()
		}
		s.start(ip3)
		time.Sleep(10 * time.Second)
		s.wantReady("when the leases have expired", ip3)
	})
}

func TestOneOfTheNodesThatStartApartIsReady(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.start(ip1, joining(ip3))
		time.Sleep(time.Second)
		s.start(ip2, joining(ip3))
		// The first node reads the leases late, and finds that of the second.
		first := s.nodes[ip1]
		first.readiness.apart.Store(true)
		first.member.findEarlierNodes(first.member.meta().Incarnation)
		s.wantReady("without a common seed", ip1)
	})
}
