package telemetry

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// askTimeout limits how long a scrape waits for a busy node's host or job statistics, so that the other metrics are
// still reported.
const askTimeout = time.Second

// hostLimits reports this node's share of each host's limits, and its use of that share.
type hostLimits struct {
	list func(context.Context) ([]hostlimit.Status, error)

	connections, rate, refusals, waiting *prometheus.Desc
}

// WatchHosts registers the metrics for host limits. It calls list for each scrape.
func (m *Meter) WatchHosts(list func(context.Context) ([]hostlimit.Status, error)) {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, labels, nil)
	}
	m.registry.MustRegister(&hostLimits{
		list:        list,
		connections: desc("godwit_host_connections", "Current and maximum number of connections from this node to a host.", "host", "state"),
		rate:        desc("godwit_host_request_rate", "Current and maximum requests per second from this node to a host.", "host", "state"),
		refusals:    desc("godwit_host_recent_refusals", "Number of requests rejected by a host in the last minute.", "host"),
		waiting:     desc("godwit_host_waiting", "Number of transfers and requests waiting for a host, by cause.", "host", "limit"),
	})
}

// WatchRepeats registers the metrics for requests that were sent again to save time.
func (m *Meter) WatchRepeats(totals *hostgate.RepeatTotals) {
	counter := func(name, help string, total *atomic.Int64) {
		opts := prometheus.CounterOpts{Name: name, Help: help}
		m.registry.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(total.Load()) }))
	}
	counter("godwit_repeated_late_requests_total", "Number of requests sent again because the response was late.", &totals.Late)
	counter("godwit_repeated_slow_requests_total", "Number of requests for the rest of a slow response.", &totals.Slow)
	counter("godwit_repeated_bytes_total", "Bytes received twice in order to replace slow responses.", &totals.Bytes)
}

// Describe implements [prometheus.Collector].
func (h *hostLimits) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{h.connections, h.rate, h.refusals, h.waiting} {
		out <- desc
	}
}

// Collect implements [prometheus.Collector]. It reports nothing if the hosts are not available in time.
func (h *hostLimits) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	hosts, err := h.list(ctx)
	if err != nil {
		return
	}
	gauge := func(desc *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...)
	}
	for label, load := range loadsByLabel(hosts) {
		gauge(h.connections, float64(load.connections), label, "used")
		gauge(h.rate, load.rate, label, "used")
		if load.allowed.Connections > 0 {
			gauge(h.connections, float64(load.allowed.Connections), label, "allowed")
		}
		if load.allowed.RequestRate > 0 {
			gauge(h.rate, load.allowed.RequestRate, label, "allowed")
		}
		gauge(h.refusals, float64(load.refusals), label)
		for _, cause := range []hostlimit.Cause{hostlimit.ByConnections, hostlimit.ByRequestRate, hostlimit.ByRefusals} {
			gauge(h.waiting, float64(load.waiting[cause]), label, string(cause))
		}
	}
}

// hostLoad holds the totals for one value of the "host" label.
type hostLoad struct {
	allowed               hostlimit.Limits
	connections, refusals int
	rate                  float64
	waiting               map[hostlimit.Cause]int
}

func newHostLoad() *hostLoad { return &hostLoad{waiting: map[hostlimit.Cause]int{}} }

// loadsByLabel gives each of the busiest hosts its own label, and aggregates the others.
func loadsByLabel(hosts []hostlimit.Status) map[string]*hostLoad {
	slices.SortStableFunc(hosts, func(a, b hostlimit.Status) int {
		return cmp.Compare(b.Connections+countWaiting(b), a.Connections+countWaiting(a))
	})
	loads := map[string]*hostLoad{otherHosts: newHostLoad()}
	for _, host := range hosts {
		name, scope := host.Host.Split()
		if loads[name] == nil && len(loads) <= shownHosts {
			loads[name] = newHostLoad()
		}
		load := cmp.Or(loads[name], loads[otherHosts])
		load.waiting[host.Cause()] += countWaiting(host)
		if scope != "" { // these requests are also counted for the whole host
			continue
		}
		load.connections += host.Connections
		load.rate += host.RequestRate
		load.refusals += host.Refusals
		load.allowed = host.Allowed
	}
	loads[otherHosts].allowed = hostlimit.Limits{}
	return loads
}

func countWaiting(host hostlimit.Status) (n int) {
	for _, w := range host.Waiting {
		n += w.Jobs + w.Requests
	}
	return n
}
