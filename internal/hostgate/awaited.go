package hostgate

import "slices"

// HostIsAwaited reports whether any request to p's host is currently waiting for data from the server. Queued requests
// and those whose response body is not being read do not count. It may be called after p's own request has finished.
func (p *Pass) HostIsAwaited() bool {
	if p == nil {
		return false
	}
	g := p.gate
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	awaits := func(holder *Pass) bool { return holder.unreadSince.Load() == awaitsServer }
	return g.multiplexed > 0 || slices.ContainsFunc(g.shared.holders, awaits)
}
