package index

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestEnded checks for which transfers the records need not be read.
func TestEnded(t *testing.T) {
	const destination = "file:///results/a"
	key := record.TransferKey("a")
	for name, c := range map[string]struct {
		change func(*transfer.State)
		want   bool
	}{
		"completed": {func(*transfer.State) {}, true},
		"failed":    {func(s *transfer.State) { s.Phase = transfer.PhaseFailed }, true},
		"canceled":  {func(s *transfer.State) { s.Phase = transfer.PhaseCanceled }, true},
		"retried": {func(s *transfer.State) {
			s.Phase = transfer.PhaseQueued
			s.Finished = time.Time{}
		}, false},
		"an upload": {func(s *transfer.State) { s.Spec.Direction = request.Upload }, true},
		"an upload with a session to discard": {func(s *transfer.State) {
			s.Spec.Direction = request.Upload
			s.Garbage = []transfer.UploadRef{{Name: "n", ID: "i"}}
		}, false},
		"in a group":       {func(s *transfer.State) { s.Spec.Group = "g" }, true},
		"in a completion":  {func(s *transfer.State) { s.Spec.CompletionGroup = "g" }, true},
		"a move":           {func(s *transfer.State) { s.Spec.RemoveSource = true }, true},
		"with an odd name": {func(s *transfer.State) { s.Spec.Destination = place.EndAt("file:///results/100%25%0A%FF") }, true},
		"at another S3 server": {func(s *transfer.State) {
			s.Spec.Destination = place.EndAt("s3://bucket/a")
			s.Spec.Destination.Account.S3.Endpoint = "http://127.0.0.1:1"
		}, true},
		"with a webhook": {func(s *transfer.State) { s.Spec.Webhook = &request.Receiver{} }, false},
		"announced": {func(s *transfer.State) {
			s.Spec.Notifications = []request.Notification{{Channel: "c"}}
			s.Announced = true
		}, true},
		"with notifications":  {func(s *transfer.State) { s.Spec.Notifications = []request.Notification{{Channel: "c"}} }, false},
		"with kept parts":     {func(s *transfer.State) { s.Garbage = []transfer.UploadRef{{Name: "n", ID: "i"}} }, false},
		"with unknown parts":  {func(s *transfer.State) { s.MaybeBegun = true }, false},
		"while it is deleted": {func(s *transfer.State) { s.Purging = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			finished := time.Unix(1_700_000_000, 0)
			state := transfer.State{
				Phase: transfer.PhaseCompleted, Finished: finished,
				Spec: request.Spec{ID: "a", Direction: request.Download, Destination: place.EndAt(destination)},
			}
			var ended Ended
			see := func() {
				raw, _, err := record.NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, actorstest.Sealer{})
				if err != nil {
					t.Fatal(err)
				}
				ended.Update(key, raw)
			}
			see()
			c.change(&state)
			see()
			var to []string
			ended.EachTo([]string{"file:///other", state.Spec.Destination.Qualified()}, func(key string) { to = append(to, key) })
			found := c.want && state.Spec.Direction == request.Download
			if ended.Has(key) != c.want || len(to) == 1 != found || ended.Finished(key).Equal(finished) != c.want {
				t.Errorf("ended is %v, to its destination %v, at %v", ended.Has(key), to, ended.Finished(key))
			}
			ended.Update(key, nil)
			if ended.Len() > 0 {
				t.Error("it is there although it was deleted")
			}
		})
	}
}

// FuzzEndedIn: a damaged record must not stop a command before package record can report it.
func FuzzEndedIn(f *testing.F) {
	state := transfer.State{
		Phase: transfer.PhaseFailed, Finished: time.Unix(1_700_000_000, 0),
		Spec: request.Spec{ID: "a", Direction: request.Download, Destination: place.EndAt("file:///results/a"), Group: "g"},
	}
	raw, _, err := record.NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, actorstest.Sealer{})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Add(raw[:len(raw)/2])
	f.Fuzz(func(t *testing.T, envelope []byte) {
		if got, ended := endedIn(envelope); ended && !transfer.Phase(got.traits.Value().status).Terminal() {
			t.Errorf("a record with the status %q counts as ended", got.traits.Value().status)
		}
	})
}

// A command that has not read a record must count its attention as a node does that has.
func TestEndedCountsAttention(t *testing.T) {
	finished := time.Unix(1_700_000_000, 0)
	doubtful := transfer.Generation{Number: 1, Warning: errcode.Errorf(errcode.Protocol, "the file may be incomplete")}
	for want, state := range map[string]transfer.State{
		"map[http.protocol:1]": {Phase: transfer.PhaseCompleted, Gen: doubtful},
		"map[http.status:1]":   {Phase: transfer.PhaseFailed, Gen: doubtful, Err: errcode.Errorf(errcode.Status, "404")},
		"map[]":                {Phase: transfer.PhaseCompleted, Gen: doubtful, Acknowledged: finished},
	} {
		state.Finished = finished
		state.Spec = request.Spec{ID: "a", Direction: request.Download, Destination: place.EndAt("file:///results/a")}
		raw, _, err := record.NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, actorstest.Sealer{})
		if err != nil {
			t.Fatal(err)
		}
		var ended Ended
		key := record.TransferKey("a")
		ended.Update(key, raw)
		attention := map[string]int32{}
		ended.Count([]string{key}, "", map[string]int32{}, attention)
		if got := fmt.Sprint(attention); got != want || !ended.Has(key) {
			t.Errorf("a transfer that is %s counts as %s, want %s", state.Phase, got, want)
		}
	}
}
