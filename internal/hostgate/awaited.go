package hostgate

import "slices"

// HostIsAwaited reports whether any request to the host of p is waiting for the server at present. A request
// that waits at the gate, or whose body nobody reads, does not count. The request of p may have ended.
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
