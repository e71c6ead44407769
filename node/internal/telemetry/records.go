package telemetry

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/actors/record"
	"godwit/transfer/namespace"
)

// maxNamedRecords is how many unreadable records get a series of their own. A lost key may affect all records.
const maxNamedRecords = 20

var unreadableDesc = prometheus.NewDesc("godwit_records_unreadable",
	"Number of records this node cannot read. Only the first 20 are labeled by name.", []string{"namespace", "kind", "name", "reason"}, nil)

// unreadableRecords is a collector for the records that a node cannot read.
type unreadableRecords struct {
	mu      sync.Mutex
	reasons map[record.Address]record.Reason
}

// Describe implements prometheus.Collector.
func (u *unreadableRecords) Describe(to chan<- *prometheus.Desc) { to <- unreadableDesc }

// Collect implements prometheus.Collector.
func (u *unreadableRecords) Collect(to chan<- prometheus.Metric) {
	u.mu.Lock()
	reasons := maps.Clone(u.reasons)
	u.mu.Unlock()
	// Only a limited number of records are labeled by name. Sort transfers and tasks last, because they are the most
	// numerous.
	rank := map[record.Kind]int{record.KindTask: 1, record.KindTransfer: 2}
	all := slices.SortedFunc(maps.Keys(reasons), func(a, b record.Address) int {
		return cmp.Or(cmp.Compare(rank[a.Kind], rank[b.Kind]), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Kind, b.Kind))
	})
	counts := map[[4]string]float64{}
	if len(all) == 0 {
		counts[[4]string{}] = 0
	}
	for i, at := range all {
		ns, name := namespace.Split(at.ID)
		if i >= maxNamedRecords {
			name = ""
		}
		counts[[4]string{ns, at.Kind.Noun(), name, string(reasons[at])}]++
	}
	for labels, n := range counts {
		to <- prometheus.MustNewConstMetric(unreadableDesc, prometheus.GaugeValue, n, labels[:]...)
	}
}

// Unreadable records why a record cannot be read. An empty reason clears the entry.
func (m *Meter) Unreadable(at record.Address, reason record.Reason) {
	u := m.unreadable
	u.mu.Lock()
	defer u.mu.Unlock()
	if reason == "" {
		delete(u.reasons, at)
		return
	}
	u.reasons[at] = reason
}
