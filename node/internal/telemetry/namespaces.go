package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"godwit/transfer"
	"godwit/transfer/namespace"
)

// namespaceMetrics holds the per-namespace metrics. They are separate, so that queries on the other metrics work with
// any number of namespaces.
type namespaceMetrics struct {
	transfers             *prometheus.GaugeVec
	bytes, ended, refused *prometheus.CounterVec
	queued                *prometheus.HistogramVec
}

func newNamespaceMetrics(m *Meter) *namespaceMetrics {
	n := &namespaceMetrics{
		transfers: m.gauge("godwit_namespace_transfers", "Number of transfers by namespace, state and direction.", "namespace", "state", "direction"),
		bytes:     m.counter("godwit_namespace_bytes_total", "Bytes transferred between server and storage, by namespace and direction.", "namespace", "direction"),
		ended:     m.counter("godwit_namespace_transfers_ended_total", "Number of finished transfers by namespace and state.", "namespace", "state"),
		refused:   m.counter("godwit_namespace_quota_refusals_total", "Number of transfers rejected because the namespace queue was full.", "namespace"),
		queued:    m.histogram("godwit_namespace_queue_seconds", "Time transfers spent queued, by namespace.", longTimes, "namespace"),
	}
	// Initialize the series of the default namespace. Those of other namespaces are created at
	// their first use.
	for _, direction := range []string{"DOWNLOAD", "UPLOAD"} {
		n.bytes.WithLabelValues(namespace.Default, direction)
		for _, phase := range []transfer.Phase{transfer.PhaseQueued, transfer.PhaseRunning} {
			n.transfers.WithLabelValues(namespace.Default, phase.Status(), direction)
		}
	}
	for _, phase := range []transfer.Phase{transfer.PhaseCompleted, transfer.PhaseCanceled, transfer.PhaseFailed} {
		n.ended.WithLabelValues(namespace.Default, string(phase))
	}
	n.refused.WithLabelValues(namespace.Default)
	n.queued.WithLabelValues(namespace.Default)
	return n
}

// NamespaceTransfers implements [actors.Meter].
func (m *Meter) NamespaceTransfers(ns, status, direction string, n int) {
	m.namespaces.transfers.WithLabelValues(ns, status, direction).Set(float64(n))
}

// QuotaExceeded implements [actors.Meter].
func (m *Meter) QuotaExceeded(ns string) { m.namespaces.refused.WithLabelValues(ns).Inc() }
