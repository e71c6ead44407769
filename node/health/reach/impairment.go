package reach

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/internal/panics"
	"godwit/node/health/diagnosis"
)

const (
	// minLost is the number of servers that must be unreachable from this node alone before the node is marked as
	// degraded. One is not enough, because that server may simply have an IP allowlist.
	minLost = 2
	// maxUsed is the maximum number of servers that Used returns. maxAsked is the maximum number of peers to ask for
	// the servers they use.
	maxUsed  = 4
	maxAsked = 3
)

// Used returns some of the servers that responded to this node in the last minute. The operator's own stores are
// omitted, because a node without an external route can still reach them.
func (ss *Servers) Used() (used []Target) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	for to, s := range ss.servers {
		if !to.OwnStore && time.Since(s.responded) < forgetTime && len(used) < maxUsed {
			used = append(used, to)
		}
	}
	return used
}

// suspectSelf is called when this node's own network may be at fault. It triggers a check of whether the node can still
// reach any server.
func (ss *Servers) suspectSelf() {
	ss.suspectedAt.Store(new(time.Now()))
	select {
	case ss.judgeSoon <- struct{}{}:
	default:
	}
}

// followRoute marks the node as degraded while it cannot reach any of the servers that the cluster uses.
func (ss *Servers) followRoute(ctx context.Context) {
	var cause, reported string
	judge := func(ctx context.Context) bool {
		switch suspectedAt := ss.suspectedAt.Load(); {
		case reported != "":
			cause = ss.whyNoRoute(ctx, 1)
		case suspectedAt != nil && time.Since(*suspectedAt) < 2*comparisonTTL:
			cause = ss.whyNoRoute(ctx, minLost)
		default:
			cause = ""
		}
		return cause != ""
	}
	diagnosis.Follow(ctx, false, ss.judgeSoon, judge, func(bool) {
		reported = cause
		ss.cluster.SetNoRoute(cause)
	})
}

// whyNoRoute checks whether this node has lost its route to remote servers. That is the case if it can reach none of
// the servers in use, while the number that other nodes can reach is at least enough. It returns a description of the
// failure, or "" if the route works.
func (ss *Servers) whyNoRoute(ctx context.Context, enough int) (cause string) {
	probingPeers := ss.cluster.ProbingPeers()
	used := map[Target]bool{}
	for _, to := range ss.Used() {
		used[to] = true
	}
	soon, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	for _, probingPeer := range probingPeers[:min(len(probingPeers), maxAsked)] {
		for _, to := range ss.cluster.UsedBy(soon, probingPeer) {
			used[to] = true
		}
	}
	targets := slices.Collect(maps.Keys(used))
	// Also test a server that responded in the past. In an idle cluster, the only servers in use might be two that
	// reject this node because of IP allowlists, which would look like a lost route.
	if former := ss.former.Load(); former != nil {
		targets = append(targets, *former)
	}
	findings := make([]finding, len(targets))
	panics.ForEach(ctx, len(targets), targets, func(i int, to Target) { findings[i] = ss.test(ctx, to, probingPeers) })
	lost := map[string]bool{}
	for i, f := range findings[:len(used)] {
		if f.probingPeer != "" {
			// Count ports 80 and 443 as one server, because a URL may redirect from HTTP to HTTPS.
			lost[strings.TrimSuffix(strings.TrimSuffix(targets[i].Address, ":80"), ":443")] = true
			cause = max(cause, f.cause)
		}
	}
	if len(lost) < enough || slices.Contains(findings, finding{}) {
		return ""
	}
	return cause
}
