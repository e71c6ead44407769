//go:build integration || race

package systemtest

import (
	"strings"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/node/config"
	"godwit/node/nodetest"
)

const cloneIP = "10.0.0.9"

func TestCloneLeavesTheOriginalRunning(t *testing.T) {
	for name, hide := range map[string]func(*simulation, *config.Config){
		"without UDP": func(s *simulation, _ *config.Config) {
			faulttest.AllowMisses(s) // the clone must be refused before any packet is sent to it
			s.Network.DropAt(cloneIP, 1)
		},
		"without seeds":               func(_ *simulation, c *config.Config) { c.Join = nil },
		"with the original's address": func(_ *simulation, c *config.Config) { c.Advertise = nodetest.IP1 },
		"behind a firewall": func(s *simulation, _ *config.Config) {
			s.Network.Cut(cloneIP, nodetest.IP1)
			s.Network.Cut(nodetest.IP1, cloneIP)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				api := s.Client(s.Start(nodetest.IP1))
				time.Sleep(time.Minute) // the lease becomes idle
				_, err := s.Try(cloneIP, func(c *config.Config) {
					c.Name = nodetest.IP1
					hide(s, c)
				})
				if err == nil || !strings.Contains(err.Error(), "a unique --name") {
					s.Errorf("start of the clone: %v, want a refusal of its name", err)
				}
				time.Sleep(time.Minute)
				if nodes, err := api.Nodes(s.Context()); len(nodes) != 1 || nodes[0].GetEpoch() != 1 {
					s.Errorf("the original lists %v, %v; want itself in its first epoch", nodes, err)
				}
			})
		})
	}
}

func TestLostMachineIsReplacedUnderItsName(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1)
		time.Sleep(time.Minute)
		s.Network.Pause(nodetest.IP1)
		s.Kills[nodetest.IP1]()
		s.Start(cloneIP, func(c *config.Config) { c.Name = nodetest.IP1 })
	})
}
