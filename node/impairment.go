package node

import (
	"log/slog"
	"maps"
	"slices"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/node/config"
)

// reportImpairments reports degraded members in the log, the metrics and the readiness check, and saves them for
// Doctor. The caller holds m.mu.
func (m *member) reportImpairments(t *actors.Topology) {
	n := m.node
	counts := map[placement.Impairment]int{}
	troubles := map[string]string{}
	logged := n.lastSeen.get().Troubles
	for _, one := range t.Members {
		if !one.Serves() {
			continue
		}
		counts[one.Impairment.Shown()]++
		trouble := one.Trouble()
		if trouble != "" {
			troubles[one.Name] = trouble
		}
		name := slog.String("node", one.Name)
		before := sidelinedBy(m.topology, one.Name)
		switch now := sidelinedBy(t, one.Name); {
		case now != "" && now != before:
			n.cfg.Logger.Warn("node is degraded and excluded from shard placement", name, slog.String("impairment", string(now)), slog.String("reason", trouble))
		case before != "" && one.Impairment == "":
			n.cfg.Logger.Info("node recovered and is eligible for shards again", name)
		case one.Cause != "" && trouble != logged[one.Name]:
			n.cfg.Logger.Warn("node reported a problem", name, slog.String("reason", trouble))
		}
	}
	for _, i := range placement.Impairments {
		n.metrics.ImpairedMembers(i.Shown(), counts[i.Shown()])
	}
	n.readiness.impair(sidelinedBy(t, n.cfg.Name))
	if !maps.Equal(troubles, logged) {
		n.lastSeen.setTroubles(troubles)
	}
}

// sidelinedBy returns the impairment that excludes a member from shard placement, or "". t may be nil.
func sidelinedBy(t *actors.Topology, name string) placement.Impairment {
	if t == nil || !t.Sidelined(t.Member(name)) {
		return ""
	}
	return t.Member(name).Impairment
}

// impairments reports the faults seen by the node that is running on the data folder, if any. Its own fault is an
// error; those of other nodes are warnings.
func (d *doctor) impairments(cfg config.Config) {
	if !serviceRuns(cfg.DataDir) {
		return
	}
	facts := readFacts(cfg.DataDir, lastSeenFile)
	for _, name := range slices.Sorted(maps.Keys(facts.Troubles)) {
		severity := SeverityWarning
		if name == facts.Node {
			severity = SeverityError
		}
		d.add("nodes", name, severity, facts.Troubles[name])
	}
}
