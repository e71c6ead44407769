package fetch

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// TestChangeBeforeTheFirstPart changes the content while its first part must be requested again. No
// new content may be joined to the old content.
func TestChangeBeforeTheFirstPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 8, true)
		r.source.Script = func(n int, _ backend.Request) actorstest.Answer {
			answer := actorstest.Answer{Rate: partSize / 4}
			if n == 1 {
				answer.Cut = partSize / 4
			}
			return answer
		}
		time.AfterFunc(900*time.Millisecond, r.source.Change)
		r.fetch()
		requests := r.source.Requests()
		events := r.take()
		if last := requests[len(requests)-1]; len(requests) < 3 || last.Offset != 0 {
			t.Fatalf("the last of %d requests was for byte %d, want 0", len(requests), last.Offset)
		}
		if !slices.ContainsFunc(events, func(ev transfer.Event) bool {
			failed, ok := ev.(transfer.FetchFailed)
			return ok && failed.Err.Code == errcode.SourceChanged
		}) {
			t.Errorf("nobody said %s: %v", errcode.SourceChanged, events)
		}
	})
}
