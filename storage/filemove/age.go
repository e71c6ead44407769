package filemove

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// Age returns how long a file on a server has been unchanged at least, given its current version. It uses the server's
// clock, which may be wrong or in another time zone. If that clock is unknown, or the time is from a listing, it
// allows for any time zone.
func Age(ctx context.Context, f File, v *content.Version) (time.Duration, error) {
	if v.ModTime.IsZero() {
		return 0, nil
	}
	now := time.Now().Add(-content.MaxBehind)
	switch clock, readable := f.Backend.(backend.ClockReader); {
	case f.At.Scheme().OverHTTP() && !v.Seen.IsZero():
		now = v.Seen
	case readable && v.Precision <= time.Second:
		offset, known, err := clock.ClockOffset(ctx, f.At)
		if err != nil {
			return 0, err
		}
		if known {
			now = time.Now().Add(offset)
		}
	}
	return max(now.Sub(v.ModTime.Add(v.Precision)), 0), nil
}
