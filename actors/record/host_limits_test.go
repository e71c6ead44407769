package record

import (
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestHostLimitsAreStoredForNodesThatKnowThem(t *testing.T) {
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
		if got := TransferFormat(state); got != formatHostLimits {
			t.Errorf("a transfer has format %d, want %d", got, formatHostLimits)
		}
		if got := SyncFormat(&plan.Spec{Template: spec}); got != formatHostLimits {
			t.Errorf("a sync has format %d, want %d", got, formatHostLimits)
		}
	}
}
