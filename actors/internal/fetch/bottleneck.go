package fetch

import (
	"math"
	"time"
)

// Bottleneck is what keeps a transfer from being faster.
type Bottleneck string

// What may be the bottleneck. LimitUnknown is that of a transfer that has just begun.
const (
	LimitUnknown Bottleneck = ""
	Source       Bottleneck = "source"
	Destination  Bottleneck = "destination"
	// Rate is the transfer's own rate limit, Link that of a network link.
	Rate Bottleneck = "rate"
	Link Bottleneck = "link"
	// Connections: more of them might help, but it may not have more.
	Connections Bottleneck = "connections"
)

// waitSample is what the connections of a transfer do at one moment.
type waitSample struct {
	At time.Time
	// Bytes is how many were moved so far.
	Bytes int64
	// Connections is how many there are. So many of them wait for the source, for the
	// transfer's own rate limit, and for that of a link; the others for the destination.
	Connections, Source, Rate, Link int
}

// memory is how long a sample counts: after that its weight is about a third.
const memory = 3 * time.Second

// RecentSamples sums up samples, of which the latest count most. The zero value is ready.
type RecentSamples struct {
	last           waitSample
	seconds, bytes float64
	waits          waits
}

// waits is how long connections waited, in seconds.
type waits struct{ Source, Destination, Rate, Link float64 }

// add takes the next sample. Time without a connection does not count.
func (r *RecentSamples) add(s waitSample) {
	if r.last.Connections == 0 {
		*r = RecentSamples{last: s}
		return
	}
	passed := s.At.Sub(r.last.At).Seconds()
	keep := math.Exp(-passed / memory.Seconds())
	next := func(sum, more float64) float64 { return sum*keep + more }
	r.seconds = next(r.seconds, passed)
	r.bytes = next(r.bytes, float64(s.Bytes-r.last.Bytes))
	r.waits = waits{
		Source:      next(r.waits.Source, passed*float64(s.Source)),
		Destination: next(r.waits.Destination, passed*float64(s.Connections-s.Source-s.Rate-s.Link)),
		Rate:        next(r.waits.Rate, passed*float64(s.Rate)),
		Link:        next(r.waits.Link, passed*float64(s.Link)),
	}
	r.last = s
}

// isLimited reports whether a rate limit is the bottleneck, its own or that of a link.
func (r *RecentSamples) isLimited() bool {
	limit := findBottleneck(r.waits, false, false)
	return limit == Rate || limit == Link
}

// BottleneckReport is how a running transfer does.
type BottleneckReport struct {
	// PerSecond is how many bytes it moves.
	PerSecond   int64
	Connections int
	Limit       Bottleneck
	// Link names the link that is the limit, "" for the rate of the whole node.
	Link string
	// Leader is the id of the transfer that fetches the bytes, "" for the transfer itself.
	Leader string
}

// Report sums up for a transfer that may have so many connections, 0 for no bound, each of
// which is one to its source or, if upload is set, to its destination.
func (r *RecentSamples) Report(most int, upload bool) BottleneckReport {
	out := BottleneckReport{Connections: r.last.Connections}
	if r.seconds > 0 {
		out.PerSecond = int64(r.bytes / r.seconds)
		out.Limit = findBottleneck(r.waits, most > 0 && r.last.Connections >= most, upload)
	}
	return out
}

// findBottleneck says what limits a transfer whose connections waited like this. Full tells that it
// has all connections that it may have.
func findBottleneck(w waits, full, upload bool) Bottleneck {
	limit, longest := LimitUnknown, 0.0
	for _, candidate := range []struct {
		Bottleneck
		waited float64
	}{{Rate, w.Rate}, {Link, w.Link}, {Source, w.Source}, {Destination, w.Destination}} {
		if candidate.waited > longest {
			limit, longest = candidate.Bottleneck, candidate.waited
		}
	}
	far := Source
	if upload {
		far = Destination
	}
	if limit == far && full {
		return Connections
	}
	return limit
}
