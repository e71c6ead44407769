package telemetry

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/syncs"
	"godwit/transfer/namespace"
)

// endStatuses are the final statuses of a run.
var endStatuses = []syncs.Status{
	syncs.StatusSucceeded,
	syncs.StatusHeld,
	syncs.StatusIncomplete,
	syncs.StatusFailed,
	syncs.StatusCanceled,
}

// syncMetrics counts a node's sync runs, and reports the health of its syncs.
type syncMetrics struct {
	runs, removed *prometheus.CounterVec
	// health maps the qualified name of each sync on this node to a *syncs.Health.
	health sync.Map

	overdue, lastSuccess, lastStatus, deadline, paused, lastArrival, silent *prometheus.Desc
}

func newSyncMetrics(m *Meter) *syncMetrics {
	ofSync := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, append([]string{"namespace", "name"}, labels...), nil)
	}
	s := &syncMetrics{
		runs:        m.counter("godwit_sync_runs_total", "Number of finished sync runs by status, excluding dry runs.", "status"),
		removed:     m.counter("godwit_sync_removed_files_total", "Number of source files removed or archived by finished sync runs."),
		overdue:     prometheus.NewDesc("godwit_syncs_overdue", "Number of scheduled syncs that were due twice since their last successful run.", nil, nil),
		lastSuccess: ofSync("godwit_sync_last_success_timestamp_seconds", "End time of the last successful sync run, or 0 if none."),
		lastStatus:  ofSync("godwit_sync_last_run_status", "Status of the last finished run: 1 for its status, 0 for all others.", "status"),
		deadline:    ofSync("godwit_sync_deadline_timestamp_seconds", "Time by which the current or next sync run is expected to finish."),
		paused:      ofSync("godwit_sync_paused", "1 if a sync is paused, otherwise 0."),
		lastArrival: ofSync("godwit_sync_last_arrival_timestamp_seconds", "Time a sync last received a file, or 0 if unknown."),
		silent:      ofSync("godwit_sync_silent", "1 if a sync received no file within the expected interval, otherwise 0."),
	}
	for _, status := range endStatuses {
		s.runs.WithLabelValues(string(status))
	}
	s.removed.WithLabelValues()
	m.registry.MustRegister(s)
	return s
}

// Describe implements [prometheus.Collector].
func (s *syncMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{s.overdue, s.lastSuccess, s.lastStatus, s.deadline, s.paused, s.lastArrival, s.silent} {
		to <- d
	}
}

// Collect implements [prometheus.Collector].
func (s *syncMetrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	var overdue float64
	for key, value := range s.health.Range {
		h := value.(*syncs.Health)
		if !h.Overdue.IsZero() && time.Now().After(h.Overdue) {
			overdue++
		}
		if !h.Lasting {
			continue
		}
		ns, name := namespace.Split(key.(string))
		gauge(s.lastSuccess, float64(max(h.LastSuccess.Unix(), 0)), ns, name)
		gauge(s.paused, oneIf(h.Paused), ns, name)
		gauge(s.lastArrival, float64(max(h.LastArrival.Unix(), 0)), ns, name)
		if !h.SilentFrom.IsZero() {
			gauge(s.silent, oneIf(!time.Now().Before(h.SilentFrom)), ns, name)
		}
		for _, status := range endStatuses {
			gauge(s.lastStatus, oneIf(status == h.LastStatus), ns, name, string(status))
		}
		if !h.Deadline.IsZero() {
			gauge(s.deadline, float64(h.Deadline.Unix()), ns, name)
		}
	}
	gauge(s.overdue, overdue)
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// SyncEnded counts a finished sync run.
func (m *Meter) SyncEnded(status syncs.Status) { m.syncs.runs.WithLabelValues(string(status)).Inc() }

// SyncRemoved counts the source files that a run removed or archived.
func (m *Meter) SyncRemoved(files int64) { m.syncs.removed.WithLabelValues().Add(float64(files)) }

// SyncHealth sets the health of a sync on this node; nil removes its series.
func (m *Meter) SyncHealth(name string, health *syncs.Health) {
	if health == nil {
		m.syncs.health.Delete(name)
	} else {
		m.syncs.health.Store(name, health)
	}
}
