package lists

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/transfer/request"
)

// Throughput measures how many bytes per second the transfers of a node move, by namespace. The zero
// value is ready to use and safe for concurrent use.
type Throughput struct {
	received, sent namespaceRates
	byKind         [len(request.Kinds)]namespaceRates
	total          atomic.Int64
}

// Transferred counts n bytes for a kind of transfer. A byte that is received and sent counts once.
func (t *Throughput) Transferred(ns string, kind request.Kind, n int64) {
	t.byKind[slices.Index(request.Kinds[:], kind)].add(ns, n)
	t.total.Add(n)
}

// Total returns the sum of all bytes that Transferred has counted.
func (t *Throughput) Total() int64 { return t.total.Load() }

// byNamespace returns the bytes per second that Transferred has counted, without the idle namespaces.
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

// Received counts n bytes that a transfer of a namespace has received.
func (t *Throughput) Received(ns string, n int64) { t.received.add(ns, n) }

// Sent counts n bytes that a transfer of a namespace has sent.
func (t *Throughput) Sent(ns string, n int64) { t.sent.add(ns, n) }

// window is the number of seconds over which a rate is averaged.
const window = 5

// rateMeter counts bytes per second. The zero value is ready to use and safe for concurrent use.
type rateMeter struct {
	mu sync.Mutex
	// seconds holds the most recent seconds and the current one, indexed by time modulo the array
	// length.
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

// namespaceRates has a rateMeter for each namespace. The zero value is ready.
type namespaceRates struct{ meters sync.Map }

func (r *namespaceRates) add(ns string, n int64) {
	m, found := r.meters.Load(ns)
	if !found {
		m, _ = r.meters.LoadOrStore(ns, &rateMeter{})
	}
	m.(*rateMeter).add(n)
}

// perSecond returns the rate of one namespace, or of all if ns is "".
func (r *namespaceRates) perSecond(ns string) (sum int64) {
	for name, m := range r.meters.Range {
		if ns == "" || name == ns {
			sum += m.(*rateMeter).perSecond()
		}
	}
	return sum
}
