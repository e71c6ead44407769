package spool

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/storage/backend"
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

// oneByteStore serves body for every file.
type oneByteStore struct {
	backend.PartWriter
	body io.Reader
}

func (s oneByteStore) Open(context.Context, backend.Request) (*backend.Response, error) {
	return &backend.Response{Body: io.NopCloser(s.body)}, nil
}

func TestPinLeavesNoUnreadBody(t *testing.T) {
	body := strings.NewReader("x")
	if _, err := pin(t.Context(), oneByteStore{body: body}, "s3://bucket/key", "source"); err != nil || body.Len() > 0 {
		t.Errorf("%d bytes are unread, so the connection cannot be reused; error: %v", body.Len(), err)
	}
}
