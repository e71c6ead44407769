package translate

import (
	"strings"

	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/link"
	"godwit/transfer/place"
)

// ToNode returns the API message for a cluster member.
func ToNode(n actors.NodeStatus) *pb.Node {
	m := &pb.Node{
		Name:        n.Name,
		State:       enumValue[pb.Node_State](pb.Node_State_value, string(n.State)),
		ApiAddr:     n.APIAddr,
		RemoteAddr:  n.RemoteAddr,
		GossipAddr:  n.GossipAddr,
		Epoch:       int64(n.Epoch),
		Shards:      int32(n.Shards),
		Transfers:   &pb.NodeTransfers{Running: int32(n.Running), Queued: int32(n.Queued)},
		Version:     n.Version,
		Rate:        n.Rate,
		RateHistory: ToRateHistory(n.History),
		StateTime:   moment(n.Since),
		Finishing:   n.Finishing,
	}
	if l := n.Load; l != nil {
		m.Load = &pb.NodeLoad{
			Slots:       int32(l.Slots),
			FreeSlots:   int32(l.Free()),
			Waiting:     int32(l.Waiting),
			WaitingHigh: int32(l.WaitingHigh),
		}
	}
	m.Cordoned = nonzero(n.Cordoned)
	m.Drained = nonzero(n.State == actors.MemberDraining && n.Shards == 0)
	if n.Impairment != "" && n.Serves() {
		m.Impairment = new(string(n.Impairment.Shown()))
	}
	m.Cause = nonzero(n.Trouble())
	switch {
	case n.Gone && n.Draining:
		m.Cause = new("process exited after a drain or shutdown")
	case n.Gone:
		m.Cause = new("process exited (connection refused); check the node's log and restart it")
	}
	if n.Serves() {
		m.Warnings = strings.Fields(n.Warnings)
		m.WarningDetails = n.WarningDetails
	}
	return m
}

// ToRateHistory returns the API message for a rate history, or nil if no data was transferred.
func ToRateHistory(h actors.RateHistory) *pb.RateHistory {
	if h.Rates == nil {
		return nil
	}
	return &pb.RateHistory{EndTime: moment(h.End), Interval: span(h.Interval), Rates: h.Rates}
}

// ToLink returns the API message for a network link.
func ToLink(l actors.LinkStatus) *pb.Link {
	m := &pb.Link{
		Name:     l.Name,
		Class:    string(l.Class),
		Hosts:    l.Hosts,
		Price:    l.Price,
		DownRate: limit(l.Now.Down),
		UpRate:   limit(l.Now.Up),
	}
	if l.Budget.Limited() {
		m.Budget = &pb.LinkBudget{
			Bytes:     l.Budget.Bytes,
			UsedBytes: l.Used,
			StartTime: moment(l.Start),
			EndTime:   moment(l.End),
		}
	}
	for _, o := range l.Openings {
		m.Openings = append(m.Openings, &pb.LinkOpening{Time: moment(o.At), EndTime: moment(o.Until), By: o.By})
	}
	return m
}

// limit returns a pointer to rate, or nil if the rate is unlimited.
func limit(rate int64) *int64 {
	if rate == link.Unlimited {
		return nil
	}
	return &rate
}

// toHostLimits converts and validates host limits, which may be nil. parent is the path of the enclosing message.
func toHostLimits(m *pb.HostLimits, parent string) (place.HostLimits, *errcode.Error) {
	limits := hostlimit.Limits{Connections: int(m.GetConnections()), RequestRate: m.GetRequestRate()}
	if err := limits.Validate(); err != nil {
		return place.HostLimits{}, errcode.Invalid(errcode.Field, parent+".hostLimits", "%s", err)
	}
	return place.HostLimits(limits), nil
}

// fromHostLimits returns the message for valid limits, or nil if none are set.
func fromHostLimits(l hostlimit.Limits) *pb.HostLimits {
	if l == (hostlimit.Limits{}) {
		return nil
	}
	return &pb.HostLimits{Connections: int32(l.Connections), RequestRate: l.RequestRate}
}

// ToHost returns the message for a host that is in use.
func ToHost(s hostlimit.Status) *pb.Host {
	name, scope := s.Host.Split()
	m := &pb.Host{
		Name:        name,
		Scope:       scope,
		Stated:      fromHostLimits(s.Stated),
		Allowed:     fromHostLimits(s.Allowed),
		Connections: int32(s.Connections),
		RequestRate: s.RequestRate,
		Refusals:    int32(s.Refusals),
		LimitedBy:   string(s.Cause()),
	}
	for _, w := range s.Waiting {
		queue := &pb.HostQueue{Node: w.Node, Namespace: w.Namespace, Transfers: int32(w.Jobs), Requests: int32(w.Requests)}
		m.Waiting = append(m.Waiting, queue)
	}
	return m
}
