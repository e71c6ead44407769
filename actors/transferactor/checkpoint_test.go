package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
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

// TestChecksumCoversBytesHashedBeforeKill damages a part after it was hashed and the hash state was saved.
func TestChecksumCoversBytesHashedBeforeKill(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 16, 1, func(c *systemtest.Cluster) {
		c.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
		withChecksum := func(s *request.Spec) { s.SHA256 = c.Source.Content().SHA256() }
		c.Create(c.Any(0), c.Spec("t", systemtest.OneConnection, withChecksum), true)
		systemtest.Settle(8 * time.Second)
		if c.Get(c.Any(0), "t").State.Gen.HashedBytes < systemtest.PartSize {
			c.Fatal("the first part was not hashed during the download")
		}
		c.Kill("n1", true)
		c.Objects.Damage(1)
		if state := c.Await(c.Start("n1"), "t").State; state.Err == nil || state.Err.Code != errcode.Mismatch {
			c.Errorf("transfer is %s with error %v, want %s", state.Phase, state.Err, errcode.Mismatch)
		}
	})
}
