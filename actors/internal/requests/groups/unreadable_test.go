package groups_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/completion"
)

// blankRecord replaces the record of a member with an empty envelope. The format 0 makes it a damaged record.
func (f *fixture) blankRecord(id string, format uint32) {
	f.Helper()
	old, _ := f.store.Records.Get(f.Context(), record.TransferKey(id))
	body, _ := proto.Marshal(&recordpb.Envelope{Format: format})
	if _, err := f.store.Records.CompareAndSwap(f.Context(), old.Key, body, old.Version); err != nil {
		f.Fatal(err)
	}
}

func TestCompletionWaitsForAnIntactMemberThatItCannotRead(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		for id, format := range map[string]uint32{"damaged": 0, "returns": record.NewestFormat + 1, "removed": record.NewestFormat + 1} {
			f.completion(id, func(s *completion.Spec) { s.Policy = completion.AllSucceeded })
			f.join(id, id, transfer.PhaseQueued)
			f.blankRecord(id, format)
			f.enable(id)
		}
		entitytest.Settle(time.Minute)
		f.wantCompletion("damaged", completion.PhaseFailed)

		f.record("returns", "returns", transfer.PhaseCompleted)
		f.wantCompletion("returns", completion.PhaseDone)

		if err := record.Discard(f.Context(), f.store.Records, record.TransferKey("removed")); err != nil {
			f.Fatal(err)
		}
		f.wantCompletion("removed", completion.PhaseFailed)
	})
}

func TestTaskWaitsForAnIntactMemberThatItCannotRead(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		f.completion("g")
		f.join("g", "a", transfer.PhaseCompleted)
		f.blankRecord("a", record.NewestFormat+1)
		f.enable("g")
		entitytest.Settle(time.Second)
		f.wantCompletion("g", completion.PhaseTriggered)
		if len(f.ids()) > 0 {
			f.Fatal("the task has reported a completed member as failed")
		}
		f.record("g", "a", transfer.PhaseCompleted)
		f.wantCompletion("g", completion.PhaseDone)
	})
}
