//go:build integration || race

package node

import (
	"fmt"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/storage/backend/webtest"
)

func TestOnlyDeathsCountAsDeaths(t *testing.T) {
	for _, event := range []string{"drain", "stop", "kill"} {
		t.Run(event, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				origin := webtest.New(s, webtest.Options{Size: 20 << 10, Addr: ":80", Listen: s.Servers.Listen})
				slow := func(c *config.Config) {
					c.Slots = 1
					c.LimitRate = "10K"
				}
				api := s.Client(s.Start(nodetest.IP1, slow))
				s.Start(nodetest.IP2, slow)
				time.Sleep(5 * time.Second)
				for i := range 30 {
					id := fmt.Sprint("t", i)
					s.After(api, 0, nodetest.Between(id, origin.URL("/"+id), "file://"+s.Shared.Root+"/"+id))
				}
				var err error
				n := s.Nodes[nodetest.IP2]
				switch event {
				case "drain":
					_, err = api.Drain(s.Context(), nodetest.IP2)
				case "stop":
					err = n.stopSystem(s.Context(), n.engine.System)
				case "kill":
					s.Kills[nodetest.IP2]()
				}
				if err != nil {
					s.Fatal(err)
				}
				time.Sleep(90 * time.Second)
				deaths := s.sample(nodetest.IP1, `godwit_takeovers_total{reason="death"}`)
				releases := s.sample(nodetest.IP1, `godwit_takeovers_total{reason="release"}`)
				if event == "kill" && deaths < 5 {
					s.Errorf("%v deaths and %v releases, want deaths also for queued transfers", deaths, releases)
				}
				if event != "kill" && (deaths > 0 || releases < 5) {
					s.Errorf("%v deaths and %v releases, want only releases", deaths, releases)
				}
			})
		})
	}
}
