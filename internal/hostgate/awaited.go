package hostgate

import "slices"

// HostIsAwaited reports whether any request to the host of p is currently waiting for the server. A request
// that waits at the gate does not count, nor does one whose body is not being read. The request of p itself
// may have ended.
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
