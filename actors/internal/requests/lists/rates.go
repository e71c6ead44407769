package lists

import (
	"slices"
	"sync"
	"time"

	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Each node keeps the past rates of all nodes, so that the past of a node that dies stays known. Nothing
// is written to the state store.

const (
	// rateInterval is the time that one value of a history covers.
	rateInterval = window * time.Second
	// keptIntervals is the length of a history, which is 15 minutes.
	keptIntervals = 180
	// reportDelay is how long a history waits for the reports of other nodes about an interval.
	reportDelay = time.Second
)

// RateHistory has the bytes per second in consecutive intervals, oldest first. The last interval ends at
// End. Rates is nil if nothing has moved.
type RateHistory struct {
	End      time.Time
	Interval time.Duration
	Rates    []int64
}

// pastRates has the rates of all nodes in the last intervals. It is safe for concurrent use.
type pastRates struct {
	// began is when this node started. It knows nothing about earlier intervals.
	began time.Time

	mu sync.Mutex
	// intervals is indexed by the number of an interval modulo its length. It has spare room for the
	// intervals that a history does not show yet.
	intervals [keptIntervals + 2]intervalRates
}

// intervalRates has the bytes per second in one interval.
type intervalRates struct {
	number              int64
	byNode, byNamespace map[string]int64
}

// intervalAt returns the number of the last interval that has ended at t.
func intervalAt(t time.Time) int64 { return t.Unix() / window }

func (p *pastRates) slot(number int64) *intervalRates {
	return &p.intervals[number%int64(len(p.intervals))]
}

// add records the report of a node, unless it is known already.
func (p *pastRates) add(report *clusterpb.RateReport) {
	number := intervalAt(report.GetEndTime().AsTime())
	if now := intervalAt(time.Now()); number > now+1 || number <= now-keptIntervals {
		return // the sender's clock is wrong, and its report would replace another interval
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

// history returns the rate that pick selects from each interval.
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

// NodeRates returns what a node has moved for all namespaces.
func (l *Lister) NodeRates(node string) RateHistory {
	return l.past.history(func(r *intervalRates) int64 { return r.byNode[node] })
}

// ratesIn returns what all nodes have moved for a namespace.
func (l *Lister) ratesIn(ns string) RateHistory {
	return l.past.history(func(r *intervalRates) int64 { return r.byNamespace[ns] })
}
