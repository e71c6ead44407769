package translate

import (
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

// toHostLimits reads and checks limits, which may be nil. Parent is the path of the message that has them.
func toHostLimits(m *pb.HostLimits, parent string) (place.HostLimits, *errcode.Error) {
	limits := hostlimit.Limits{Connections: int(m.GetConnections()), RequestRate: m.GetRequestRate()}
	if err := limits.Validate(); err != nil {
		return place.HostLimits{}, errcode.Invalid(errcode.Field, parent+".hostLimits", "%s", err)
	}
	return place.HostLimits(limits), nil
}

// fromHostLimits returns the message for valid limits, or nil if none is stated.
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
