package fetch

import (
	"math"
	"time"
)

// Bottleneck is the factor that limits the speed of a transfer.
type Bottleneck string

// The possible bottlenecks. A transfer that has just begun has LimitUnknown.
const (
	LimitUnknown Bottleneck = ""
	Source       Bottleneck = "source"
	Destination  Bottleneck = "destination"
	// Rate is the transfer's own rate limit, and Link is a network link's rate limit.
	Rate Bottleneck = "rate"
	Link Bottleneck = "link"
	// Connections means that more connections might help, but the transfer may not open more.
	Connections Bottleneck = "connections"
)

// waitSample records what the connections of a transfer are doing at one moment.
type waitSample struct {
	At time.Time
	// Bytes is the number of bytes transferred so far.
	Bytes int64
	// Connections is the number of connections. Source, Rate and Link count those that wait for the
	// source, the transfer's own rate limit, and a link's rate limit. The rest wait for the
	// destination.
	Connections, Source, Rate, Link int
}

// memory is the time constant of the exponential decay: a sample's weight falls to about a third in this time.
const memory = 3 * time.Second

// RecentSamples aggregates samples, giving the most weight to the latest. The zero value is ready
// to use.
type RecentSamples struct {
	last           waitSample
	seconds, bytes float64
	waits          waits
}

// waits holds the time that connections spent waiting, in seconds, by cause.
type waits struct{ Source, Destination, Rate, Link float64 }

// add records a sample. Time without any connection is ignored.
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

// isLimited reports whether the bottleneck is a rate limit, of the transfer or of a link.
func (r *RecentSamples) isLimited() bool {
	limit := findBottleneck(r.waits, false, false)
	return limit == Rate || limit == Link
}

// BottleneckReport describes the performance of a running transfer.
type BottleneckReport struct {
	// PerSecond is the transfer's speed in bytes per second.
	PerSecond   int64
	Connections int
	Limit       Bottleneck
	// Link is the name of the network link that limits the transfer, or "" if the limit is the node's own rate limit.
	Link string
	// Leader is the ID of another transfer from which this one copies its data, or "" if it downloads the data itself.
	Leader string
	// Repeats counts the late or slow requests that were sent again.
	Repeats int64
}

// Report summarizes a transfer's samples. most is the transfer's connection limit, or 0 for none. upload is true if the
// connections go to the destination instead of the source.
func (r *RecentSamples) Report(most int, upload bool) BottleneckReport {
	out := BottleneckReport{Connections: r.last.Connections}
	if r.seconds > 0 {
		out.PerSecond = int64(r.bytes / r.seconds)
		out.Limit = findBottleneck(r.waits, most > 0 && r.last.Connections >= most, upload)
	}
	return out
}

// findBottleneck returns the bottleneck for the wait times w. full is true if the transfer has reached its connection
// limit.
func findBottleneck(w waits, full, upload bool) Bottleneck {
	limit := LimitUnknown
	longest := 0.0
	for _, candidate := range []struct {
		Bottleneck
		waited float64
	}{{Rate, w.Rate}, {Link, w.Link}, {Source, w.Source}, {Destination, w.Destination}} {
		if candidate.waited > longest {
			limit = candidate.Bottleneck
			longest = candidate.waited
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
