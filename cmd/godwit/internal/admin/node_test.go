package admin

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// slowDrain hands over one shard per second, and sometimes does not respond.
type slowDrain struct {
	began  time.Time
	shards int
	asked  int
}

func (s *slowDrain) Node(context.Context, string) (*pb.Node, error) {
	s.asked++
	if s.asked == 3 {
		return nil, errors.New("no answer")
	}
	n := &pb.Node{Name: "n1", State: pb.Node_ALIVE, Shards: int32(s.shards), Transfers: &pb.NodeTransfers{Running: 1}}
	if !s.began.IsZero() {
		n.State = pb.Node_DRAINING
		n.Shards -= int32(time.Since(s.began) / time.Second)
	}
	return n, nil
}

func (s *slowDrain) Drain(ctx context.Context, name string) (*pb.Node, error) {
	s.began = time.Now()
	select {
	case <-time.After(time.Duration(s.shards) * time.Second):
		return &pb.Node{Name: name, State: pb.Node_DRAINING}, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func TestDrainSaysWhatIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said bytes.Buffer
		n, begun, err := followDrain(t.Context(), &slowDrain{shards: 17}, "n1", &said)
		if err != nil || !begun || n.GetState() != pb.Node_DRAINING {
			t.Errorf("%v, begun %v, %v", n, begun, err)
		}
		want := "n1: draining (17 shards, 1 running, 0 queued)\n" +
			"n1: DRAINING, 12 shards, 1 running, 0 queued left\n" +
			"n1: DRAINING, 2 shards, 1 running, 0 queued left\n"
		if said.String() != want {
			t.Errorf("said\n%s, want\n%s", said.String(), want)
		}
	})
}

// pinnedDrain waits for some transfers.
type pinnedDrain struct {
	slowDrain
	transfers int
}

func (p *pinnedDrain) Node(ctx context.Context, name string) (*pb.Node, error) {
	n := &pb.Node{Name: name, State: pb.Node_DRAINING, Shards: 1}
	for range p.transfers {
		n.Finishing = append(n.Finishing, "transfer p")
	}
	return n, ctx.Err()
}

func TestDrainNamesWhatItWaitsForAtItsTimeout(t *testing.T) {
	for transfers, want := range map[int]string{
		0:            "0 queued left\n",
		1:            "  waiting for non-resumable jobs: transfer p\n",
		maxNamed + 2: ", transfer p and 2 more\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cli.ErrTimedOut)
			defer cancel()
			var said bytes.Buffer
			_, _, err := followDrain(ctx, &pinnedDrain{slowDrain{shards: 17}, transfers}, "n1", &said)
			if !errors.Is(err, cli.ErrTimedOut) || !bytes.HasSuffix(said.Bytes(), []byte(want)) {
				t.Errorf("the drain ends with %v and says %q, want a timeout and %q at the end", err, said.String(), want)
			}
		})
	}
}

func TestDrainEndsItsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cli.ErrTimedOut)
		defer cancel()
		_, begun, err := followDrain(ctx, &slowDrain{shards: 17}, "n1", new(bytes.Buffer))
		if !begun || !errors.Is(err, cli.ErrTimedOut) || !cli.StoppedWaiting(err) {
			t.Errorf("begun %v, %v", begun, err)
		}
		// A node whose state cannot be read is not drained.
		_, begun, err = followDrain(ctx, &slowDrain{shards: 17, asked: 2}, "n1", new(bytes.Buffer))
		if begun || err == nil {
			t.Errorf("begun %v, %v", begun, err)
		}
	})
}

func TestStatesHaveColours(t *testing.T) {
	for text, want := range map[string]string{
		"ALIVE  ": cli.Green("ALIVE  "), "ALIVE,cordoned": cli.Yellow("ALIVE,cordoned"), "DRAINING": cli.Yellow("DRAINING"),
		"SUSPECT": cli.Yellow("SUSPECT"), "DEAD": cli.Red("DEAD"), "DEAD,cordoned": cli.Red("DEAD,cordoned"),
	} {
		if got := nodeColors.Paint(text); got != want {
			t.Errorf("%q is painted %q", text, got)
		}
	}
}
