package telemetry

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/actors/record"
	"godwit/syncs"
)

// attentionGauge reports how many of this node's jobs need attention.
type attentionGauge struct {
	desc  *prometheus.Desc
	count func(context.Context) (map[record.Kind]int, error)
	syncs *syncMetrics
}

// WatchAttention registers the metric for jobs that need attention. It calls count for each scrape.
func (m *Meter) WatchAttention(count func(context.Context) (map[record.Kind]int, error)) {
	help := "Number of jobs on this node that need attention, excluding those held by a user, by kind."
	desc := prometheus.NewDesc("godwit_needs_attention", help, []string{"kind"}, nil)
	m.registry.MustRegister(&attentionGauge{desc: desc, count: count, syncs: m.syncs})
}

// Describe implements [prometheus.Collector].
func (g *attentionGauge) Describe(out chan<- *prometheus.Desc) { out <- g.desc }

// Collect implements [prometheus.Collector]. It reports nothing if the counts are not available in time.
func (g *attentionGauge) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	counts, err := g.count(ctx)
	if err != nil {
		return
	}
	gauge := func(kind string, n int) {
		out <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, float64(n), kind)
	}
	gauge("transfer", counts[record.KindTransfer])
	gauge("sync", g.syncs.countTroubled())
	gauge("completion", counts[record.KindCompletion])
	gauge("task", counts[record.KindTask])
}

func (s *syncMetrics) countTroubled() (n int) {
	for _, value := range s.health.Range {
		h := value.(*syncs.Health)
		troubled := !h.TroubledFrom.IsZero() && !time.Now().Before(h.TroubledFrom)
		if !h.Paused && troubled {
			n++
		}
	}
	return n
}
