package record

import (
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/place"
)

// encodeHostLimits returns nil if no limit is stated.
func encodeHostLimits(l place.HostLimits) *recordpb.HostLimits {
	if l == (place.HostLimits{}) {
		return nil
	}
	return &recordpb.HostLimits{Connections: int32(l.Connections), RequestRate: l.RequestRate}
}

func decodeHostLimits(m *recordpb.HostLimits) place.HostLimits {
	return place.HostLimits{Connections: int(m.GetConnections()), RequestRate: m.GetRequestRate()}
}
