package systemtest

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// share creates n transfers of one URL and waits until all of them run. Transfer s0 is created
// first and fetches the content for all. The source takes 250 ms per part on each connection.
func (b *Bubble) share(sys *actors.System, n int, change ...func(*request.Spec)) {
	b.Helper()
	for i := range n {
		b.Create(sys, b.sharedSpec(fmt.Sprint("s", i), change...), true)
		Settle(100 * time.Millisecond)
	}
}

func (b *Bubble) sharedSpec(id string, change ...func(*request.Spec)) request.Spec {
	b.Helper()
	return b.Spec(id, append(change, func(s *request.Spec) {
		s.Source.Place = place.Of("https://origin.example/shared")
		s.Connections = 1
	})...)
}

func limitedRate(int, backend.Request) actorstest.Answer {
	return actorstest.Answer{Rate: 4 * PartSize}
}

// served fails the test unless the source has served its content the given number of times, plus at
// most two parts for each of n transfers.
func (b *Bubble) served(times, n int64) {
	b.Helper()
	size := b.Source.Content().Size
	served := b.Source.Served()
	if served < times*size || served > times*size+2*n*PartSize {
		b.Errorf("the source has served %d bytes to %d transfers, its content has %d", served, n, size)
	}
}

// digest is the SHA-256 of the content.
func (b *Bubble) digest() string {
	b.Helper()
	h := sha256.New()
	if _, err := io.Copy(h, b.Source.Content().Reader(0)); err != nil {
		b.Fatal(err)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// TestShare downloads one URL to several places at the same time: it is fetched once.
func TestShare(t *testing.T) {
	t.Parallel()
	for name, limits := range map[string]func(*Bubble){
		"files": func(*Bubble) {},
		"S3":    func(b *Bubble) { b.Objects = actorstest.NewObjects(S3Limits()) },
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 32, func(b *Bubble) {
				limits(b)
				b.Source.Script = limitedRate
				sys := b.Node()
				b.share(sys, 5, func(s *request.Spec) { s.WantSHA256 = true })
				_, reasons, err := sys.Explain(b.Context(), "s3")
				if text := strings.Join(reasons, "\n"); err != nil || !strings.Contains(text, "copying data from transfer s0") {
					b.Errorf(`Explain(s3) = %q, %v; want "copying data from transfer s0" in it, nil`, text, err)
				}
				for i := range 5 {
					if view := b.Completed(sys, fmt.Sprint("s", i)); view.State.SHA256 != b.digest() {
						b.Errorf("s%d has the digest %q", i, view.State.SHA256)
					}
				}
				b.served(1, 5)
			})
		})
	}
}

// TestShareWithoutLeader removes the transfer that fetches for the others. Another transfer
// immediately resumes from the available data.
func TestShareWithoutLeader(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]transfer.Event{
		"canceled": transfer.Cancel{}, "paused": transfer.Pause{}, "slowed": transfer.Update{RateLimit: new(int64(1 << 10))},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 32, func(b *Bubble) {
				b.Source.Script = limitedRate
				sys := b.Node()
				b.share(sys, 4)
				Pass(4 * time.Second)
				b.Command(sys, "s0", end)
				began := time.Now()
				for _, id := range []string{"s1", "s2", "s3"} {
					b.Completed(sys, id)
				}
				if took := time.Since(began); took > 8*time.Second {
					b.Errorf("it took %v", took)
				}
				if served := b.Source.Served(); served > 44*PartSize {
					b.Errorf("%d parts were served", served/PartSize)
				}
			})
		})
	}
}

// TestShareChecksums gives one of the transfers a wrong checksum. Only that transfer fails, after
// fetching the content once more.
func TestShareChecksums(t *testing.T) {
	t.Parallel()
	// The others copy from s0, so its failure costs them a download too.
	for wrong, downloads := range map[string]int64{"s0": 3, "s2": 2} {
		t.Run(wrong, func(t *testing.T) {
			InBubble(t, 32, func(b *Bubble) {
				b.Source.Script = limitedRate
				sys := b.Node()
				right := b.digest()
				b.share(sys, 4, func(s *request.Spec) {
					s.SHA256 = right
					if s.ID == wrong {
						s.SHA256 = strings.Repeat("0", 64)
					}
				})
				for i := range 4 {
					if id := fmt.Sprint("s", i); id != wrong {
						b.Completed(sys, id)
					}
				}
				b.Await(sys, wrong)
				if view := b.Want(sys, wrong, transfer.PhaseFailed); view.State.Err.Code != errcode.Mismatch {
					b.Error(view.State.Err)
				}
				b.served(downloads, 4)
			})
		})
	}
}

// TestShareAmongWrongChecksums gives most transfers of a URL a wrong checksum. The other transfers
// do not fail.
func TestShareAmongWrongChecksums(t *testing.T) {
	t.Parallel()
	InBubble(t, 16, func(b *Bubble) {
		b.Source.Script = limitedRate
		sys := b.Node()
		b.share(sys, 8, func(s *request.Spec) {
			if s.ID != "s7" {
				s.SHA256 = strings.Repeat("0", 64)
			}
		})
		b.Completed(sys, "s7")
		b.Await(sys, "s3")
		b.Want(sys, "s3", transfer.PhaseFailed)
	})
}

// TestShareFilesAndS3 starts a download to S3, which cannot be read before it is complete, then a
// download to a file, and then another download to S3.
func TestShareFilesAndS3(t *testing.T) {
	t.Parallel()
	InBubble(t, 32, func(b *Bubble) {
		b.Source.Script = limitedRate
		b.Config = func(c *actors.Config) { actorstest.UseStore(c.Backends, "s3", actorstest.NewObjects(S3Limits())) }
		sys := b.Node()
		for i, destination := range []string{"s3://results/s0", "file:///results/s1", "s3://results/s2"} {
			b.Create(sys, b.sharedSpec(fmt.Sprint("s", i), func(s *request.Spec) { s.Destination.Place = place.Of(destination) }), true)
			Settle(time.Second)
		}
		began := time.Now()
		b.Completed(sys, "s1")
		if took := time.Since(began); took > 9*time.Second {
			b.Errorf("the file took %v", took)
		}
		for _, id := range []string{"s0", "s2"} {
			b.Await(sys, id)
			b.Want(sys, id, transfer.PhaseCompleted)
		}
		b.served(2, 3)
	})
}

// TestShareChangedResult replaces the result as soon as it is published. The other transfers do not
// copy the replacement.
func TestShareChangedResult(t *testing.T) {
	t.Parallel()
	InBubble(t, 32, func(b *Bubble) {
		b.Source.Script = limitedRate
		sys := b.Node()
		b.share(sys, 3)
		b.Await(sys, "s0")
		b.Objects.Publish("/results/s0", make([]byte, b.Source.Content().Size))
		b.Completed(sys, "s1")
		b.Completed(sys, "s2")
		b.served(1, 3)
	})
}

// TestShareLittleMemory makes transfers to S3 wait for the transfer that fetches their content. The
// waiting transfers must leave enough memory for the parts of that transfer.
func TestShareLittleMemory(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	const size, n = 11 << 20, 5
	w := newWorld(t, "s3", size)
	var err error
	w.objects, err = s3.New(s3.Config{
		Endpoint: w.fake.Endpoint, Keys: s3.Keys{ID: "k", Secret: "s"}, Pool: backend.NewBufferPool(12 << 20),
	})
	if err != nil {
		t.Fatal(err)
	}
	sys := w.node(nil)
	for i := range n {
		spec := w.spec(fmt.Sprint("s", i))
		spec.Source.Place = place.Of(w.origin.URL("/shared"))
		if _, _, err := sys.Create(t.Context(), spec, true); err != nil {
			t.Fatal(err)
		}
	}
	for i := range n {
		id := fmt.Sprint("s", i)
		if end := w.await(sys, id); end.State.Phase != transfer.PhaseCompleted {
			t.Errorf("%s is %s: %v", id, end.State.Phase, end.State.Err)
		}
		if sum := sha256.Sum256(w.result(id)); hex.EncodeToString(sum[:]) != w.origin.SHA256() {
			t.Errorf("%s has other content", id)
		}
	}
	// Socket buffers hold some megabytes of an abandoned response.
	if served := w.origin.PathBytes("/shared"); served > 3*size {
		t.Errorf("%d bytes were served", served)
	}
}

// TestShareNothing runs transfers that must not share content with others.
func TestShareNothing(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*request.Spec){
		"private header": func(s *request.Spec) { s.Server().Headers = []place.Header{{Name: "Authorization", Value: "Bearer a"}} },
		"other header":   func(s *request.Spec) { s.Server().Headers = []place.Header{{Name: "Accept-Language", Value: s.ID}} },
		"--no-share":     func(s *request.Spec) { s.NoShare = true },
		"POST":           func(s *request.Spec) { s.Method = "POST" },
		"rate limit":     func(s *request.Spec) { s.RateLimit = 1 << 30 },
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 8, func(b *Bubble) {
				b.Source.Script = limitedRate
				sys := b.Node()
				b.share(sys, 2, change)
				b.Completed(sys, "s0")
				b.Completed(sys, "s1")
				b.served(2, 0)
			})
		})
	}
}

// TestClusterShare downloads one URL nine times on three nodes, and kills the node that
// fetches it.
func TestClusterShare(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, kill := range []bool{false, true} {
		t.Run(fmt.Sprint("kill ", kill), func(t *testing.T) {
			InCluster(t, 64, 3, func(c *Cluster) {
				c.Source.Script = limitedRate
				c.share(c.Any(0), 9)
				Pass(4 * time.Second)
				if kill {
					c.Kill(c.Get(c.Any(0), "s0").Node, true)
				}
				for i := range 9 {
					c.Completed(c.Any(i), fmt.Sprint("s", i))
				}
				c.served(1, 9)
			})
		})
	}
}
