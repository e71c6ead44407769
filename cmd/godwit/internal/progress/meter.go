package progress

import (
	"math"
	"time"

	pb "godwit/protos/godwit/v1"
)

// smoothing is the time constant of the rate's exponential moving average: a sample loses about two thirds of its
// weight in this time.
const smoothing = 4 * time.Second

// minSampleInterval is the minimum time between two samples. Shorter intervals make the rate too noisy.
const minSampleInterval = 200 * time.Millisecond

// meter computes a transfer rate from periodic samples of a byte offset. The zero value is ready to use.
type meter struct {
	at       time.Time
	position int64
	// rate is in bytes per second, and is known after two samples.
	rate  float64
	known bool
	// weight is the total weight of all samples, which approaches 1. Normalizing by it keeps the first sample from
	// dominating the average.
	weight float64
}

// observe adds a sample. If the position decreased, the transfer restarted and the meter is reset.
func (m *meter) observe(now time.Time, position int64) {
	if m.at.IsZero() || position < m.position {
		*m = meter{at: now, position: position}
		return
	}
	passed := now.Sub(m.at)
	if passed < minSampleInterval {
		return
	}
	sample := float64(position-m.position) / passed.Seconds()
	decay := math.Exp(-passed.Seconds() / smoothing.Seconds())
	m.weight = decay*m.weight + (1 - decay)
	share := (1 - decay) / m.weight
	m.rate = (1-share)*m.rate + share*sample
	m.known = true
	m.at = now
	m.position = position
}

// stable reports whether the samples span at least one second, which is enough to smooth out bursts.
func (m *meter) stable() bool { return m.weight >= 1-math.Exp(-1/smoothing.Seconds()) }

// follow samples a transfer only while it is running, so that waiting does not lower the rate.
func (m *meter) follow(now time.Time, t *pb.Transfer) {
	if t.GetStatus() == pb.Transfer_RUNNING {
		m.observe(now, Position(t))
	}
}

// remaining returns the estimated time left, or a negative duration if it is unknown.
func (m *meter) remaining(total int64) time.Duration {
	if !m.known || m.rate < 1 || total < m.position {
		return -1
	}
	seconds := float64(total-m.position) / m.rate
	if seconds > (1000 * time.Hour).Seconds() {
		return -1
	}
	return time.Duration(seconds * float64(time.Second))
}

// Position returns the number of bytes that a transfer has stored or has in flight.
func Position(t *pb.Transfer) int64 {
	return max(t.GetProgress().GetBytesDone(), t.GetProgress().GetBytesInFlight())
}

// Total returns a transfer's size in bytes, or -1 if it is unknown.
func Total(t *pb.Transfer) int64 {
	if p := t.GetProgress(); p != nil && p.BytesTotal != nil {
		return p.GetBytesTotal()
	}
	return -1
}
