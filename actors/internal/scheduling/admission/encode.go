package admission

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors/record/upgrade"
	"godwit/internal/hostgate"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/hostlimit"
)

// maxDemands is the maximum number of hosts in one request.
const maxDemands = 10_000

func encodeDemands(demands []demand) *clusterpb.HostLimitCall {
	out := &clusterpb.HostLimitCall{}
	for _, d := range demands {
		wire := &clusterpb.HostDemand{
			Host:            d.host,
			Transfers:       int32(d.jobs),
			Running:         int32(d.connections),
			Quota:           int64(d.quota),
			Stated:          encodeLimits(d.configured),
			RequestRate:     d.rate,
			WantedRate:      d.wantedRate,
			Warnings:        encodeWarnings(d.warnings),
			LoginsBusyUntil: encodePauses(d.pauses),
		}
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
			pauses:      decodePauses(upgrade.Pauses(d)),
			quota:       int(d.GetQuota()),
			configured:  decodeLimits(d.GetStated()),
			rate:        d.GetRequestRate(),
			wantedRate:  d.GetWantedRate(),
			warnings:    decodeWarnings(d.GetWarnings()),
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
		out.Leases = append(out.Leases, &clusterpb.HostLease{
			Host:            l.host,
			Connections:     int32(l.connections),
			Surplus:         l.overShare,
			Stated:          encodeLimits(l.configured),
			RequestRate:     l.rate,
			Warnings:        encodeWarnings(l.warnings),
			LoginsBusyUntil: encodePauses(l.pauses),
		})
	}
	return out
}

func decodeLeases(r *clusterpb.HostLimitResult) []lease {
	var out []lease
	for _, l := range r.GetLeases() {
		out = append(out, lease{
			host:        l.GetHost(),
			connections: int(l.GetConnections()),
			rate:        l.GetRequestRate(),
			configured:  decodeLimits(l.GetStated()),
			warnings:    decodeWarnings(l.GetWarnings()),
			pauses:      decodePauses(upgrade.Pauses(l)),
			overShare:   l.GetSurplus(),
		})
	}
	return out
}

func encodePauses(p pauses) map[string]*timestamppb.Timestamp {
	out := map[string]*timestamppb.Timestamp{}
	for login, until := range p {
		out[login] = timestamppb.New(until)
	}
	return out
}

func decodePauses(wire map[string]*timestamppb.Timestamp) (p pauses) {
	for login, until := range wire {
		p = p.merge(pauses{login: until.AsTime()})
	}
	return p
}

func encodeLimits(l hostlimit.Limits) *clusterpb.HostLimits {
	return &clusterpb.HostLimits{Connections: int64(l.Connections), RequestRate: l.RequestRate}
}

func decodeLimits(l *clusterpb.HostLimits) hostlimit.Limits {
	return hostlimit.Limits{Connections: int(l.GetConnections()), RequestRate: l.GetRequestRate()}
}

func encodeWarnings(warnings []warning) (out []*clusterpb.HostWarning) {
	for _, w := range warnings {
		out = append(out, &clusterpb.HostWarning{
			Namespace: w.login.Namespace,
			Account:   w.login.Account,
			Learned:   encodeLimits(w.learned),
			PauseMs:   w.pause.Milliseconds(),
		})
	}
	return out
}

func decodeWarnings(warnings []*clusterpb.HostWarning) (out []warning) {
	for _, w := range warnings {
		login := hostgate.Login{Namespace: w.GetNamespace(), Account: w.GetAccount()}
		out = append(out, warning{login: login, learned: decodeLimits(w.GetLearned()), pause: time.Duration(w.GetPauseMs()) * time.Millisecond})
	}
	return out
}

// EncodeHosts encodes this node's host statuses for sending to another node.
func EncodeHosts(hosts []hostlimit.Status) *clusterpb.HostsResult {
	out := &clusterpb.HostsResult{}
	for _, h := range hosts[:min(len(hosts), maxDemands)] {
		wire := &clusterpb.HostsResult_Host{
			Host:        string(h.Host),
			Stated:      encodeLimits(h.Stated),
			Allowed:     encodeLimits(h.Allowed),
			Throttled:   h.Throttled,
			Connections: int64(h.Connections),
			RequestRate: h.RequestRate,
			Refusals:    int64(h.Refusals),
		}
		for _, w := range h.Waiting {
			waiting := &clusterpb.HostsResult_Waiting{Namespace: w.Namespace, Jobs: int64(w.Jobs), Requests: int64(w.Requests)}
			wire.Waiting = append(wire.Waiting, waiting)
		}
		out.Hosts = append(out.Hosts, wire)
	}
	return out
}

// DecodeHosts decodes a message produced by [EncodeHosts] on the given node.
func DecodeHosts(node string, r *clusterpb.HostsResult) (hosts []hostlimit.Status) {
	for _, h := range r.GetHosts() {
		status := hostlimit.Status{
			Host:        hostlimit.Key(h.GetHost()),
			Stated:      decodeLimits(h.GetStated()),
			Allowed:     decodeLimits(h.GetAllowed()),
			Throttled:   h.GetThrottled(),
			Connections: int(h.GetConnections()),
			RequestRate: h.GetRequestRate(),
			Refusals:    int(h.GetRefusals()),
		}
		for _, w := range h.GetWaiting() {
			waiting := hostlimit.Waiting{Node: node, Namespace: w.GetNamespace(), Jobs: int(w.GetJobs()), Requests: int(w.GetRequests())}
			status.Waiting = append(status.Waiting, waiting)
		}
		hosts = append(hosts, status)
	}
	return hosts
}
