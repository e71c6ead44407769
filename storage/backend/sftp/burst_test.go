package sftp_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
)

func TestBurstNeedsNoLogin(t *testing.T) {
	speedtest.Slow(t)
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 400)
		const opening, reading = 3, 2
		d.costs(opening+reading, 401*6, func() { d.succeed(each(names, d.getSmall)...) })

		large := pattern(backend.SmallFile + 1)
		write(d.t, filepath.Join(d.dir, "large"), large)
		getLarge := func(name string) error { return d.get(d.t.Context(), name, len(large), large) }
		d.succeed(each(slices.Repeat([]string{"large"}, 6), getLarge)...)
		if n := d.Logins.Load(); n != 1 {
			d.t.Errorf("%d logins after the large files", n)
		}
	})
}

func TestLongWorkGetsMoreConnections(t *testing.T) {
	speedtest.Full(t)
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 140)
		for range 3 {
			d.succeed(each(names, d.getSmall)...)
		}
		time.Sleep(35 * rtt)
		d.succeed(each(names, d.getSmall)...)
		d.succeed(each(names, d.getSmall)...)
		if n := d.Logins.Load(); n != 1 {
			d.t.Errorf("%d logins during the burst", n)
		}
		time.Sleep(65 * rtt)
		for range 3 {
			d.succeed(each(names[:100], d.getSmall)...) // the sessions of the burst would be enough
		}
		if n := d.Logins.Load(); n < 2 {
			d.t.Errorf("%d logins", n)
		}
	})
}

func TestBurstOnServerWithFewChannels(t *testing.T) {
	speedtest.Full(t)
	for channels, logins := range map[int32]int32{1: 4, 2: 2} {
		withDistant(t, true, func(d *distant) {
			d.MaxChannels.Store(channels)
			d.succeed(each(d.put("f%d", 300), d.getSmall)...)
			if n := d.Logins.Load(); n > logins {
				d.t.Errorf("%d logins with %d channels each, want at most %d", n, channels, logins)
			}
		})
	}
}
