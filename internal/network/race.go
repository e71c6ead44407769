package network

import (
	"context"
	"net/netip"
	"time"

	"godwit/internal/panics"
)

// dialed is the result of one dial attempt.
type dialed struct {
	conn *endConn
	err  error
}

// race connects to the first address that responds. The next address is tried when an attempt fails, or in parallel
// when an attempt takes longer than fallbackDelay (RFC 8305, section 5). If all fail, race returns the first error,
// unless a later one is more informative.
func (d *dialer) race(ctx context.Context, network string, targets []netip.AddrPort) (*endConn, error) {
	if len(targets) == 1 {
		return d.connect(ctx, network, targets[0])
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan dialed, len(targets))
	delay := time.NewTimer(0)
	defer delay.Stop()
	var firstErr error
	for started, running := 0, 0; started < len(targets) || running > 0; {
		select {
		case <-delay.C:
			if started < len(targets) {
				target := targets[started]
				panics.Go(ctx, func() {
					var conn *endConn
					err := panics.Call(ctx, func() (err error) {
						conn, err = d.connect(ctx, network, target)
						return err
					})
					results <- dialed{conn, err}
				})
				started++
				running++
				delay.Reset(fallbackDelay)
			}
		case r := <-results:
			running--
			if r.err == nil {
				panics.Go(ctx, func() { drop(results, running) })
				return r.conn, nil
			}
			if firstErr == nil || explainsMore(r.err, firstErr) {
				firstErr = r.err
			}
			delay.Reset(0)
		}
	}
	return nil, firstErr
}

// drop closes the connections of the n attempts that lost the race.
func drop(results <-chan dialed, n int) {
	for range n {
		if r := <-results; r.err == nil {
			_ = r.conn.Close()
		}
	}
}
