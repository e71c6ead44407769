package telemetry

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/transfer/syncs"
)

// syncMetrics counts the runs of a node's syncs, and the syncs that are overdue.
type syncMetrics struct {
	runs *prometheus.CounterVec
	// deadlines has a time.Time for the name of each scheduled sync.
	deadlines sync.Map
}

func newSyncMetrics(m *Meter) *syncMetrics {
	s := &syncMetrics{runs: m.counter("godwit_sync_runs_total", "Runs of syncs that ended, by status. Dry runs do not count.", "status")}
	for _, status := range []syncs.Status{syncs.StatusSucceeded, syncs.StatusHeld, syncs.StatusIncomplete, syncs.StatusFailed, syncs.StatusCanceled} {
		s.runs.WithLabelValues(string(status))
	}
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "godwit_syncs_overdue",
		Help: "Scheduled syncs that were due twice since their last success.",
	}, s.overdue))
	return s
}

func (s *syncMetrics) overdue() (n float64) {
	for _, deadline := range s.deadlines.Range {
		if time.Now().After(deadline.(time.Time)) {
			n++
		}
	}
	return n
}

// SyncEnded counts a run of a sync.
func (m *Meter) SyncEnded(status syncs.Status) { m.syncs.runs.WithLabelValues(string(status)).Inc() }

// SyncDeadline sets the time after which a sync of this node is overdue; zero for never.
func (m *Meter) SyncDeadline(name string, deadline time.Time) {
	if deadline.IsZero() {
		m.syncs.deadlines.Delete(name)
	} else {
		m.syncs.deadlines.Store(name, deadline)
	}
}
