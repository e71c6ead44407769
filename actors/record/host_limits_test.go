package record

import (
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestHostLimitsAreStored(t *testing.T) {
	limited := place.End{HostLimits: place.HostLimits{Connections: 3, RequestRate: 0.5}}
	for _, spec := range []request.Spec{{Source: limited}, {Destination: limited}} {
		state := &transfer.State{Spec: spec}
		body := &recordpb.Transfer{}
		encodeState(body, state)
		got := decodeState(body, &recordpb.Secret{}).Spec
		if got.Source.HostLimits != spec.Source.HostLimits || got.Destination.HostLimits != spec.Destination.HostLimits {
			t.Errorf("got %v and %v, want %v and %v",
				got.Source.HostLimits, got.Destination.HostLimits, spec.Source.HostLimits, spec.Destination.HostLimits)
		}
	}
}
