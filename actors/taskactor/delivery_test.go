package taskactor

import (
	"testing"

	"godwit/actors/internal/requests/groups"
	"godwit/transfer"
	"godwit/transfer/request"
)

// TestCompletionTally checks that the counts in a delivery come from the delivered members, and not
// from a group that has just been taken over.
func TestCompletionTally(t *testing.T) {
	c := groups.Completion{Total: 4, Completed: 1, WaitingOn: []string{"b"}}
	r := newReport(&c, "task")
	for _, phase := range []transfer.Phase{transfer.PhaseCompleted, transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled, transfer.PhaseRunning} {
		r.count(&transfer.State{Phase: phase})
	}
	if c.Completed != 2 || c.Failed != 1 || c.Canceled != 1 || c.WaitingOn != nil {
		t.Errorf("after counting five members the group is %+v, want 2 completed, 1 failed, 1 canceled and no WaitingOn", c)
	}
}

func TestCommonTrace(t *testing.T) {
	const one, same, other = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
		"00-0af7651916cd43dd8448eb211c80319c-00f067aa0ba902b7-01", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	for want, cases := range map[string][][]string{one: {{one}, {one, same}}, "": {{}, {""}, {one, other}, {one, ""}, {"", one}, {one, other, one}}} {
		for _, traces := range cases {
			r := newReport(&groups.Completion{}, "task")
			for i := range traces {
				r.count(&transfer.State{Spec: request.Spec{Traceparent: traces[i]}})
			}
			if got := r.trace; got != want {
				t.Errorf("the common trace of %q is %q, want %q", traces, got, want)
			}
		}
	}
}
