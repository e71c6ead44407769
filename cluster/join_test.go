package cluster

import (
	"net"
	"slices"
	"testing"
	"time"
)

// A pod that starts with others first finds an old or incomplete list of their addresses.
func TestNodeThatIsAloneLooksUpItsSeedsAgain(t *testing.T) {
	const old = "127.0.0.9:7482"
	for _, alone := range []bool{true, false} {
		cfg, err := Config{Name: "n1", Seeds: []string{"localhost:7482"}}.withDefaults()
		if err != nil {
			t.Fatal(err)
		}
		c := build(cfg)
		c.seeds[0].addrs = []string{old}
		c.seeds[0].resolved = time.Now()
		if !alone {
			c.instances.alive("n2@1", net.IPv4(127, 0, 0, 2), 7482, Meta{}, false)
		}
		if got := c.seedAddrs(); slices.Contains(got, old) == alone {
			t.Errorf("the seeds of a node that is alone (%t) are %v", alone, got)
		}
		c.stop()
	}
}
