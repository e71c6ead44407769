package spool

import (
	"strings"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestSpooledContentExpires creates a transfer of content that was spooled so long ago that its
// deletion may be in progress.
func TestSpooledContentExpires(t *testing.T) {
	now := time.Now()
	name := func(age time.Duration) string {
		return strings.ToLower(ulid.MustNew(ulid.Timestamp(now.Add(-age)), ulid.DefaultEntropy()).String())
	}
	for _, tc := range []struct {
		source  string
		spooled bool
		refused bool
	}{
		{"file:///spool/" + name(time.Minute), true, false},
		{"s3://bucket/p-spool/" + name(unclaimedTimeout-time.Minute), true, false},
		{"s3://bucket/p-spool/" + name(unclaimedTimeout+time.Minute), true, true},
		{"file:///srv/" + name(unclaimedTimeout+time.Minute), false, false},
	} {
		spec := &request.Spec{Direction: request.Upload, Source: place.EndAt(tc.source), Outgoing: request.Outgoing{Spooled: tc.spooled}}
		if err := checkAge(spec, now); (err != nil) != tc.refused {
			t.Errorf("checkAge(%s) = %v, want an error: %t", tc.source, err, tc.refused)
		}
	}
}
