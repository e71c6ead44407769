package actors

import (
	"sync"
	"time"
)

// window is over how many seconds a rate is taken.
const window = 5

// rateMeter counts bytes by the second. The zero value is ready, and safe for concurrent
// use.
type rateMeter struct {
	mu sync.Mutex
	// seconds are the last ones and the one that runs, each at its time modulo length.
	seconds [window + 1]second
}

// second is how much passed in one second since 1970.
type second struct{ at, bytes int64 }

// add counts bytes that pass now.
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

// perSecond is the mean over the last five seconds that are over.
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
