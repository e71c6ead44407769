//go:build integration || race

package node

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
)

// wantMembers checks that each of the nodes is ready, and sees exactly the others.
func (s *simulation) wantMembers(ips ...string) {
	s.Helper()
	for _, ip := range ips {
		n := s.Nodes[ip]
		if others := n.member.others(); len(others) != len(ips)-1 || n.readiness.check() != nil {
			s.Errorf("%s sees %d others and has the readiness %v; want a ready member of %v", ip, len(others), n.readiness.check(), ips)
		}
	}
}

func TestNodeFindsItsClusterInTheStore(t *testing.T) {
	for name, seeds := range map[string][]string{"no seed": nil, "a wrong seed": {nodetest.IP3}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.Start(nodetest.IP1, joining())
				time.Sleep(5 * time.Minute) // its lease becomes idle
				s.Start(nodetest.IP2, joining(seeds...))
				time.Sleep(15 * time.Second)
				s.wantMembers(nodetest.IP1, nodetest.IP2)
			})
		})
	}
}

func TestNodesThatStartTogetherFindEachOther(t *testing.T) {
	simulate(t, func(s *simulation) {
		var ips []string
		var all sync.WaitGroup
		var own [5]nodetest.Simulation[*Node] // each start writes to the maps of its simulation
		for i := range own {
			ip := fmt.Sprint("10.0.0.", i+1)
			ips = append(ips, ip)
			own[i] = *s.Simulation
			own[i].Nodes = map[string]*Node{}
			own[i].Kills = map[string]func(){}
			all.Go(func() { own[i].Start(ip, joining()) })
		}
		all.Wait()
		for i, ip := range ips {
			s.Nodes[ip] = own[i].Nodes[ip]
			s.Kills[ip] = own[i].Kills[ip]
		}
		time.Sleep(10 * time.Second)
		s.wantMembers(ips...)
	})
}

func TestNodeWithoutSeedsJoinsWhenAFirewallOpens(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1, joining())
		s.Network.Cut(nodetest.IP2, nodetest.IP1)
		s.Start(nodetest.IP2, joining())
		time.Sleep(time.Minute)
		s.wantReady("while the nodes are apart", nodetest.IP1)
		s.Network.Uncut(nodetest.IP2, nodetest.IP1)
		time.Sleep(2 * apartInterval)
		s.wantMembers(nodetest.IP1, nodetest.IP2)
	})
}

func TestNodeWithoutSeedsIsComparedWithTheMembers(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1, joining())
		time.Sleep(5 * time.Minute)
		otherKey := func(c *config.Config) { c.SecretsKeyFile = nodetest.NewPair(s.T).Key }
		if _, err := s.Try(nodetest.IP2, joining(), otherKey); err == nil || !strings.Contains(err.Error(), "which is not in this file") {
			s.Errorf("a node with another secrets key starts with the error %v", err)
		}
	})
}

func TestAddressOfADeadNodeLeadsToNoOtherCluster(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1, joining())
		s.Kills[nodetest.IP1]()
		s.Start(nodetest.IP1, joining(), func(c *config.Config) {
			c.StateStore = strings.Replace(c.StateStore, "/cluster", "/other", 1)
			c.FileRoots = nil
		})
		s.Start(nodetest.IP2, joining())
		time.Sleep(30 * time.Second)
		s.wantMembers(nodetest.IP1)
		s.wantMembers(nodetest.IP2)
	})
}
