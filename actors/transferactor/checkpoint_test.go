package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
)

// TestStalledDownloadSurvivesKill stores two parts at once, after which the source sends nothing.
func TestStalledDownloadSurvivesKill(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 8, 1, func(c *systemtest.Cluster) {
		c.Source.Script = func(index int, _ backend.Request) actorstest.Answer {
			if index == 1 {
				return actorstest.Answer{Cut: 2 * systemtest.PartSize, Stall: time.Minute}
			}
			return actorstest.Answer{}
		}
		c.Create(c.Any(0), c.Spec("t", systemtest.OneConnection), true)
		systemtest.Settle(700 * time.Millisecond)
		c.Kill("n1", true)
		c.Completed(c.Start("n1"), "t")
		if got, want := c.Source.Served(), c.Source.Content().Size; got != want {
			c.Errorf("the source has sent %d bytes, want %d", got, want)
		}
	})
}
