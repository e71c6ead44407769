package transferactor

import (
	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
)

// performance returns the speed of a running transfer and its bottleneck.
func (t *transferActor) performance() fetch.BottleneckReport {
	if t.state.Phase != transfer.PhaseRunning {
		return fetch.BottleneckReport{}
	}
	most := t.run.Connections()
	if n := t.state.MaxConnections(); n > 0 && (n < most || most == 0) {
		most = n
	}
	recent := t.run.Sample()
	report := recent.Report(most, t.uploads())
	if report.Limit == fetch.Link {
		report.Link = t.slot.path.Slowest()
	}
	if f, ok := t.io.source.(fetch.Follower); ok {
		report.Leader = f.Leader()
	}
	return report
}
