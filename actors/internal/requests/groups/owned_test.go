package groups_test

import (
	"context"
	"testing"
	"time"

	"godwit/actors/internal/sharding/ownership"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
)

// The first request waits for the record. The second one reaches an actor that has already read it.
func TestEachRequestForTheRecordOfAnotherOwnerIsRefused(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		f.host.Config.OtherOwner = func(context.Context, *recordpb.Envelope) ownership.Owner {
			return ownership.Owner{Node: "service", Incarnation: "running"}
		}
		ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
		defer cancel()
		for _, request := range []string{"first", "second"} {
			_, err := f.requests.Completion(ctx, "g")
			if !errcode.Has(err, errcode.NotOwner) {
				f.Errorf("%s request: %v, want %s", request, err, errcode.NotOwner)
			}
		}
	})
}
