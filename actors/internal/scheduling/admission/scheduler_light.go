package admission

import (
	"time"

	"godwit/transfer/hostlimit"
)

// A small file of a distant bucket spends its time waiting for a response, so several share a slot. Such a job is
// called light. Sizes are unknown until then, so each small and quick transfer allows one more light job.

const (
	// slotParts light jobs take one slot, so that sharedFrom slots can use all connections to a bucket. A node with
	// fewer slots has no light jobs, because the purpose of fewer slots is to limit the load.
	sharedFrom = 32
	slotParts  = hostlimit.BucketConnections / sharedFrom
	// maxLightSize is in bytes.
	maxLightSize = 256 << 10
	// Below minLightTime there is no latency to hide. Above maxLightTime something else limits the transfers.
	minLightTime = 20 * time.Millisecond
	maxLightTime = 2 * time.Second
)

// parts returns how many parts of a slot a job takes.
func (g *grant) parts() int {
	if g.light {
		return 1
	}
	return slotParts
}

// usedSlots returns the number of slots that are full.
func (s *scheduler) usedSlots() int { return s.taken / slotParts }

// countParts counts the parts of a slot that a job takes (1) or frees (-1).
func (s *scheduler) countParts(g *grant, n int) {
	s.taken += n * g.parts()
	if g.light {
		addCount(s.light, g.Host, n)
	}
}

func (r *Request) isBucketTransfer() bool {
	return r.MaxConnections == 0 && hostlimit.Key(r.Host).IsBucket()
}

func (p *Progress) isSmall() bool { return 0 <= p.Size && p.Size <= maxLightSize }

// isLight reports whether a job that starts now is light.
func (s *scheduler) isLight(r *Request) bool {
	return s.slots >= sharedFrom && r.isBucketTransfer() && s.light[r.Host] < s.quick[r.Host]
}

// noteSize gives a whole slot to a light job that turns out to be large, even if none is free.
func (s *scheduler) noteSize(g *grant) {
	if !g.light || g.progress.isSmall() {
		return
	}
	delete(s.quick, g.Host)
	if !g.idle {
		s.countHost(g, -1)
		defer s.countHost(g, 1)
	}
	s.countParts(g, -1)
	g.light = false
	s.countParts(g, 1)
}

// noteEnd learns from a job that has left its host.
func (s *scheduler) noteEnd(g *grant, now time.Time) {
	switch took := now.Sub(g.since); {
	case !g.isBucketTransfer():
	case took > maxLightTime, !g.progress.isSmall():
		delete(s.quick, g.Host)
	case took >= minLightTime && g.progress.ID != "":
		s.quick[g.Host]++
	}
	s.forgetIfUnused(g.Host)
}

func (s *scheduler) forgetIfUnused(host string) {
	if s.perHost[host] == 0 && s.queued[host] == 0 {
		delete(s.quick, host)
	}
}
