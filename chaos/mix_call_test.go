package chaos

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
)

// TestEachAttemptIsWhole has three nodes that each take 20 s to fail. The second attempt begins 10 s before
// callTimeout has passed, and the third would begin after that.
func TestEachAttemptIsWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := func() []*nodes.Node { return []*nodes.Node{{Name: "a"}, {Name: "b"}, {Name: "c"}} }
		var asked []string
		err := inTurn(t.Context(), live, func(ctx context.Context, n *nodes.Node) bool {
			asked = append(asked, n.Name)
			if err := nodes.Idle(ctx, 20*time.Second); err != nil {
				t.Errorf("the attempt at %s was cut short: %v", n.Name, err)
			}
			return false
		})
		if !errors.Is(err, context.DeadlineExceeded) || !slices.Equal(asked, []string{"a", "b"}) {
			t.Errorf("asked %v and returned %v, want a, b and a timeout", asked, err)
		}
	})
}

func TestOutcomeOfCall(t *testing.T) {
	for _, tc := range []struct {
		name, op string
		err      error
		want     history.Outcome
	}{
		{"an answer", "create", nil, history.OK},
		{"a refusal", "cancel", &client.Error{Code: "state.conflict"}, history.Refused},
		{"an answer to try again", "create", &client.Error{Code: "server.stopping", Retryable: true}, history.Unknown},
		{"no answer", "create", context.DeadlineExceeded, history.Unknown},
		{"a deletion that was carried out before", "delete", &client.Error{Code: "transfer.not_found"}, history.Unknown},
		{"a transfer that is not there", "get", &client.Error{Code: "transfer.not_found"}, history.Refused},
	} {
		if got, _ := outcomeOfCall(tc.op, tc.err); got != tc.want {
			t.Errorf("%s is %s, want %s", tc.name, got, tc.want)
		}
	}
}
