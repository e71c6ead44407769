package congestion

import (
	"math"
	"time"
)

const (
	minRequests     = 2
	initialHeadroom = 6
	// bytesPerRequest is the throughput, in bytes per second, needed for each concurrent request on a congested link.
	bytesPerRequest = 64 << 10
	// completionWeight is how many additional concurrent requests are allowed for each request that completes per
	// second.
	completionWeight = 0.25
	// completionGrowth is how much the concurrency limit grows with each completed request. At this rate it reaches 256
	// after two rounds of requests.
	completionGrowth = 5
	// settledGrowth is how much the concurrency limit grows per [Path.SettleTime] for each request that has been
	// running at least that long.
	settledGrowth = 2

	// A link is considered congested if the fraction of its recent traffic that was queued or lost exceeds these
	// thresholds.
	maxQueuedShare = 0.25
	maxLossShare   = 0.06
	packetSize     = 1400

	// Time constants for the exponential decay of the window's state.
	throughputDecay = time.Second
	trafficDecay    = 3 * time.Second
	headroomDecay   = 500 * time.Millisecond
	// After congestion, the window's growth rate recovers over a period recoveryFactor times as long as the congestion
	// lasted, up to maxRecovery. A few random losses therefore have little effect.
	recoveryFactor = 10
	maxRecovery    = 15 * time.Second
	// maxSampleGap caps the elapsed time attributed to one sample, because samples are infrequent while no request is
	// queued.
	maxSampleGap = 250 * time.Millisecond
	// idleReset is how long a window stays valid without samples.
	idleReset = time.Minute
)

// Window is a limit on concurrent requests. It is not safe for concurrent use.
type Window struct {
	// earned is the part of the concurrency limit that is based on recent throughput and completed requests. headroom
	// is the additional allowance for growth.
	earned, headroom float64
	recent           Sample
	// strain is how close the link is to congestion, from 0 to 1. It slows growth.
	strain float64
	// congested is the time of the last sample that showed congestion.
	updated, congested time.Time
	recovery           time.Duration
}

// Load describes the requests that are currently subject to a [Window].
type Load struct {
	// Requests counts the requests in progress.
	Requests int
	// Settled determines how fast the window grows. Each request that has been running long enough to show its effect
	// on the link, that is, for [Path.SettleTime], adds the reciprocal of that time in seconds.
	Settled float64
	// Elsewhere is set if any congestion in the sample is believed to be on another part of the network, so that it
	// should not shrink this window.
	Elsewhere bool
}

// NewWindow returns the initial Window for a link of unknown speed.
func NewWindow(now time.Time) Window { return Window{headroom: initialHeadroom, updated: now} }

// Size returns how many requests may be in progress.
func (w *Window) Size() int { return minRequests + int(w.earned+w.headroom) }

// Congested reports whether congestion has recently limited the window.
func (w *Window) Congested() bool { return w.updated.Sub(w.congested) < trafficDecay }

// Recovering is like [Window.Congested], but also true while the window grows slowly after congestion. A link that
// stays full alternates between the two states.
func (w *Window) Recovering() bool { return w.Congested() || w.updated.Sub(w.congested) < w.recovery }

// Complete records that a request succeeded. requests is the number of requests in progress.
func (w *Window) Complete(requests int) {
	w.grow(completionGrowth, requests)
	w.earned += completionWeight
}

// Update adjusts the window to the traffic since the previous update.
func (w *Window) Update(now time.Time, sample Sample, load Load) {
	elapsed := now.Sub(w.updated)
	if elapsed > idleReset {
		*w = NewWindow(now)
	}
	w.updated = now
	w.earned *= decay(elapsed, throughputDecay)
	w.earned += sample.Bytes / bytesPerRequest / max(elapsed, throughputDecay).Seconds()
	w.recent = w.recent.times(decay(elapsed, trafficDecay)).Plus(sample)

	w.strain *= decay(elapsed, throughputDecay)
	hasEvidence := sample.Bytes > 0 && !load.Elsewhere
	if hasEvidence { // the latest sample shows a new queue before the average does
		w.strain = min(max(w.recent.severity(), sample.severity()), 1)
	}

	elapsed = min(elapsed, maxSampleGap)
	if hasEvidence && w.recent.severity() > 1 {
		if now.Sub(w.congested) > maxRecovery {
			w.recovery = 0
		}
		w.recovery = min(w.recovery+recoveryFactor*elapsed, maxRecovery)
		w.congested = now
		w.headroom *= decay(elapsed, headroomDecay)
		return
	}
	w.grow(settledGrowth*load.Settled*elapsed.Seconds(), load.Requests)
}

// grow raises the concurrency limit, unless at least half of it is unused, in which case there is no evidence that the
// link can carry more.
func (w *Window) grow(headroom float64, requests int) {
	if 2*requests <= w.Size() {
		return
	}
	if calm := w.updated.Sub(w.congested); calm < w.recovery {
		recovered := calm.Seconds() / w.recovery.Seconds()
		headroom *= recovered * recovered
	}
	w.headroom += headroom * (1 - w.strain)
}

// severity returns the ratio of the sample's queuing or packet loss, whichever is worse, to its congestion threshold.
// The sample must not be empty.
func (s Sample) severity() float64 {
	const chanceLosses = 1
	queuedShare := s.Queued / s.Bytes
	lossShare := (s.Losses - chanceLosses) / (s.Bytes / packetSize)
	return max(queuedShare/maxQueuedShare, lossShare/maxLossShare)
}

func decay(elapsed, constant time.Duration) float64 {
	return math.Exp(-elapsed.Seconds() / constant.Seconds())
}
