//go:build integration

package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/placetest"
	"godwit/transfer/place"
)

// pair is a copy from one kind of place to another.
type pair struct {
	name string
	args []string
	to   placetest.Place
}

// resumes is false for WebDAV, which cannot append to a file.
func (p pair) resumes() bool { return p.to.Kind != "webdav" }

// TestEveryPairSurvivesAKill_Long runs a copy for each pair of source and destination, and kills the
// node when half of the content has been copied. Another node must resume the copy.
func TestEveryPairSurvivesAKill_Long(t *testing.T) {
	speedtest.Long(t)
	const size = 12 * mib
	ctx := afterBuild(t, 2*waitTimeout)
	t.Setenv("GODWIT_SLOTS", "64")
	c, fake := threeNodes(ctx, t)
	content := make([]byte, size)
	other := c.Nodes()[0]
	victim := c.Nodes()[1]
	for _, n := range []*nodes.Node{other, c.Nodes()[2]} { // so that one node has all transfers
		if _, err := n.Terminate(ctx); err != nil {
			t.Fatal(err)
		}
	}
	_, _ = rand.NewChaCha8([32]byte{8}).Read(content)
	files := nodes.Files(filepath.Dir(victim.Log))
	var pairs []pair
	// Each source has its own destinations, so that no limit for one host keeps a copy waiting.
	for _, from := range placetest.Sources(t, files) {
		for _, to := range placetest.Destinations(t, filepath.Join(files, "to"), fake) {
			p := pair{name: from.Kind + "-to-" + to.Kind, to: to}
			from.Put(p.name, content)
			p.args = slices.Concat([]string{from.URL + p.name, to.URL}, from.Flags, to.Flags)
			pairs = append(pairs, p)
		}
	}
	moving, until := errgroup.WithContext(ctx)
	for _, p := range pairs {
		moving.Go(func() error { return p.moveHalf(until, victim, size, files) })
	}
	err := moving.Wait()
	victim.Kill()
	if err != nil {
		t.Fatalf("moving half of every pair's content: %v\n%s", err, c.Tails())
	}
	for _, p := range pairs {
		if place.SchemeNamed(p.to.Kind).TakesHTTPOptions() {
			continue // ranges are written under the final name
		}
		if got := p.to.Get(p.name); got != nil {
			t.Errorf("%s: %d bytes are published at half", p.name, len(got))
		}
	}
	if err := other.Restart(ctx, false); err != nil {
		t.Fatal(err)
	}
	defer other.Kill() // before the servers wait for its connections
	for _, p := range pairs {
		if err := p.setRate(ctx, other, 0); err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range pairs {
		completedElsewhere(ctx, t, c, p.name, victim)
		if got := p.to.Get(p.name); !bytes.Equal(got, content) {
			t.Errorf("%s: %d other bytes have arrived", p.name, len(got))
		}
		done, err := other.Get(ctx, p.name)
		if history := done.GetAttemptHistory(); err != nil || (p.resumes() && history[len(history)-1].GetOffset() == 0) {
			t.Errorf("%s was not resumed: %v, %v", p.name, history, err)
		}
	}
	for _, p := range pairs {
		if left := placetest.Leftovers(p.to.Folder); len(left) > 0 {
			t.Errorf("%s has left %s", p.name, left)
		}
	}
}

// moveHalf starts a copy with godwit cp, and slows it to a crawl when half of it has moved.
func (p pair) moveHalf(ctx context.Context, n *nodes.Node, size int64, home string) error {
	args := []string{"cp", "--server", n.URL(), "--id", p.name, "--detach", "--connections=1", "--limit-rate=1M"}
	cmd := exec.CommandContext(ctx, n.Binary(), slices.Concat(args, p.args)...)
	cmd.Env = cloudtest.Environ(nil, "HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", p.name, err, out)
	}
	for {
		if err := nodes.Idle(ctx, 200*time.Millisecond); err != nil {
			return fmt.Errorf("%s has not reached the half: %w", p.name, err)
		}
		now, err := n.Get(ctx, p.name)
		if err != nil || client.Terminal(now.GetStatus()) {
			return errors.Join(fmt.Errorf("%s: %v", p.name, now), err)
		}
		done := now.GetProgress().GetBytesDone()
		if done+now.GetProgress().GetBytesInFlight() >= size/2 && (done > 0 || !p.resumes()) {
			return p.setRate(ctx, n, 16<<10)
		}
	}
}

func (p pair) setRate(ctx context.Context, n *nodes.Node, rate int64) error {
	_, err := n.Client.Update(ctx, &pb.UpdateTransferRequest{Id: p.name, LimitRate: new(rate)})
	return err
}
