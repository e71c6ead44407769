package api

import (
	"strings"
	"testing"

	"connectrpc.com/connect/v2"

	"godwit/actors/record"
	"godwit/transfer/errcode"
)

func TestExplainOutage(t *testing.T) {
	const cause = "database is read-only"
	read := connect.Spec{IdempotencyLevel: connect.IdempotencyNoSideEffects}
	timeout := errcode.Errorf(errcode.StoreUnavailable, "request timed out and may or may not have taken effect")
	for _, c := range []struct {
		name            string
		spec            connect.Spec
		err             *errcode.Error
		outcome, causes int
	}{
		{"read", read, timeout, 0, 1},
		{"write", connect.Spec{}, timeout, 1, 1},
		{"interrupted watch", connect.Spec{StreamType: connect.StreamTypeServer}, record.OutcomeUnknown("t"), 0, 1},
		{"interrupted write", connect.Spec{}, record.OutcomeUnknown("t"), 1, 1},
		{"error of the store", read, errcode.Errorf(errcode.StoreUnavailable, cause), 0, 1},
		{"other error", read, record.NotFound("t"), 0, 0},
	} {
		got := (&service{Config: Config{StoreError: func() string { return cause }}}).explainOutage(c.spec, c.err)
		if !errcode.Has(got, c.err.Code) || strings.Count(got.Error(), "effect") != c.outcome || strings.Count(got.Error(), cause) != c.causes {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
