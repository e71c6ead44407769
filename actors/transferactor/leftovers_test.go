package transferactor

import (
	"context"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// partialFiles is a store whose folder has partial files with these names.
type partialFiles []string

func (names partialFiles) Leftovers(context.Context, backend.Location, time.Time, int64) (found []backend.Pending) {
	for _, name := range names {
		found = append(found, backend.Pending{Upload: backend.Upload{ID: name}, Size: 3 << 20})
	}
	return found
}

func TestLeftoversAreNamed(t *testing.T) {
	failure := func(code errcode.Code) transfer.Event {
		return transfer.StoreFailed{Err: errcode.Errorf(code, "cannot write")}
	}
	for name, tc := range map[string]struct {
		event        transfer.Event
		partial      string
		ofSync, want bool
	}{
		"completed":                {event: transfer.Published{}, partial: ".a.lost.1", want: true},
		"completed in a sync":      {event: transfer.Published{}, partial: ".a.lost.1", ofSync: true},
		"full disk":                {event: failure(errcode.StoreFull), partial: ".a.lost.1", want: true},
		"full disk in a sync":      {event: failure(errcode.StoreFull), partial: ".a.lost.1", ofSync: true, want: true},
		"another error":            {event: failure(errcode.DestChanged), partial: ".a.lost.1"},
		"own earlier attempt":      {event: failure(errcode.StoreFull), partial: ".a.own.1"},
		"own file with other name": {event: failure(errcode.StoreFull), partial: ".a.hash"},
	} {
		search := leftoverSearch{store: partialFiles{tc.partial}, at: backend.At("file:///out/a"), nonce: "own", upload: ".a.hash", ofSync: tc.ofSync}
		var reported *errcode.Error
		switch ev := search.review(t.Context(), tc.event).(type) {
		case transfer.Published:
			reported = ev.Warning
		case transfer.StoreFailed:
			reported = ev.Err
		}
		if named := reported != nil && strings.Contains(reported.Message, "/out/"+tc.partial+" (3.0 MiB)"); named != tc.want {
			t.Errorf("%s: got %v, want the partial file named: %t", name, reported, tc.want)
		}
	}
}
