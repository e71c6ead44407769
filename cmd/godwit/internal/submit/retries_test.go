package submit

import (
	"testing"
	"testing/synctest"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// countCalls returns how often a submission is attempted if it always fails with refusal.
func countCalls(t *testing.T, q ensurer, want *pb.Transfer, refusal *client.Error) (calls int) {
	q.note = func(string) {}
	err := q.whileUnavailable(t.Context(), want, func() error {
		calls++
		return refusal
	})
	if client.CodeOf(err) != refusal.Code {
		t.Errorf("got %v, want %s", err, refusal.Code)
	}
	return calls
}

func TestSubmissionRetriesTemporaryErrors(t *testing.T) {
	const field = "transfer.destination.url"
	down := &client.Error{Code: "store.unavailable", Field: field}
	for name, c := range map[string]struct {
		refusal  *client.Error
		retries  *int32
		detached bool
		calls    int
	}{
		"default":          {refusal: down, calls: 11},
		"raised":           {refusal: down, retries: new(int32(50)), calls: 51},
		"lowered":          {refusal: down, retries: new(int32(2)), calls: 3},
		"busy, detached":   {refusal: &client.Error{Code: "store.unavailable", Busy: true}, detached: true, calls: 11},
		"no retries":       {refusal: down, retries: new(int32(0)), calls: 1},
		"detached":         {refusal: down, detached: true, calls: 1},
		"mistyped host":    {refusal: &client.Error{Code: "store.unavailable", Field: field, Reason: "unknown_host"}, calls: 1},
		"wrong password":   {refusal: &client.Error{Code: "store.denied", Field: field}, calls: 1},
		"missing bucket":   {refusal: &client.Error{Code: "source.not_found", Field: field}, calls: 1},
		"HTTPS to HTTP":    {refusal: &client.Error{Code: "tls.handshake", Field: field}, calls: 1},
		"source down":      {refusal: &client.Error{Code: "net.connect", Field: "transfer.source.url"}, detached: true, calls: 11},
		"state store down": {refusal: &client.Error{Code: "store.unavailable"}, calls: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := countCalls(t, ensurer{options: &pb.EnsureOptions{Detached: c.detached}}, &pb.Transfer{Retries: c.retries}, c.refusal); got != c.calls {
				t.Errorf("%s: got %d calls, want %d", name, got, c.calls)
			}
		})
	}
}

func TestListSharesRetriesAtUnavailableBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		down := &client.Error{Code: "store.unavailable", Field: "transfer.source.url"}
		missing := &client.Error{Code: "source.not_found"}
		q := ensurer{outage: new(sharedOutage)}
		for i, file := range []struct {
			refusal *client.Error
			calls   int
		}{{down, 11}, {down, 1}, {missing, 1}, {down, 11}} {
			if got := countCalls(t, q, &pb.Transfer{}, file.refusal); got != file.calls {
				t.Errorf("file %d: got %d calls, want %d", i, got, file.calls)
			}
		}
	})
}
