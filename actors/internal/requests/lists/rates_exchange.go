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

// At the end of each interval, every busy node sends its report to one node, the collector, which forwards all reports
// in one batch to the other nodes. The collector role rotates. If every node broadcast its own report, each node's
// message count would grow with the cluster size. An idle cluster sends nothing, and a lost report only causes a dip in
// a chart.

const (
	// collectTime is how long the collecting node waits for more reports after receiving the first.
	collectTime = reportDelay / 2
	// maxCollected is the maximum number of reports queued for forwarding.
	maxCollected = 1024
	// reportTimeout is the timeout for a call to the collector, and for a whole broadcast to all nodes.
	reportTimeout = rateInterval / 3
	// parallelReports is the maximum number of nodes that reports are sent to concurrently.
	parallelReports = 16
)

// ReportRates reports this node's rates at the end of each interval until ctx is done.
func (l *Lister) ReportRates(ctx context.Context) {
	for {
		end := time.Unix((intervalAt(time.Now())+1)*window, 0)
		if retry.Sleep(ctx, time.Until(end)) != nil {
			return
		}
		rates := l.cfg.Throughput.byNamespace()
		if len(rates) == 0 || time.Now().Before(end) { // the clock was set back, so the interval is not over
			continue
		}
		report := &clusterpb.RateReport{Node: l.cfg.Node, EndTime: timestamppb.New(end), Rates: rates}
		l.past.add(report)
		if !l.sendToCollector(ctx, report) {
			l.collect(report)
		}
	}
}

// sendToCollector sends report to the collector for its interval. It returns false if this node is the collector or the
// report was not accepted.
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

// ForwardRates forwards the collected reports to all other nodes until ctx is done.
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

// ServeRates records rate reports from another node.
func (l *Lister) ServeRates(_ context.Context, c *clusterpb.RatesCall) (*clusterpb.Empty, error) {
	for _, report := range c.GetReports() {
		l.past.add(report)
		if c.GetForward() {
			l.collect(report)
		}
	}
	return &clusterpb.Empty{}, nil
}
