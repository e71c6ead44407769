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
func (b *bubble) describe(sys *actors.System) watch.Content {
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
	inBubble(t, 8, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		first := b.describe(sys)
		if first.Size != 8*partSize || first.Name != "a" || first.Tag == "" {
			b.Fatalf("the content is described as %+v, want the name a, %d bytes and a tag", first, 8*partSize)
		}
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Tag: first.Tag, Offset: partSize})
		if err != nil {
			b.Fatal(err)
		}
		got, err := io.ReadAll(body)
		if err != nil || int64(len(got)) != 7*partSize {
			b.Fatalf("%d bytes, %v", len(got), err)
		}
		b.completed(sys, "a")
		if last := b.describe(sys); last != first {
			b.Errorf("%+v at the end, %+v at the beginning", last, first)
		}
		_, err = sys.Read(b.Context(), "a", watch.ReadOptions{Tag: "1-other"})
		b.code(err, errcode.SourceChanged)
	})
}

// TestContentOfPaused checks that a reader gets the stored bytes, and waits for the rest only until
// its timeout.
func TestContentOfPaused(t *testing.T) {
	t.Parallel()
	inBubble(t, 8, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) { s.Connections = 1 }), false)
		_, err := sys.Describe(b.Context(), "a", 0)
		b.code(err, errcode.Paused)
		for _, ev := range []transfer.Event{transfer.Start{}, transfer.Pause{}} {
			if _, err := sys.Command(b.Context(), "a", ev, ""); err != nil {
				b.Fatal(err)
			}
			settle(3500 * time.Millisecond)
		}
		snap := b.want(sys, "a", transfer.PhasePaused)
		stored := snap.State.Done()
		if stored < 3*partSize || stored > 4*partSize {
			b.Fatalf("%d bytes are stored", stored)
		}
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{PausedTimeout: 10 * time.Second})
		if err != nil {
			b.Fatal(err)
		}
		began := time.Now()
		got, err := io.ReadAll(body)
		b.code(err, errcode.Paused)
		if int64(len(got)) != stored || time.Since(began) != 10*time.Second {
			b.Errorf("%d bytes of %d after %v", len(got), stored, time.Since(began))
		}
		if body, err = sys.Read(b.Context(), "a", watch.ReadOptions{Offset: stored}); err != nil {
			b.Fatal(err)
		}
		_, err = io.ReadAll(body)
		b.code(err, errcode.Paused)
	})
}

// TestClusterContentOfPaused reads from a different node, which polls. Polling does not restart the
// timeout, and the timeout always gives the same error.
func TestClusterContentOfPaused(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 2, func(c *testCluster) {
		c.create(c.any(0), c.spec("a"), false)
		for _, timeout := range []time.Duration{0, 12 * time.Second} {
			for _, sys := range c.systems {
				began := time.Now()
				body, err := sys.Read(c.Context(), "a", watch.ReadOptions{PausedTimeout: timeout})
				if err != nil {
					c.Fatal(err)
				}
				_, err = io.ReadAll(body)
				c.code(err, errcode.Paused)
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
	inBubble(t, 16, func(b *bubble) {
		b.objects = actorstest.NewObjects(fileLimits())
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) { s.Connections = 2 }), true)
		settle(3500 * time.Millisecond)
		snap := b.want(sys, "a", transfer.PhaseRunning)
		ranges := snap.State.Gen.Ledger.Ranges()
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
		if _, err := io.ReadFull(b.source.Content().Reader(ranges[1].Offset+5), want); err != nil || !bytes.Equal(got, want) {
			b.Errorf("other bytes: %v", err)
		}
	})
}

// TestRandomAccess reads the end of a download that has just begun, on the node that
// fetches it and on another one, and then the rest.
func TestRandomAccess(t *testing.T) {
	t.Parallel()
	t.Run("file", func(t *testing.T) { testRandomAccess(t, fileLimits()) })
	t.Run("S3", func(t *testing.T) { testRandomAccess(t, s3Limits()) })
}

func testRandomAccess(t *testing.T, limits backend.Limits) {
	inBubble(t, 64, func(b *bubble) {
		b.objects = actorstest.NewObjects(limits)
		b.source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 4 * partSize}
		}
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) {
			s.Connections = 2
			s.RandomAccess = true
		}), true)
		settle(2 * time.Second)
		for _, offset := range []int64{63*partSize + 11, 40 * partSize, 7} {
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
			if _, err := io.ReadFull(b.source.Content().Reader(offset), want); err != nil || !bytes.Equal(got, want) {
				b.Errorf("other bytes from %d: %v", offset, err)
			}
			if err := body.Close(); err != nil {
				b.Error(err)
			}
		}
		got, err := b.readAll(sys, 0)
		if err != nil || int64(len(got)) != 64*partSize {
			b.Errorf("read %d bytes, %v", len(got), err)
		}
		b.completed(sys, "a")
	})
}

// TestReadAtOnce reads the end of a download that was just created. The source is first asked for a
// description, and then for the bytes.
func TestReadAtOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, 64, func(b *bubble) {
		const latency = 50 * time.Millisecond
		b.objects = actorstest.NewObjects(fileLimits())
		b.source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: latency, Rate: 128 * partSize}
		}
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) { s.RandomAccess = true }), true)
		began := time.Now()
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: 60 * partSize, Tag: b.describe(sys).Tag})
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
	for name, limits := range map[string]backend.Limits{"file": fileLimits(), "S3": s3Limits()} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 64, func(b *bubble) {
				b.objects = actorstest.NewObjects(limits)
				b.source.Script = func(int, backend.Request) actorstest.Answer {
					return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: partSize}
				}
				sys := b.node()
				b.create(sys, b.spec("a", func(s *request.Spec) {
					s.Connections = 2
					s.RandomAccess = true
				}), true)
				settle(2 * time.Second)
				old := b.describe(sys)
				b.source.Change()
				began := time.Now()
				body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: 60 * partSize, Tag: old.Tag})
				if err == nil {
					_, err = io.ReadAll(body)
				}
				b.code(err, errcode.SourceChanged)
				if took := time.Since(began); took > 5*time.Second {
					b.Errorf("it took %v", took)
				}
				if now := b.describe(sys); now.Tag == old.Tag {
					b.Errorf("the new content has the old tag")
				}
				b.completed(sys, "a")
			})
		})
	}
}

// TestClusterRandomAccess reads from the node that is not fetching, before and after the fetching
// node is killed.
func TestClusterRandomAccess(t *testing.T) {
	t.Parallel()
	t.Run("file", func(t *testing.T) { testClusterRandomAccess(t, fileLimits()) })
	t.Run("S3", func(t *testing.T) { testClusterRandomAccess(t, s3Limits()) })
}

func testClusterRandomAccess(t *testing.T, limits backend.Limits) {
	inCluster(t, 64, 3, func(c *testCluster) {
		c.objects = actorstest.NewObjects(limits)
		c.source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 4 * partSize}
		}
		c.create(c.any(0), c.spec("a", func(s *request.Spec) {
			s.Connections = 1
			s.RandomAccess = true
		}), true)
		settle(2 * time.Second)
		owner := c.get(c.any(0), "a").Node
		other := c.systems["n1"]
		if owner == "n1" {
			other = c.systems["n2"]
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
			if _, err := io.ReadFull(c.source.Content().Reader(offset), want); err != nil || !bytes.Equal(got, want) {
				c.Errorf("other bytes from %d: %v", offset, err)
			}
		}
		read(40*partSize+3, 300*time.Millisecond)
		c.kill(owner, true)
		read(50*partSize+3, 1500*time.Millisecond)
	})
}
