package telemetry

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const (
	// shownHosts is how many of the most used hosts have their own series. The other hosts share
	// the label otherHosts.
	shownHosts = 20
	otherHosts = "other"
	// knownHosts limits how many hosts are tracked to find the most used ones.
	knownHosts = 1000
)

// hostMetrics holds the counters for each remote host.
type hostMetrics struct {
	bytes, errors, throttled *prometheus.CounterVec

	mu sync.Mutex
	// used is a score of recent use for each host. An error counts as much as one MiB.
	used map[string]float64
	// busy has an entry for each host that has its own metric series. The value is the end of the backoff that the host
	// asked for.
	busy   map[string]time.Time
	ranked time.Time
}

func newHostMetrics(m *Meter) *hostMetrics {
	h := &hostMetrics{used: map[string]float64{}, busy: map[string]time.Time{}, ranked: time.Now()}
	h.bytes = m.counter("godwit_host_bytes_total", "Bytes sent to and received from a remote host.", "host")
	h.errors = m.counter("godwit_host_errors_total", "Number of failed requests to a remote host.", "host")
	h.throttled = m.counter("godwit_host_throttled_seconds_total", "Total backoff time requested by a remote host.", "host")
	h.begin(otherHosts)
	return h
}

func (h *hostMetrics) begin(label string) {
	for _, counters := range []*prometheus.CounterVec{h.bytes, h.errors, h.throttled} {
		counters.WithLabelValues(label)
	}
}

func (h *hostMetrics) moved(host string, n int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.bytes.WithLabelValues(h.label(host, float64(n)/(1<<20))).Add(float64(n))
}

// failed counts a failed request; wait is the backoff that the host requested. Overlapping waits
// count once.
func (h *hostMetrics) failed(host string, wait time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	label := h.label(host, 1)
	h.errors.WithLabelValues(label).Inc()
	now := time.Now()
	from := now
	until := now.Add(wait)
	if busy := h.busy[label]; busy.After(from) {
		from = busy
	}
	if until.After(from) {
		h.throttled.WithLabelValues(label).Add(until.Sub(from).Seconds())
		h.busy[label] = until
	}
}

// label records a use of a host and returns its metric label.
func (h *hostMetrics) label(host string, use float64) string {
	if time.Since(h.ranked) > time.Minute {
		h.rank()
	}
	if _, known := h.used[host]; known || len(h.used) < knownHosts {
		h.used[host] += use
	}
	if _, shown := h.busy[host]; shown {
		return host
	}
	if _, known := h.used[host]; !known || h.shown() >= shownHosts {
		return otherHosts
	}
	h.busy[host] = time.Time{}
	h.begin(host)
	return host
}

// shown returns the number of hosts that have their own series.
func (h *hostMetrics) shown() int {
	n := len(h.busy)
	if _, throttled := h.busy[otherHosts]; throttled {
		n--
	}
	return n
}

// rank reranks the hosts by recent use, and deletes the metric series of those that are no longer among the most used.
// If such a host returns, its series start at 0 again, which Prometheus treats as a counter reset.
func (h *hostMetrics) rank() {
	h.ranked = time.Now()
	for host := range h.used {
		h.used[host] /= 2
		if _, shown := h.busy[host]; !shown && h.used[host] < .001 {
			delete(h.used, host)
		}
	}
	byUse := slices.SortedFunc(maps.Keys(h.used), func(a, b string) int {
		return cmp.Or(cmp.Compare(h.used[b], h.used[a]), cmp.Compare(a, b))
	})
	for _, host := range byUse[min(shownHosts, len(byUse)):] {
		if _, shown := h.busy[host]; shown {
			delete(h.busy, host)
			h.bytes.DeleteLabelValues(host)
			h.errors.DeleteLabelValues(host)
			h.throttled.DeleteLabelValues(host)
		}
	}
}
