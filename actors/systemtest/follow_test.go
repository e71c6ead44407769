package systemtest

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/requests/watch"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// readAll opens a result and reads it to its end.
func (b *Bubble) readAll(sys *actors.System, offset int64) ([]byte, error) {
	b.Helper()
	body, err := sys.Read(b.Context(), "a", watch.ReadOptions{Offset: offset, PausedTimeout: watch.NoTimeout})
	if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	return io.ReadAll(body)
}

// TestFollow opens a growing result at several offsets, both in stores that can be read before
// publishing and in stores that cannot.
func TestFollow(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, limits := range map[string]backend.Limits{"folder": fileLimits(), "objects": S3Limits()} {
		for _, offset := range []int64{0, 1, PartSize, 3*PartSize - 1, 8 * PartSize} {
			t.Run(name, func(t *testing.T) {
				InBubble(t, 8, func(b *Bubble) {
					b.Objects = actorstest.NewObjects(limits)
					b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
					sys := b.Node()
					b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
					Settle(2500 * time.Millisecond)
					want, err := io.ReadAll(b.Source.Content().Reader(offset))
					if err != nil {
						b.Fatal(err)
					}
					got, err := b.readAll(sys, offset)
					if err != nil || !bytes.Equal(got, want) {
						b.Fatalf("read %d bytes while it grew (%v), want %d", len(got), err, len(want))
					}
					got, err = b.readAll(sys, offset)
					if err != nil || !bytes.Equal(got, want) {
						b.Fatalf("read %d bytes of the result (%v), want %d", len(got), err, len(want))
					}
				})
			})
		}
	}
}

// TestFollowGrows checks that stored bytes are delivered before the transfer has ended.
func TestFollowGrows(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		body, err := sys.Read(b.Context(), "a", watch.ReadOptions{PausedTimeout: watch.NoTimeout})
		if err != nil {
			b.Fatal(err)
		}
		if _, err := io.ReadFull(body, make([]byte, 2*PartSize)); err != nil {
			b.Fatal(err)
		}
		if view := b.Want(sys, "a", transfer.PhaseRunning); view.State.Done() > 4*PartSize {
			b.Errorf("two parts came when %d bytes were stored", view.State.Done())
		}
		if err := body.Close(); err != nil {
			b.Error(err)
		}
		if _, err := body.Read(make([]byte, 1)); err == nil {
			b.Error("a closed stream was read")
		}
	})
}

// TestFollowChangedContent checks that a read fails once it has returned bytes that are no longer
// part of the result.
func TestFollowChangedContent(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Rate: 2 * PartSize, Cut: 5*PartSize + 1}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		go func() {
			Pass(2 * time.Second)
			b.Source.Change()
		}()
		_, err := b.readAll(sys, 0)
		b.Code(err, errcode.SourceChanged)
		b.Completed(sys, "a")
	})
}

// TestFollowNoResult checks that a read fails if there will be no result.
func TestFollowNoResult(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		canceled := make(chan struct{})
		go func() {
			defer close(canceled)
			Pass(3 * time.Second)
			if _, err := sys.Command(b.Context(), "a", transfer.Cancel{}, ""); err != nil {
				b.Error(err)
			}
		}()
		_, err := b.readAll(sys, 7*PartSize)
		b.Code(err, errcode.NoResult)
		_, err = b.readAll(sys, 0)
		b.Code(err, errcode.NoResult)
		if errors.Is(err, io.EOF) {
			b.Error("a missing result looks like an empty one")
		}
		<-canceled
	})
}

// TestFollowBeyondTheEnd checks that a read fails as soon as the offset is known to be beyond the
// end: immediately, or when the source has reported its size.
func TestFollowBeyondTheEnd(t *testing.T) {
	t.Parallel()
	const size = 8 * PartSize
	for name, limits := range map[string]backend.Limits{"folder": fileLimits(), "objects": S3Limits()} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 8, func(b *Bubble) {
				b.Objects = actorstest.NewObjects(limits)
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), false)
				early := make(chan error, 1)
				go func() {
					_, err := b.readAll(sys, size+1)
					early <- err
				}()
				Settle(time.Second)
				if _, err := sys.Command(b.Context(), "a", transfer.Start{}, ""); err != nil {
					b.Fatal(err)
				}
				Settle(2500 * time.Millisecond)
				select {
				case err := <-early:
					b.Code(err, errcode.Offset)
				default:
					b.Fatal("it waits for what will never come")
				}
				b.Want(sys, "a", transfer.PhaseRunning)
				_, err := b.readAll(sys, size+1)
				b.Code(err, errcode.Offset)
				b.Completed(sys, "a")
				_, err = b.readAll(sys, size+1)
				b.Code(err, errcode.Offset)
				if got, err := b.readAll(sys, size); err != nil || len(got) > 0 {
					b.Errorf("read %d bytes at the end, %v", len(got), err)
				}
			})
		})
	}
}
