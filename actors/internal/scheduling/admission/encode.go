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
		wire := &clusterpb.HostDemand{
			Host:      d.host,
			Transfers: int32(d.jobs),
			Running:   int32(d.connections),
			Quota:     int64(d.quota),
		}
		wire.BusyUntil, wire.LoginsBusyUntil = encodePauses(d.busy)
		for _, c := range d.claims {
			wire.Claims = append(wire.Claims, &clusterpb.HostDemand_Claim{
				Namespace: c.name,
				Weight:    int64(c.weight),
				Demand:    int64(c.demand),
				InUse:     int64(c.inUse),
			})
		}
		out.Demands = append(out.Demands, wire)
	}
	return out
}

func decodeDemands(c *clusterpb.HostLimitCall) []demand {
	var out []demand
	for _, d := range c.GetDemands()[:min(len(c.GetDemands()), maxDemands)] {
		next := demand{
			host:        d.GetHost(),
			jobs:        int(d.GetTransfers()),
			connections: int(d.GetRunning()),
			busy:        decodePauses(d.GetBusyUntil(), d.GetLoginsBusyUntil()),
			quota:       int(d.GetQuota()),
		}
		for _, c := range d.GetClaims() {
			next.claims = append(next.claims, claim{
				name:   c.GetNamespace(),
				weight: max(1, int(c.GetWeight())),
				demand: max(1, int(c.GetDemand())),
				inUse:  int(c.GetInUse()),
			})
		}
		out = append(out, next)
	}
	return out
}

func encodeLeases(leases []lease) *clusterpb.HostLimitResult {
	out := &clusterpb.HostLimitResult{}
	for _, l := range leases {
		wire := &clusterpb.HostLease{Host: l.host, Connections: int32(l.connections), Surplus: l.surplus}
		wire.BusyUntil, wire.LoginsBusyUntil = encodePauses(l.busy)
		out.Leases = append(out.Leases, wire)
	}
	return out
}

func decodeLeases(r *clusterpb.HostLimitResult) []lease {
	var out []lease
	for _, l := range r.GetLeases() {
		busy := decodePauses(l.GetBusyUntil(), l.GetLoginsBusyUntil())
		out = append(out, lease{l.GetHost(), int(l.GetConnections()), busy, l.GetSurplus()})
	}
	return out
}

// encodePauses separates the pause of all requests, which is the only one that earlier versions read.
func encodePauses(p pauses) (ofEveryone *timestamppb.Timestamp, ofLogins map[string]*timestamppb.Timestamp) {
	ofLogins = map[string]*timestamppb.Timestamp{}
	for login, until := range p {
		if login != everyone {
			ofLogins[login] = timestamppb.New(until)
		}
	}
	return timestamppb.New(p[everyone]), ofLogins
}

func decodePauses(ofEveryone *timestamppb.Timestamp, ofLogins map[string]*timestamppb.Timestamp) (p pauses) {
	p = p.with(pauses{everyone: ofEveryone.AsTime()})
	for login, until := range ofLogins {
		p = p.with(pauses{login: until.AsTime()})
	}
	return p
}
