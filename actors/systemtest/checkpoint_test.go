package systemtest

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
)

// TestStalledDownloadSurvivesKill stores two parts at once, after which the source sends nothing.
func TestStalledDownloadSurvivesKill(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 1, func(c *testCluster) {
		c.source.Script = func(index int, _ backend.Request) actorstest.Answer {
			if index == 1 {
				return actorstest.Answer{Cut: 2 * partSize, Stall: time.Minute}
			}
			return actorstest.Answer{}
		}
		c.create(c.any(0), c.spec("t", oneConnection), true)
		settle(700 * time.Millisecond)
		c.kill("n1", true)
		c.completed(c.start("n1"), "t")
		if got, want := c.source.Served(), c.source.Content().Size; got != want {
			c.Errorf("the source has sent %d bytes, want %d", got, want)
		}
	})
}
