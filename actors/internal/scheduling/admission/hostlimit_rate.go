package admission

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// A stated rate is leased in equal units of at least one request per second. Each node spaces its requests
// evenly, so the sum then holds in every second, and not only on average.

// rateUnits returns the number of units in a rate.
func rateUnits(rate float64) int { return max(1, whole(rate)) }

// rateWindow returns the time in which a host may count the requests of a rate.
func rateWindow(rate float64) time.Duration {
	return time.Duration(float64(time.Second) / min(rate, 1))
}

// spentRate is a rate that a node has given up. No other node gets it while the host still counts its requests.
type spentRate struct {
	node  string
	rate  float64
	until time.Time
}

// leaseRate returns a node's part of the stated rate, excluding what other nodes still hold.
func (l *hostLimit) leaseRate(node string, d demand, terms terms, now time.Time) float64 {
	use := l.nodes[node]
	units := rateUnits(d.stated.RequestRate)
	unit := d.stated.RequestRate / float64(units)
	l.window = rateWindow(d.stated.RequestRate)
	use.wantedUnits = 0
	borrows := d.stated.Connections == 0 && d.wantedRate > 0 // a gate always has one of the default connections
	if use.connections > 0 || borrows || isPerNode(d.host, d.stated) {
		use.wantedUnits = max(1, int(math.Ceil(d.wantedRate/unit)))
	}

	units -= terms.reserved(units)
	free := max(0, units-int(math.Ceil(l.rateOfOthers(node)/unit-rounding)))
	rate := unit * float64(min(l.rateShare(node, units, terms.nodes, now), free))
	if terms.unknownRates {
		rate = min(rate, d.rate)
	}
	l.holdRate(node, max(rate, d.rate), now)
	return rate
}

// holdRate sets the highest rate at which a node may be sending.
func (l *hostLimit) holdRate(node string, rate float64, now time.Time) {
	use := l.nodes[node]
	if rate < use.rate {
		l.spent = append(l.spent, spentRate{node: node, rate: use.rate, until: now.Add(l.window)})
	}
	use.rate = rate
}

// disownSpent keeps the nodes without a lease from using their spent rates again. They may have restarted, and a
// new gate does not know when the last request was sent.
func (l *hostLimit) disownSpent() {
	for i, spent := range l.spent {
		if l.nodes[spent.node] == nil {
			l.spent[i].node = "former " + spent.node
		}
	}
}

// rateOfOthers returns the sum of the highest rates that the other nodes have had in the last window.
func (l *hostLimit) rateOfOthers(node string) (sum float64) {
	highest := map[string]float64{}
	for name, use := range l.nodes {
		highest[name] = use.rate
	}
	for _, spent := range l.spent {
		highest[spent.node] = max(highest[spent.node], spent.rate)
	}
	delete(highest, node)
	for _, rate := range highest {
		sum += rate
	}
	return sum
}

// turnWindows is for how many windows the same nodes keep the units that do not divide evenly.
const turnWindows = 10

// rateShare returns a node's part of the units of a rate. nodes is the size of the cluster.
func (l *hostLimit) rateShare(node string, units, nodes int, now time.Time) int {
	claims := l.rateClaims()
	spare := whole(divide(units, claims))
	own := indexOf(claims, node)
	if own < 0 {
		return 0
	}
	share := whole(claims[own].share)
	if spare > 0 {
		return share + spare/nodes // the rest lets other nodes start without a wait
	}
	var roundedDown []string
	for _, c := range claims {
		units -= whole(c.share)
		if whole(c.share) < c.demand {
			roundedDown = append(roundedDown, c.name)
		}
	}
	if i := slices.Index(inTurn(roundedDown, turnWindows*l.window, now), node); i >= 0 && i < units {
		share++
	}
	return share
}

// rateClaims returns a claim for each node that can send requests. The weight of a namespace is spread over the
// nodes on which it has work.
func (l *hostLimit) rateClaims() (claims []claim) {
	const precision = 1 << 16
	nodesOf := map[string]int{}
	for _, use := range l.nodes {
		for _, c := range use.claims {
			nodesOf[c.name]++
		}
	}
	for name, use := range l.nodes {
		weight := 0
		for _, c := range use.claims {
			weight += precision * c.weight / nodesOf[c.name]
		}
		if use.wantedUnits > 0 {
			claims = append(claims, claim{name: name, weight: cmp.Or(weight, precision), demand: use.wantedUnits})
		}
	}
	return claims
}
