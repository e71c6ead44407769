package reach

import (
	"context"
	"fmt"
	"time"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/transfer/doubling"
)

const (
	// A node is impaired when it has failed and one other node has succeeded in turn, at least minRounds times
	// and for minComparison. A server that restarts or fails at random hardly ever does that.
	minRounds     = 3
	minComparison = 4 * time.Second
	roundPause    = 500 * time.Millisecond
	// maxWitnesses is how many other nodes are asked.
	maxWitnesses = 3

	// An impaired node tries the server every recheckInterval, and the others in every witnessRounds-th round.
	recheckInterval = 5 * time.Second
	witnessRounds   = 12
	// An impairment expires, because no work may need the server any more. Its lifetime doubles up to
	// maxLifetime if the node is impaired again.
	firstLifetime = 15 * time.Minute
	maxLifetime   = 16 * time.Hour
)

// Cluster is what [Servers] needs of the node and the other members.
type Cluster interface {
	// Witnesses returns the other members that could take the work of this node, the best first.
	Witnesses() []string
	// Connect makes a test connection from this node, and ConnectFrom from a witness.
	Connect(ctx context.Context, to Target) error
	ConnectFrom(ctx context.Context, witness string, to Target) error
	// SetNoRoute impairs this node, or ends its impairment if cause is "".
	SetNoRoute(cause string)
}

// verdict is the result of a comparison. The zero value means that nothing is wrong, or nothing is known.
type verdict struct {
	// down means that the other nodes fail too.
	down bool
	// cause is not "" if only this node fails.
	cause string
}

// compare finds out whether a server fails here and works elsewhere.
func (ss *Servers) compare(s *server) verdict {
	began := time.Now()
	progress := s.progress.Load()
	witnesses := ss.cluster.Witnesses()
	for round := 0; len(witnesses) > 0 && ss.impairedSince().IsZero(); round++ {
		err := ss.connect(s.target)
		// A server that limits the connections of each client refuses the test, and still serves this node.
		if err == nil || isDenied(err) || s.progress.Load() != progress {
			break
		}
		if round >= minRounds && time.Since(began) >= minComparison {
			why := network.Describe(ss.ctx, err, s.target.Address).Message
			return verdict{cause: fmt.Sprintf("it cannot connect to %s, although node %s can: %s", s.target.Address, witnesses[0], why)}
		}
		witness := ss.firstToConnect(witnesses, s.target)
		if witness == "" {
			return verdict{down: true}
		}
		witnesses = []string{witness}
		if retry.Sleep(ss.ctx, roundPause) != nil {
			break
		}
	}
	return verdict{}
}

func (ss *Servers) connect(to Target) error {
	ctx, cancel := context.WithTimeout(ss.ctx, testTimeout)
	defer cancel()
	return ss.cluster.Connect(ctx, to)
}

// firstToConnect returns one of the witnesses that reach a server, or "".
func (ss *Servers) firstToConnect(witnesses []string, to Target) string {
	witnesses = witnesses[:min(len(witnesses), maxWitnesses)]
	ctx, cancel := context.WithTimeout(ss.ctx, testTimeout)
	defer cancel()
	connected := make(chan string, len(witnesses))
	panics.ForEach(ctx, maxWitnesses, witnesses, func(_ int, witness string) {
		if ss.cluster.ConnectFrom(ctx, witness, to) == nil {
			connected <- witness
			cancel()
		}
	})
	close(connected)
	return <-connected
}

// impair impairs the node for as long as a server fails only here. It never runs twice at a time.
func (ss *Servers) impair(to Target, cause string) {
	ss.cluster.SetNoRoute(cause)
	lifetime, cancel := context.WithTimeout(ss.ctx, doubling.Delay(firstLifetime, maxLifetime, ss.expiries+1))
	defer cancel()
	if ss.awaitRepair(lifetime, to) {
		ss.expiries = 0
	} else {
		ss.expiries++
	}
	ss.cluster.SetNoRoute("")
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.impairedAt = time.Time{}
}

// awaitRepair returns true when this node reaches a server again or no other node does, and false when ctx ends.
func (ss *Servers) awaitRepair(ctx context.Context, to Target) bool {
	successes := 0
	for round := 1; successes < minRounds; round++ {
		switch {
		case retry.Sleep(ctx, recheckInterval) != nil:
			return false
		case ss.connect(to) == nil:
			successes++
		case round%witnessRounds == 0 && ss.firstToConnect(ss.cluster.Witnesses(), to) == "":
			return true
		default:
			successes = 0
		}
	}
	return true
}
