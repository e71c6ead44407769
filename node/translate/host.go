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
