package record

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/task"
)

// openSealer seals nothing.
type openSealer struct{}

func (openSealer) Seal(_ string, plain []byte) ([]byte, error)  { return plain, nil }
func (openSealer) Open(_ string, sealed []byte) ([]byte, error) { return sealed, nil }

// TestLargestCompletionGroup writes a group with the maximum number of members, all of which have
// failed.
func TestLargestCompletionGroup(t *testing.T) {
	speedtest.Slow(t)
	s := completion.State{
		Spec: completion.Spec{
			ID: "g", Policy: completion.AllFinished, Labels: map[string]string{"a": "b"}, AutoEnableAfter: time.Minute,
			Task: &task.Spec{Kind: task.Webhook, URL: "https://h/?secret", Secret: "whsec_x"},
		},
		Phase: completion.PhaseTriggered, Members: map[string]transfer.Phase{}, TaskID: "task_g", Failed: completion.MaxMembers,
	}
	for i := range completion.MaxMembers {
		id := fmt.Sprintf("%s%06d", strings.Repeat("x", 22), i)
		s.Members[id] = transfer.PhaseFailed
		s.Unsuccessful = append(s.Unsuccessful, id)
	}
	b := &recordpb.CompletionGroup{}
	if err := EncodeCompletion(b, &s, openSealer{}); err != nil {
		t.Fatal(err)
	}
	EncodeMembers(b, &s)
	rec := &Entity{stored: stored{Key: "k", Envelope: &recordpb.Envelope{}}}
	raw, _, err := rec.Encode(b, &recordpb.Owner{Node: "n", Incarnation: "i"})
	if err != nil || len(raw) > storage.MaxRecordSize {
		t.Fatalf("%d bytes, %v", len(raw), err)
	}
	got, err := DecodeCompletion(b, openSealer{})
	if err != nil || len(got.Members) != len(s.Members) || len(got.Unsuccessful) != len(s.Unsuccessful) ||
		got.Unsuccessful[7] != s.Unsuccessful[7] || got.Spec.Task.URL != s.Spec.Task.URL {
		t.Fatalf("%d members, %d unsuccessful, %v", len(got.Members), len(got.Unsuccessful), err)
	}
}

// Earlier versions stored the path of a webhook in the clear. It goes away with the next write.
func TestPathOfAWebhookIsSealed(t *testing.T) {
	spec := task.Spec{Kind: task.Webhook, URL: "https://h/hooks/my-private-words"}
	group := &recordpb.CompletionGroup{}
	delivery := &recordpb.Task{}
	for range 2 {
		group.TaskTarget = spec.URL
		delivery.Target = spec.URL
		err := errors.Join(
			EncodeCompletion(group, &completion.State{Spec: completion.Spec{ID: "g", Task: &spec}}, openSealer{}),
			EncodeTask(delivery, &task.State{ID: "t", Spec: spec}, openSealer{}),
		)
		if err != nil || group.GetTaskTarget() != "https://h" || delivery.GetTarget() != "https://h" {
			t.Fatalf("%q and %q: %v", group.GetTaskTarget(), delivery.GetTarget(), err)
		}
	}
	g, groupErr := DecodeCompletion(group, openSealer{})
	d, taskErr := DecodeTask(delivery, openSealer{})
	if groupErr != nil || taskErr != nil || g.Spec.Task.URL != spec.URL || d.Spec.URL != spec.URL {
		t.Errorf("decoded the group's task as %+v, %v and the task as %+v, %v; want the URL %s in both and no error",
			g.Spec.Task, groupErr, d.Spec, taskErr, spec.URL)
	}
}

func TestMemberPhases(t *testing.T) {
	const completed, failed, canceled = transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled
	for _, tc := range []struct {
		state completion.State
		// b and c are the phases of two unsuccessful members, and old is what both have in a record of 0.8.0.
		b, c, old transfer.Phase
	}{
		{completion.State{Failed: 2}, failed, failed, failed},
		{completion.State{Canceled: 2}, canceled, canceled, canceled},
		{completion.State{Failed: 1, Canceled: 1}, failed, canceled, failed},
		{completion.State{Failed: 1}, failed, "", ""},
	} {
		s := tc.state
		s.Phase = completion.PhaseDone
		s.Members = map[string]transfer.Phase{"a": completed, "b": tc.b, "c": tc.c}
		s.Unsuccessful = []string{"b", "c"}
		body := &recordpb.CompletionGroup{}
		EncodePublicCompletion(body, &s)
		EncodeMembers(body, &s)
		if got := DecodePublicCompletion(body).Members; !maps.Equal(got, s.Members) {
			t.Errorf("got %v, want %v", got, s.Members)
		}
		body.MemberPhases = nil
		want := map[string]transfer.Phase{"a": completed, "b": tc.old, "c": tc.old}
		if got := DecodePublicCompletion(body).Members; !maps.Equal(got, want) {
			t.Errorf("%v in a record of 0.8.0: got %v, want %v", s.Members, got, want)
		}
	}
}
