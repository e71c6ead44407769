package node

import (
	"errors"
	"maps"
	"slices"
	"syscall"

	"godwit/actors"
	"godwit/internal/panics"
	"godwit/node/statestore"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// members queries the running nodes of a state store for their warnings, and compares their shared settings with those
// of self.
func (d *doctor) members(self *Node, records storage.RecordStore) {
	leases, _ := statestore.MemberLeases(d.ctx, records) // an unreadable store is reported elsewhere
	results := make([]*clusterpb.HelloResult, len(leases))
	failures := make([]error, len(leases))
	panics.ForEach(d.ctx, len(leases), leases, func(i int, lease *recordpb.Lease) {
		results[i], failures[i] = self.askHolder(d.ctx, lease)
	})
	var others []actors.Member
	for i, lease := range leases {
		if err := failures[i]; err != nil && !errors.Is(err, syscall.ECONNREFUSED) { // a crashed node leaves its lease behind
			d.add("nodes", lease.GetNode(), SeverityWarning, "cannot reach node: "+err.Error())
		}
		warnings := results[i].GetWarnings()
		for _, name := range slices.Sorted(maps.Keys(warnings)) {
			d.add("nodes", lease.GetNode(), SeverityWarning, warnings[name])
		}
		if lease.GetNode() != self.cfg.Name {
			other := actors.Member{Name: lease.GetNode(), HostLimits: results[i].GetHostLimits()}
			copy(other.Settings[:], results[i].GetSettings())
			others = append(others, other)
		}
	}
	own := &actors.Member{HostLimits: self.cfg.HostLimitsHash(), Settings: self.settings()}
	for _, setting := range sharedSettings() {
		if different, _ := setting.compare(own, others); len(different) > 0 {
			d.add("configuration", setting.check, SeverityWarning, setting.differsFrom(different).Error())
		}
	}
}
