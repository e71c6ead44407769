package systemtest

import (
	"bytes"
	"io"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/requests/watch"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// describe returns the description of the content of transfer "a".
func (b *Bubble) describe(sys *actors.System) watch.Content {
	b.Helper()
	c, err := sys.Describe(b.Context(), "a", 0)
	if err != nil {
		b.Fatal(err)
	}
	return c
}

// TestContentKeepsItsTag inspects a download from its first response to its end, and again after
// another writer has replaced the result.
func TestContentKeepsItsTag(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		first := b.describe(sys)
		if first.Size != 8*PartSize || first.Name != "a" || first.Tag == "" {
			b.Fatalf("the content is described as %+v, want the name a, %d bytes and a tag", first, 8*PartSize)
		}
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Tag: first.Tag, Offset: PartSize})
		if err != nil {
			b.Fatal(err)
		}
		got, err := io.ReadAll(body)
		if err != nil || int64(len(got)) != 7*PartSize {
			b.Fatalf("%d bytes, %v", len(got), err)
		}
		b.Completed(sys, "a")
		if last := b.describe(sys); last != first {
			b.Errorf("%+v at the end, %+v at the beginning", last, first)
		}
		_, err = sys.Read(b.Context(), "a", watch.ReadOptions{Tag: "1-other"})
		b.Code(err, errcode.SourceChanged)
	})
}

// TestContentOfPaused checks that a reader gets the stored bytes, and waits for the rest only until
// its timeout.
func TestContentOfPaused(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), false)
		_, err := sys.Describe(b.Context(), "a", 0)
		b.Code(err, errcode.Paused)
		for _, ev := range []transfer.Event{transfer.Start{}, transfer.Pause{}} {
			if _, err := sys.Command(b.Context(), "a", ev, ""); err != nil {
				b.Fatal(err)
			}
			Settle(3500 * time.Millisecond)
		}
		view := b.Want(sys, "a", transfer.PhasePaused)
		stored := view.State.Done()
		if stored < 3*PartSize || stored > 4*PartSize {
			b.Fatalf("%d bytes are stored", stored)
		}
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{PausedTimeout: 10 * time.Second})
		if err != nil {
			b.Fatal(err)
		}
		began := time.Now()
		got, err := io.ReadAll(body)
		b.Code(err, errcode.Paused)
		if int64(len(got)) != stored || time.Since(began) != 10*time.Second {
			b.Errorf("%d bytes of %d after %v", len(got), stored, time.Since(began))
		}
		if body, err = sys.Read(b.Context(), "a", watch.ReadOptions{Offset: stored}); err != nil {
			b.Fatal(err)
		}
		_, err = io.ReadAll(body)
		b.Code(err, errcode.Paused)
	})
}

// TestClusterContentOfPaused reads from a different node, which polls. Polling does not restart the
// timeout, and the timeout always gives the same error.
func TestClusterContentOfPaused(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 2, func(c *Cluster) {
		c.Create(c.Any(0), c.Spec("a"), false)
		for _, timeout := range []time.Duration{0, 12 * time.Second} {
			for _, sys := range c.Systems {
				began := time.Now()
				body, err := sys.Read(c.Context(), "a", watch.ReadOptions{PausedTimeout: timeout})
				if err != nil {
					c.Fatal(err)
				}
				_, err = io.ReadAll(body)
				c.Code(err, errcode.Paused)
				if err := body.Close(); err != nil {
					c.Error(err)
				}
				if took := time.Since(began); took < timeout || took > timeout+time.Second {
					c.Errorf("with a timeout of %v it took %v", timeout, took)
				}
			}
		}
	})
}

// TestContentBeyondGaps reads bytes that several connections have stored after a gap.
func TestContentBeyondGaps(t *testing.T) {
	t.Parallel()
	InBubble(t, 16, func(b *Bubble) {
		b.Objects = actorstest.NewObjects(fileLimits())
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 2 }), true)
		Settle(3500 * time.Millisecond)
		view := b.Want(sys, "a", transfer.PhaseRunning)
		ranges := view.State.Gen.Ledger.Ranges()
		if len(ranges) < 2 {
			b.Fatalf("there is no gap: %v", ranges)
		}
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: ranges[1].Offset + 5})
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = body.Close() }()
		began := time.Now()
		got := make([]byte, 100)
		if _, err := io.ReadFull(body, got); err != nil || time.Since(began) > 0 {
			b.Fatalf("after %v: %v", time.Since(began), err)
		}
		want := make([]byte, 100)
		if _, err := io.ReadFull(b.Source.Content().Reader(ranges[1].Offset+5), want); err != nil || !bytes.Equal(got, want) {
			b.Errorf("other bytes: %v", err)
		}
	})
}

// TestRandomAccess reads the end of a download that has just begun, on the node that
// fetches it and on another one, and then the rest.
func TestRandomAccess(t *testing.T) {
	t.Parallel()
	t.Run("file", func(t *testing.T) { testRandomAccess(t, fileLimits()) })
	t.Run("S3", func(t *testing.T) { testRandomAccess(t, S3Limits()) })
}

func testRandomAccess(t *testing.T, limits backend.Limits) {
	InBubble(t, 64, func(b *Bubble) {
		b.Objects = actorstest.NewObjects(limits)
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 4 * PartSize}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) {
			s.Connections = 2
			s.RandomAccess = true
		}), true)
		Settle(2 * time.Second)
		for _, offset := range []int64{63*PartSize + 11, 40 * PartSize, 7} {
			body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: offset})
			if err != nil {
				b.Fatal(err)
			}
			began := time.Now()
			got := make([]byte, 1000)
			want := make([]byte, 1000)
			if _, err := io.ReadFull(body, got); err != nil {
				b.Fatal(err)
			}
			if took := time.Since(began); took > 300*time.Millisecond {
				b.Errorf("the first bytes from %d came after %v", offset, took)
			}
			if _, err := io.ReadFull(b.Source.Content().Reader(offset), want); err != nil || !bytes.Equal(got, want) {
				b.Errorf("other bytes from %d: %v", offset, err)
			}
			if err := body.Close(); err != nil {
				b.Error(err)
			}
		}
		got, err := b.readAll(sys, 0)
		if err != nil || int64(len(got)) != 64*PartSize {
			b.Errorf("read %d bytes, %v", len(got), err)
		}
		b.Completed(sys, "a")
	})
}

// TestReadAtOnce reads the end of a download that was just created. The source is first asked for a
// description, and then for the bytes.
func TestReadAtOnce(t *testing.T) {
	t.Parallel()
	InBubble(t, 64, func(b *Bubble) {
		const latency = 50 * time.Millisecond
		b.Objects = actorstest.NewObjects(fileLimits())
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: latency, Rate: 128 * PartSize}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.RandomAccess = true }), true)
		began := time.Now()
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: 60 * PartSize, Tag: b.describe(sys).Tag})
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = body.Close() }()
		if _, err := body.Read(make([]byte, 1)); err != nil || time.Since(began) > 2*latency+10*time.Millisecond {
			b.Errorf("the first byte came after %v: %v", time.Since(began), err)
		}
	})
}

// TestContentChangesUnderReader changes the source during a read. The read aborts with the reason,
// and the next read gets the new content.
func TestContentChangesUnderReader(t *testing.T) {
	t.Parallel()
	for name, limits := range map[string]backend.Limits{"file": fileLimits(), "S3": S3Limits()} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 64, func(b *Bubble) {
				b.Objects = actorstest.NewObjects(limits)
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: PartSize}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) {
					s.Connections = 2
					s.RandomAccess = true
				}), true)
				Settle(2 * time.Second)
				old := b.describe(sys)
				b.Source.Change()
				began := time.Now()
				body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: 60 * PartSize, Tag: old.Tag})
				if err == nil {
					_, err = io.ReadAll(body)
				}
				b.Code(err, errcode.SourceChanged)
				if took := time.Since(began); took > 5*time.Second {
					b.Errorf("it took %v", took)
				}
				if now := b.describe(sys); now.Tag == old.Tag {
					b.Errorf("the new content has the old tag")
				}
				b.Completed(sys, "a")
			})
		})
	}
}

// TestClusterRandomAccess reads from the node that is not fetching, before and after the fetching
// node is killed.
func TestClusterRandomAccess(t *testing.T) {
	t.Parallel()
	t.Run("file", func(t *testing.T) { testClusterRandomAccess(t, fileLimits()) })
	t.Run("S3", func(t *testing.T) { testClusterRandomAccess(t, S3Limits()) })
}

func testClusterRandomAccess(t *testing.T, limits backend.Limits) {
	InCluster(t, 64, 3, func(c *Cluster) {
		c.Objects = actorstest.NewObjects(limits)
		c.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 4 * PartSize}
		}
		c.Create(c.Any(0), c.Spec("a", func(s *request.Spec) {
			s.Connections = 1
			s.RandomAccess = true
		}), true)
		Settle(2 * time.Second)
		owner := c.Get(c.Any(0), "a").Node
		other := c.Systems["n1"]
		if owner == "n1" {
			other = c.Systems["n2"]
		}
		read := func(offset int64, most time.Duration) {
			began := time.Now()
			body, err := other.Read(c.Context(), "a", watch.ReadOptions{Offset: offset})
			if err != nil {
				c.Fatal(err)
			}
			defer func() { _ = body.Close() }()
			got := make([]byte, 1000)
			want := make([]byte, 1000)
			if _, err := io.ReadFull(body, got); err != nil || time.Since(began) > most {
				c.Fatalf("bytes from %d after %v: %v", offset, time.Since(began), err)
			}
			if _, err := io.ReadFull(c.Source.Content().Reader(offset), want); err != nil || !bytes.Equal(got, want) {
				c.Errorf("other bytes from %d: %v", offset, err)
			}
		}
		read(40*PartSize+3, 300*time.Millisecond)
		c.Kill(owner, true)
		read(50*PartSize+3, 1500*time.Millisecond)
	})
}
