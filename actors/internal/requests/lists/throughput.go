package lists

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/transfer/request"
)

// Throughput measures a node's transfer rate by namespace. The zero value is ready to use and safe for concurrent use.
type Throughput struct {
	received, sent namespaceRates
	byKind         [len(request.Kinds)]namespaceRates
	total          atomic.Int64
}

// Transferred records n bytes for the given kind of transfer. A byte that is both received and sent counts once.
func (t *Throughput) Transferred(ns string, kind request.Kind, n int64) {
	t.byKind[slices.Index(request.Kinds[:], kind)].add(ns, n)
	t.total.Add(n)
}

// Total returns the total number of bytes recorded by Transferred.
func (t *Throughput) Total() int64 { return t.total.Load() }

// byNamespace returns each active namespace's rate in bytes per second, as recorded by Transferred.
func (t *Throughput) byNamespace() map[string]int64 {
	rates := map[string]int64{}
	for i := range t.byKind {
		for ns, m := range t.byKind[i].meters.Range {
			if rate := m.(*rateMeter).perSecond(); rate > 0 {
				rates[ns.(string)] += rate
			}
		}
	}
	return rates
}

// Received records n bytes received by a transfer in namespace ns.
func (t *Throughput) Received(ns string, n int64) { t.received.add(ns, n) }

// Sent records n bytes sent by a transfer in namespace ns.
func (t *Throughput) Sent(ns string, n int64) { t.sent.add(ns, n) }

// window is the number of seconds over which a rate is averaged.
const window = 5

// rateMeter counts bytes per second. The zero value is ready to use and safe for concurrent use.
type rateMeter struct {
	mu sync.Mutex
	// seconds is a ring buffer with the counts for the last few seconds, including the current one. It is indexed by
	// Unix time modulo its length.
	seconds [window + 1]second
}

// second is the byte count for one second of Unix time.
type second struct{ at, bytes int64 }

// add counts n bytes for the current second.
func (m *rateMeter) add(n int64) {
	now := time.Now().Unix()
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &m.seconds[now%int64(len(m.seconds))]
	if s.at != now {
		*s = second{at: now}
	}
	s.bytes += n
}

// perSecond returns the mean over the last five complete seconds.
func (m *rateMeter) perSecond() int64 {
	now := time.Now().Unix()
	m.mu.Lock()
	defer m.mu.Unlock()
	var sum int64
	for _, s := range m.seconds {
		if s.at < now && s.at >= now-window {
			sum += s.bytes
		}
	}
	return sum / window
}

// namespaceRates holds a rateMeter for each namespace. The zero value is ready to use.
type namespaceRates struct{ meters sync.Map }

func (r *namespaceRates) add(ns string, n int64) {
	m, found := r.meters.Load(ns)
	if !found {
		m, _ = r.meters.LoadOrStore(ns, &rateMeter{})
	}
	m.(*rateMeter).add(n)
}

// perSecond returns the rate for namespace ns, or for all namespaces if ns is "".
func (r *namespaceRates) perSecond(ns string) (sum int64) {
	for name, m := range r.meters.Range {
		if ns == "" || name == ns {
			sum += m.(*rateMeter).perSecond()
		}
	}
	return sum
}
