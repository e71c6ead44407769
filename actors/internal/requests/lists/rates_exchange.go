package lists

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors/internal/sharding/router"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// At the end of an interval, each busy node sends its report to one node, the collector. The collector
// forwards all reports together to all other nodes, and the nodes take turns at that. If each node sent its
// report to all others, its messages would grow with the size of the cluster. An idle cluster sends nothing.
// A report that is lost only leaves a dip in a chart.

const (
	// collectTime is how long a collector waits for more reports after the first.
	collectTime = reportDelay / 2
	// maxCollected is how many reports may wait to be forwarded.
	maxCollected = 1024
	// reportTimeout limits a call to the collector, and the calls to all nodes together.
	reportTimeout = rateInterval / 3
	// parallelReports is how many nodes get reports at a time.
	parallelReports = 16
)

// ReportRates reports this node's rates at the end of each interval, until ctx ends.
func (l *Lister) ReportRates(ctx context.Context) {
	for {
		end := time.Unix((intervalAt(time.Now())+1)*window, 0)
		if retry.Sleep(ctx, time.Until(end)) != nil {
			return
		}
		rates := l.cfg.Throughput.byNamespace()
		if len(rates) == 0 || time.Now().Before(end) { // the clock was set back, and the interval ends later
			continue
		}
		report := &clusterpb.RateReport{Node: l.cfg.Node, EndTime: timestamppb.New(end), Rates: rates}
		l.past.add(report)
		if !l.sendToCollector(ctx, report) {
			l.collect(report)
		}
	}
}

// sendToCollector reports whether another node is the collector of the report's interval, and has accepted the report.
func (l *Lister) sendToCollector(ctx context.Context, report *clusterpb.RateReport) bool {
	topology := l.cfg.Cluster.Topology()
	if topology == nil {
		return false
	}
	candidates := placement.Eligible(topology.Members)
	if len(candidates) == 0 {
		return false
	}
	collector := candidates[intervalAt(report.GetEndTime().AsTime())%int64(len(candidates))]
	if collector.Name == l.cfg.Node {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	call := &clusterpb.RatesCall{Reports: []*clusterpb.RateReport{report}, Forward: true}
	return l.cfg.Cluster.Call(ctx, collector, router.KindRates, call, &clusterpb.Empty{}) == nil
}

// collect queues a report for ForwardRates, or drops it if the queue is full.
func (l *Lister) collect(report *clusterpb.RateReport) {
	select {
	case l.collected <- report:
	default:
	}
}

// ForwardRates sends the reports that this node collects to all other nodes, until ctx ends.
func (l *Lister) ForwardRates(ctx context.Context) {
	for {
		var reports []*clusterpb.RateReport
		select {
		case first := <-l.collected:
			reports = append(reports, first)
		case <-ctx.Done():
			return
		}
		if retry.Sleep(ctx, collectTime) != nil {
			return
		}
		for range len(l.collected) {
			reports = append(reports, <-l.collected)
		}
		l.sendToAll(ctx, &clusterpb.RatesCall{Reports: reports})
	}
}

func (l *Lister) sendToAll(ctx context.Context, call *clusterpb.RatesCall) {
	topology := l.cfg.Cluster.Topology()
	if topology == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	panics.ForEach(ctx, parallelReports, topology.Others(l.cfg.Node), func(_ int, m placement.Member) {
		_ = l.cfg.Cluster.Call(ctx, m, router.KindRates, call, &clusterpb.Empty{})
	})
}

// ServeRates records the reports that another node has sent.
func (l *Lister) ServeRates(_ context.Context, c *clusterpb.RatesCall) (*clusterpb.Empty, error) {
	for _, report := range c.GetReports() {
		l.past.add(report)
		if c.GetForward() {
			l.collect(report)
		}
	}
	return &clusterpb.Empty{}, nil
}
