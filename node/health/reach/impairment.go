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
	// minLost is how many servers must fail only here to impair a node. One may just have a list of allowed addresses.
	minLost = 2
	// maxUsed is how many servers a node names, and maxAsked how many probing peers are asked for theirs.
	maxUsed  = 4
	maxAsked = 3
)

// Used returns some of the servers that have responded to this node in the last minute. The operator's own stores
// are left out, because a node without a route to the outside still reaches them.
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

// suspectSelf makes the node find out whether it reaches anything.
func (ss *Servers) suspectSelf() {
	ss.suspectedAt.Store(new(time.Now()))
	select {
	case ss.judgeSoon <- struct{}{}:
	default:
	}
}

// followRoute impairs the node for as long as it reaches none of the servers that the cluster uses.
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

// whyNoRoute returns "" unless this node reaches none of the servers in use, and others reach enough of them.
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
	// In an idle cluster, two servers with lists of allowed addresses would otherwise be all that is tested.
	if former := ss.former.Load(); former != nil {
		targets = append(targets, *former)
	}
	findings := make([]finding, len(targets))
	panics.ForEach(ctx, len(targets), targets, func(i int, to Target) { findings[i] = ss.test(ctx, to, probingPeers) })
	lost := map[string]bool{}
	for i, f := range findings[:len(used)] {
		if f.probingPeer != "" {
			// One URL may lead from HTTP to HTTPS.
			lost[strings.TrimSuffix(strings.TrimSuffix(targets[i].Address, ":80"), ":443")] = true
			cause = max(cause, f.cause)
		}
	}
	if len(lost) < enough || slices.Contains(findings, finding{}) {
		return ""
	}
	return cause
}
