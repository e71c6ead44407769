package reach

import (
	"context"
	"fmt"

	"godwit/actors"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/node/health/verdict"
)

// Cluster is what [Servers] needs of the node and the other members.
type Cluster interface {
	// Witnesses returns the other members that could take the work of this node.
	Witnesses() []string
	// Connect makes a test connection from this node, and ConnectFrom from a witness.
	Connect(ctx context.Context, to Target) error
	ConnectFrom(ctx context.Context, witness string, to Target) error
	// UsedBy returns the result of [Servers.Used] on a witness.
	UsedBy(ctx context.Context, witness string) []Target
	// Divert is [actors.System.Divert].
	Divert([]actors.Stuck)
	// SetNoRoute impairs this node, or ends its impairment if cause is "".
	SetNoRoute(cause string)
}

// finding is the result of a test. The zero value means that nothing is wrong, or nothing is known.
type finding struct {
	// down means that the other nodes fail too.
	down bool
	// witness is a node that reaches the server although this one does not, or "". cause then says so.
	witness, cause string
}

// compare finds out whether a server fails here and works elsewhere.
func (ss *Servers) compare(s *server) (last finding) {
	progress := s.progress.Load()
	witnesses := ss.cluster.Witnesses()
	verdict.Confirm(ss.ctx, "", func(ctx context.Context) string {
		before := last
		last = ss.test(ctx, s.target, witnesses)
		if s.progress.Load() != progress {
			last = finding{} // a server that limits the connections of each client refuses the test, and still serves this node
		}
		if last.witness != "" && before.witness == "" {
			ss.doubt()
		}
		witnesses = []string{last.witness}
		return last.witness
	})
	return last
}

// test connects to a server, and lets the witnesses try if that fails.
func (ss *Servers) test(ctx context.Context, to Target, witnesses []string) finding {
	if len(witnesses) == 0 {
		return finding{}
	}
	soon, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	err := ss.cluster.Connect(soon, to)
	if err == nil || isDenied(err) {
		return finding{}
	}
	witness := ss.firstToConnect(ctx, witnesses, to)
	if witness == "" {
		return finding{down: true}
	}
	why := network.Describe(ctx, err, to.Address).Message
	return finding{witness: witness, cause: fmt.Sprintf("node cannot connect to %s, but node %s can: %s", to.Address, witness, why)}
}

// firstToConnect returns one of the witnesses that reach a server, or "".
func (ss *Servers) firstToConnect(ctx context.Context, witnesses []string, to Target) string {
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	connected := make(chan string, len(witnesses))
	panics.ForEach(ctx, len(witnesses), witnesses, func(_ int, witness string) {
		if ss.cluster.ConnectFrom(ctx, witness, to) == nil {
			connected <- witness
			cancel()
		}
	})
	close(connected)
	return <-connected
}
