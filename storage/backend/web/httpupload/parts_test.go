package httpupload

import (
	"testing"

	"godwit/internal/panics"
	"godwit/storage/backend/upload"
	"godwit/transfer/outgoing"
)

// The parts in flight total at most 64 MiB.
func TestPartsInFlightAreBounded(t *testing.T) {
	for _, tc := range []struct {
		connections, room int
		partSize          int64
		want              int
	}{
		{0, 0, 5 << 20, 3}, {16, 0, 5 << 20, 12}, {64, 0, 16 << 20, 4}, {8, 0, 1 << 30, 1}, {0, 2, 5 << 20, 2}, {8, 4, 5 << 20, 4}, {0, 9, 5 << 20, 3},
	} {
		d := &upload.Upload{Connections: tc.connections, MostConnections: func() int { return tc.room }, Session: outgoing.Session{PartSize: tc.partSize}}
		if got := newParts(d, 3, 64<<20, nil).workers(); got != tc.want {
			t.Errorf("workers() for %+v = %d, want %d", tc, got, tc.want)
		}
	}
}

func TestPanicOfPartFailsUpload(t *testing.T) {
	var reported *panics.Error
	ctx := panics.WithSupervisor(t.Context(), func(e *panics.Error) { reported = e })
	d := &upload.Upload{Size: 20, Session: outgoing.Session{PartSize: 10}}
	_, f := newParts(d, 1, 100, func(*outgoing.SessionPart) *upload.Failure { panic("broken") }).run(ctx, func(outgoing.SessionPart) {})
	if f == nil || reported == nil || panics.From(f.Err) != reported {
		t.Errorf("after a panic in a part, run fails with %+v and the supervisor gets %v; want the same panic in both",
			f, reported)
	}
}
