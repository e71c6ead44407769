package placement

import (
	"slices"
	"time"
)

const (
	// A speed is the mean over speedWindow. The first one is known after minMeasured.
	speedWindow = 4 * time.Second
	minMeasured = time.Second
	// A slow node that has been idle for a while forgets its speed, and so gets work with which to measure
	// again. The wait doubles from firstRetest to maxRetest while the node stays slow.
	firstRetest = 10 * time.Second
	maxRetest   = 10 * time.Minute
	// worthRetest is how many seconds another node must have left, so that a failed test hardly delays its work.
	worthRetest = 30
	// trialValidity is how long the result of a move is taken to describe the source.
	trialValidity = 10 * time.Minute
)

// Speedometer measures the speed of one node, and tells a slow node from a slow source. It has no clock. The
// zero value is ready to use.
type Speedometer struct {
	// samples cover the last speedWindow. There are none while the node is idle.
	samples []sample
	// total is the last count of bytes, and busy is when the node last ran a job.
	total int64
	busy  time.Time
	speed int64
	// server is the [Load.Server] of speed.
	server uint64
	// retest is the last wait before the speed was forgotten, or 0.
	retest time.Duration
	trial  trial
}

type sample struct {
	at     time.Time
	total  int64
	server uint64
}

// trial has the speeds of this node and of a slower straggler when this node offered its help.
type trial struct {
	at             time.Time
	own, straggler int64
}

// Measure returns the node's load with Speed, Server and SlowSource. own.Server describes the running jobs, total is
// the number of bytes that the node has transferred so far, and loads has the loads of all nodes. Call Measure several
// times per second.
func (m *Speedometer) Measure(own Load, total int64, loads map[string]Load, now time.Time) Load {
	if own.Running > 0 && own.Remaining > 0 { // a job that only verifies its result says nothing
		m.add(total, own.Server, now)
	} else {
		m.samples = nil
	}
	m.total = total
	m.reconsider(loads, now)
	own.Speed = m.speed
	own.Server = m.server
	m.followTrial(own, loads, now)
	own.SlowSource = m.blamesSource(now)
	return own
}

// add takes a sample. The wait for the first byte says nothing about the node, and is left out.
func (m *Speedometer) add(total int64, server uint64, now time.Time) {
	m.busy = now
	if len(m.samples) == 0 && total == m.total {
		return
	}
	m.samples = append(m.samples, sample{now, total, server})
	for len(m.samples) > 1 && now.Sub(m.samples[1].at) >= speedWindow {
		m.samples = m.samples[1:]
	}
	first := m.samples[0]
	elapsed := now.Sub(first.at)
	if elapsed >= speedWindow || (elapsed >= minMeasured && total > first.total) {
		m.speed = max(1, int64(float64(total-first.total)/elapsed.Seconds()))
		m.server = server
		if slices.ContainsFunc(m.samples, func(s sample) bool { return s.server != server }) {
			m.server = 0
		}
	}
}

// reconsider forgets a low speed that keeps the node idle, because its cause may have passed.
func (m *Speedometer) reconsider(loads map[string]Load, now time.Time) {
	if m.speed == 0 {
		return
	}
	var slow, needed bool
	for _, l := range loads {
		if faster(l.speed(), m.speed) {
			slow = true
			needed = needed || (l.Spare != Spare{} && l.backlog().time() >= worthRetest)
		}
	}
	wait := min(max(2*m.retest, firstRetest), maxRetest)
	switch {
	case !slow:
		m.retest = 0
	case needed && now.Sub(m.busy) >= wait:
		m.speed = 0
		m.server = 0
		m.retest = wait
	}
}

// followTrial notes the speeds while the node offers help to a slower one. The trial ends with the work.
func (m *Speedometer) followTrial(own Load, loads map[string]Load, now time.Time) {
	straggler, helps := loads[own.Helps]
	switch {
	case helps && !straggler.Moving && faster(own.speed(), straggler.speed()):
		m.trial = trial{at: now, own: own.speed(), straggler: straggler.speed()}
	case !helps && own.Running+own.Waiting == 0:
		m.trial = trial{}
	}
}

// blamesSource reports whether the node has become slow with the work of a straggler. A node that is far
// slower than even the straggler has a problem of its own.
func (m *Speedometer) blamesSource(now time.Time) bool {
	return now.Sub(m.trial.at) < trialValidity && faster(m.trial.own, m.speed) && 2*m.speed >= m.trial.straggler
}
