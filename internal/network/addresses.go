package network

import (
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"godwit/transfer/errcode"
)

const (
	// addressMemory is how long an address that failed is tried after all others. It is longer than several response
	// timeouts, so that retries also reach a host's third and fourth addresses.
	addressMemory = time.Hour
	// maxFailedAddresses is how many failed addresses are remembered.
	maxFailedAddresses = 1024
)

// failedAddresses remembers the addresses that accepted a connection and then failed, for example because the path
// drops large packets. Without it, every retry would connect to the same address. The zero value is ready to use.
type failedAddresses struct {
	mu    sync.Mutex
	times map[netip.Addr]time.Time
}

// add records a failure. It forgets the oldest failure if there are too many.
func (f *failedAddresses) add(address netip.Addr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.times == nil {
		f.times = map[netip.Addr]time.Time{}
	}
	f.times[address.Unmap()] = time.Now()
	if len(f.times) > maxFailedAddresses {
		byTime := func(a, b netip.Addr) int { return f.times[a].Compare(f.times[b]) }
		delete(f.times, slices.MinFunc(slices.Collect(maps.Keys(f.times)), byTime))
	}
}

// lastFailure returns when an address last failed, or the zero time if it has not failed recently.
func (f *failedAddresses) lastFailure(address netip.Addr) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	if at := f.times[address.Unmap()]; time.Since(at) < addressMemory {
		return at
	}
	return time.Time{}
}

// moveToEnd moves the failed addresses to the end of targets, with the most recent failure last.
func (f *failedAddresses) moveToEnd(targets []netip.AddrPort) {
	slices.SortStableFunc(targets, func(a, b netip.AddrPort) int {
		return f.lastFailure(a.Addr()).Compare(f.lastFailure(b.Addr()))
	})
}

// ReportError reports that an operation on conn failed with err. If err is a timeout, new connections prefer the
// other addresses of the host.
func ReportError(conn net.Conn, err error) {
	timedOut := isTimeout(err) || errors.Is(err, ErrStall) || errors.Is(err, ErrNoAnswer) || errcode.Has(err, errcode.Stall)
	if c := innermost(conn); c != nil && timedOut {
		c.failed.add(c.address)
	}
}
