package filemove_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// skewedServer is a server whose clock is unknown if offset is zero.
type skewedServer struct {
	backend.Backend
	offset time.Duration
}

func (s skewedServer) ClockOffset(context.Context, backend.Location) (time.Duration, bool, error) {
	return s.offset, s.offset != 0, nil
}

func TestAge(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct{ offset, modified, precision, want time.Duration }{
		"slow clock":              {offset: -400 * day, modified: -400 * day},
		"fast clock":              {offset: 9 * time.Hour, modified: 8 * time.Hour, want: time.Hour},
		"future":                  {offset: time.Second, modified: day},
		"unknown clock":           {modified: -8 * time.Hour},
		"unknown clock, old":      {modified: -day, want: day - content.MaxBehind},
		"listed with minutes":     {offset: time.Second, modified: -8 * time.Hour, precision: time.Minute},
		"listed with days":        {modified: -day, precision: day},
		"listed with days, older": {modified: -3 * day, precision: day, want: 2*day - content.MaxBehind},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := filemove.File{Backend: skewedServer{offset: c.offset}}
			f.At.Place = place.Of("ftp://example.com/a")
			got, err := filemove.Age(t.Context(), f, &content.Version{ModTime: time.Now().Add(c.modified), Precision: c.precision})
			if got != c.want || err != nil {
				t.Errorf("%s: age %v, %v; want %v", name, got, err, c.want)
			}
		})
	}
}
