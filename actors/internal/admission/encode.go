package admission

import (
	"google.golang.org/protobuf/types/known/timestamppb"

	clusterpb "godwit/protos/godwit/cluster/v1"
)

// maxDemands is the limit for hosts in one request.
const maxDemands = 10_000

func encodeDemands(demands []demand) *clusterpb.HostLimitCall {
	out := &clusterpb.HostLimitCall{}
	for _, d := range demands {
		out.Demands = append(out.Demands, &clusterpb.HostDemand{
			Host: d.host, Transfers: int32(d.jobs), Running: int32(d.connections), BusyUntil: timestamppb.New(d.busy),
		})
	}
	return out
}

func decodeDemands(c *clusterpb.HostLimitCall) []demand {
	var out []demand
	for _, d := range c.GetDemands()[:min(len(c.GetDemands()), maxDemands)] {
		out = append(out, demand{d.GetHost(), int(d.GetTransfers()), int(d.GetRunning()), d.GetBusyUntil().AsTime()})
	}
	return out
}

func encodeLeases(leases []lease) *clusterpb.HostLimitResult {
	out := &clusterpb.HostLimitResult{}
	for _, l := range leases {
		out.Leases = append(out.Leases, &clusterpb.HostLease{
			Host: l.host, Connections: int32(l.connections), BusyUntil: timestamppb.New(l.busy),
		})
	}
	return out
}

func decodeLeases(r *clusterpb.HostLimitResult) []lease {
	var out []lease
	for _, l := range r.GetLeases() {
		out = append(out, lease{l.GetHost(), int(l.GetConnections()), l.GetBusyUntil().AsTime()})
	}
	return out
}
