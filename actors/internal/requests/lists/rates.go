package lists

import (
	"slices"
	"sync"
	"time"

	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Each node keeps the rate history of every node, so the history remains available after a node dies. Nothing is
// written to the state store.

const (
	// rateInterval is the time covered by one sample in a history.
	rateInterval = window * time.Second
	// keptIntervals is the number of samples in a history (15 minutes).
	keptIntervals = 180
	// reportDelay is how long to wait for other nodes' reports before an interval appears in a history.
	reportDelay = time.Second
)

// RateHistory holds the throughput in bytes per second for consecutive intervals, oldest first. The last interval ends
// at End. Rates is nil if no data was transferred.
type RateHistory struct {
	End      time.Time
	Interval time.Duration
	Rates    []int64
}

// pastRates holds the recent rates of all nodes. It is safe for concurrent use.
type pastRates struct {
	// began is when this node started. There is no data for earlier intervals.
	began time.Time

	mu sync.Mutex
	// intervals is a ring buffer indexed by interval number. It has spare capacity for intervals that are too recent to
	// appear in a history.
	intervals [keptIntervals + 2]intervalRates
}

// intervalRates holds the rates for one interval, in bytes per second.
type intervalRates struct {
	number              int64
	byNode, byNamespace map[string]int64
}

// intervalAt returns the number of the last complete interval at time t.
func intervalAt(t time.Time) int64 { return t.Unix() / window }

func (p *pastRates) slot(number int64) *intervalRates {
	return &p.intervals[number%int64(len(p.intervals))]
}

// add records a node's report, ignoring duplicates.
func (p *pastRates) add(report *clusterpb.RateReport) {
	number := intervalAt(report.GetEndTime().AsTime())
	if now := intervalAt(time.Now()); number > now+1 || number <= now-keptIntervals {
		return // the sender's clock is wrong; do not overwrite another interval
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	slot := p.slot(number)
	if slot.number != number {
		*slot = intervalRates{number: number, byNode: map[string]int64{}, byNamespace: map[string]int64{}}
	}
	if _, known := slot.byNode[report.GetNode()]; known {
		return
	}
	for ns, rate := range report.GetRates() {
		slot.byNode[report.GetNode()] += rate
		slot.byNamespace[ns] += rate
	}
}

// history returns a rate history, calling pick to select the rate for each interval.
func (p *pastRates) history(pick func(*intervalRates) int64) RateHistory {
	last := intervalAt(time.Now().Add(-reportDelay))
	first := max(last-keptIntervals, intervalAt(p.began)) + 1
	p.mu.Lock()
	defer p.mu.Unlock()
	var rates []int64
	for number := first; number <= last; number++ {
		var rate int64
		if slot := p.slot(number); slot.number == number {
			rate = pick(slot)
		}
		rates = append(rates, rate)
	}
	if !slices.ContainsFunc(rates, func(rate int64) bool { return rate > 0 }) {
		return RateHistory{}
	}
	return RateHistory{End: time.Unix(last*window, 0), Interval: rateInterval, Rates: rates}
}

// NodeRates returns a node's throughput history across all namespaces.
func (l *Lister) NodeRates(node string) RateHistory {
	return l.past.history(func(r *intervalRates) int64 { return r.byNode[node] })
}

// ratesIn returns a namespace's throughput history across all nodes.
func (l *Lister) ratesIn(ns string) RateHistory {
	return l.past.history(func(r *intervalRates) int64 { return r.byNamespace[ns] })
}
