package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestChecksumDownloadOutlivesItsCredentials rejects all requests after the first third of the download. The connections
// that are open by then must cover the whole file.
func TestChecksumDownloadOutlivesItsCredentials(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*request.Spec){
		"signed URL":        func(s *request.Spec) { s.Source = place.EndAt("https://origin.example/t?sig=1") },
		"unknown parameter": func(s *request.Spec) { s.Source = place.EndAt("https://origin.example/t?e=1799000000&md5=c2lnbmVk") },
		"cookie":            func(s *request.Spec) { s.Source.Headers = []place.Header{{Name: "Cookie", Value: "session=1"}} },
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 1024, func(b *systemtest.Bubble) {
				var expiry time.Time
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					if time.Now().After(expiry) {
						return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 403}}
					}
					return actorstest.Answer{Rate: 1 << 20}
				}
				node := b.Node()
				expiry = time.Now().Add(5 * time.Second)
				b.Create(node, b.Spec("t", change, func(s *request.Spec) {
					s.SHA256 = b.Source.Content().SHA256()
					s.Connections = 4
				}), true)
				b.Completed(node, "t")
			})
		})
	}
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
		if state := c.Await(c.Start("n1"), "t").State; state.Phase != transfer.PhaseCompleted || state.Changes != 1 {
			c.Errorf("transfer is %s with error %v after %d restarts, want a second download", state.Phase, state.Err, state.Changes)
		}
	})
}

// TestChecksumDownloadRepairsHashedPart damages a part after it was hashed, while the download keeps running.
func TestChecksumDownloadRepairsHashedPart(t *testing.T) {
	t.Parallel()
	const partCount = 16
	systemtest.InBubble(t, partCount, func(b *systemtest.Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
		withChecksum := func(s *request.Spec) { s.SHA256 = b.Source.Content().SHA256() }
		node := b.Node()
		b.Create(node, b.Spec("t", systemtest.OneConnection, withChecksum), true)
		systemtest.Settle(8 * time.Second)
		if b.Get(node, "t").State.Gen.HashedBytes < systemtest.PartSize {
			b.Fatal("the first part was not hashed during the download")
		}
		b.Objects.Damage(1)
		b.Completed(node, "t")
		if got := b.Objects.Commits(); got != partCount+1 {
			b.Errorf("stored %d parts, want %d", got, partCount+1)
		}
	})
}
