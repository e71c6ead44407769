package reach

import (
	"context"
	"fmt"

	"godwit/actors"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/node/health/diagnosis"
)

// Cluster gives [Servers] access to this node and the other members.
type Cluster interface {
	// ProbingPeers returns the members to ask for a test connection when this node cannot reach a server. They are the
	// other members that could take over this node's jobs.
	ProbingPeers() []string
	// Connect makes a test connection from this node, and ConnectFrom from a probing peer.
	Connect(ctx context.Context, to Target) error
	ConnectFrom(ctx context.Context, probingPeer string, to Target) error
	// UsedBy asks a peer which servers it has reached recently; see [Servers.Used].
	UsedBy(ctx context.Context, probingPeer string) []Target
	// Divert is [actors.System.Reroute].
	Divert([]actors.Stuck)
	// SetNoRoute marks this node as degraded, or clears the mark if cause is "".
	SetNoRoute(cause string)
}

// finding is the result of a connection test. The zero value means that the server is reachable or the result is
// unknown.
type finding struct {
	// down is set if neither this node nor any of the others can connect to the server.
	down bool
	// probingPeer is the name of a node that can reach the server when this node cannot, or "". If it is set, cause
	// describes the local failure.
	probingPeer, cause string
}

// compare determines whether a server is unreachable from this node but reachable from another.
func (ss *Servers) compare(s *server) (last finding) {
	progress := s.progress.Load()
	probingPeers := ss.cluster.ProbingPeers()
	diagnosis.Confirm(ss.ctx, "", func(ctx context.Context) string {
		before := last
		last = ss.test(ctx, s.target, probingPeers)
		if s.progress.Load() != progress {
			last = finding{} // the server still serves this node; it may limit connections per client
		}
		if last.probingPeer != "" && before.probingPeer == "" {
			ss.suspectSelf()
		}
		probingPeers = []string{last.probingPeer}
		return last.probingPeer
	})
	return last
}

// test connects to a server. If that fails, it asks the probing peers to try.
func (ss *Servers) test(ctx context.Context, to Target, probingPeers []string) finding {
	if len(probingPeers) == 0 {
		return finding{}
	}
	soon, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	err := ss.cluster.Connect(soon, to)
	if err == nil || isDenied(err) {
		return finding{}
	}
	probingPeer := ss.firstToConnect(ctx, probingPeers, to)
	if probingPeer == "" {
		return finding{down: true}
	}
	why := network.Describe(ctx, err, to.Address).Message
	return finding{probingPeer: probingPeer, cause: fmt.Sprintf("node cannot connect to %s, but node %s can: %s", to.Address, probingPeer, why)}
}

// firstToConnect returns the first probing peer that can connect to a server, or "".
func (ss *Servers) firstToConnect(ctx context.Context, probingPeers []string, to Target) string {
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	connected := make(chan string, len(probingPeers))
	panics.ForEach(ctx, len(probingPeers), probingPeers, func(_ int, probingPeer string) {
		if ss.cluster.ConnectFrom(ctx, probingPeer, to) == nil {
			connected <- probingPeer
			cancel()
		}
	})
	close(connected)
	return <-connected
}
