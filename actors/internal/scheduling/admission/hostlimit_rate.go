package admission

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// A host's request rate limit is divided among the nodes in units of at least one request per second. Each node spaces
// its requests evenly, so that the limit holds in every second and not just on average.

// rateUnits returns the number of equal parts into which a request rate is split for distribution among nodes.
func rateUnits(rate float64) int { return max(1, floorShare(rate)) }

// rateWindow returns the window over which a host is assumed to measure a request rate.
func rateWindow(rate float64) time.Duration {
	return time.Duration(float64(time.Second) / min(rate, 1))
}

// releasedRate is request rate capacity that a node gave up. It cannot be reassigned until the current rate window has passed.
type releasedRate struct {
	node  string
	rate  float64
	until time.Time
}

// leaseRate returns a node's share of the configured request rate, excluding anything still held by other nodes.
func (l *hostLimit) leaseRate(node string, d demand, terms leaseParams, now time.Time) float64 {
	use := l.nodes[node]
	units := rateUnits(d.configured.RequestRate)
	unit := d.configured.RequestRate / float64(units)
	l.window = rateWindow(d.configured.RequestRate)
	use.wantedUnits = 0
	borrows := d.configured.Connections == 0 && d.wantedRate > 0 // without a configured limit, the host limiter always allows one connection
	if use.connections > 0 || borrows || isPerNode(d.host, d.configured) {
		use.wantedUnits = max(1, int(math.Ceil(d.wantedRate/unit)))
	}

	units -= terms.reserved(units)
	free := max(0, units-int(math.Ceil(l.rateOfOthers(node)/unit-rounding)))
	rate := unit * float64(min(l.rateShare(node, units, terms.nodes, now), free))
	if terms.unknownRates {
		rate = min(rate, d.rate)
	}
	l.setRate(node, max(rate, d.rate), now)
	return rate
}

// setRate records a node's maximum request rate.
func (l *hostLimit) setRate(node string, rate float64, now time.Time) {
	use := l.nodes[node]
	if rate < use.rate {
		l.released = append(l.released, releasedRate{node: node, rate: use.rate, until: now.Add(l.window)})
	}
	use.rate = rate
}

// detachReleasedRates prevents a node that lost its lease from immediately reusing its old share of the request rate.
// The node may have restarted and forgotten when it sent its last request.
func (l *hostLimit) detachReleasedRates() {
	for i, spent := range l.released {
		if l.nodes[spent.node] == nil {
			l.released[i].node = "former " + spent.node
		}
	}
}

// rateOfOthers returns the combined request rate that other nodes may have used recently.
func (l *hostLimit) rateOfOthers(node string) (sum float64) {
	highest := map[string]float64{}
	for name, use := range l.nodes {
		highest[name] = use.rate
	}
	for _, spent := range l.released {
		highest[spent.node] = max(highest[spent.node], spent.rate)
	}
	delete(highest, node)
	for _, rate := range highest {
		sum += rate
	}
	return sum
}

// rotationWindows is the number of rate limit windows after which another node gets the remainder of an uneven split.
const rotationWindows = 10

// rateShare returns how many units of the request rate a node gets. nodes is the cluster size.
func (l *hostLimit) rateShare(node string, units, nodes int, now time.Time) int {
	claims := l.rateClaims()
	spare := floorShare(divide(units, claims))
	own := indexOf(claims, node)
	if own < 0 {
		return 0
	}
	share := floorShare(claims[own].share)
	if spare > 0 {
		return share + spare/nodes // keep the rest free so that other nodes can start immediately
	}
	var roundedDown []string
	for _, c := range claims {
		units -= floorShare(c.share)
		if floorShare(c.share) < c.demand {
			roundedDown = append(roundedDown, c.name)
		}
	}
	if i := slices.Index(rotated(roundedDown, rotationWindows*l.window, now), node); i >= 0 && i < units {
		share++
	}
	return share
}

// rateClaims returns each node's demand for the request rate, weighted by the namespaces whose jobs it runs.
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
