//go:build integration || race

package node

import (
	"fmt"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/storage/backend/webtest"
)

func TestOnlyDeathsCountAsDeaths(t *testing.T) {
	for _, event := range []string{"drain", "stop", "kill"} {
		t.Run(event, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				origin := webtest.New(s, webtest.Options{Size: 20 << 10, Addr: ":80", Listen: s.servers.Listen})
				slow := func(c *config.Config) {
					c.Slots = 1
					c.LimitRate = "10K"
				}
				api := s.client(s.start(ip1, slow))
				s.start(ip2, slow)
				time.Sleep(5 * time.Second)
				for i := range 30 {
					id := fmt.Sprint("t", i)
					s.after(api, 0, between(id, origin.URL("/"+id), "file://"+s.shared.root+"/"+id))
				}
				var err error
				n := s.nodes[ip2]
				switch event {
				case "drain":
					_, err = api.Drain(s.Context(), ip2)
				case "stop":
					err = n.stopSystem(s.Context(), n.engine.System)
				case "kill":
					s.kills[ip2]()
				}
				if err != nil {
					s.Fatal(err)
				}
				time.Sleep(90 * time.Second)
				deaths := s.sample(ip1, `godwit_takeovers_total{reason="death"}`)
				releases := s.sample(ip1, `godwit_takeovers_total{reason="release"}`)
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
