package placement

import (
	"slices"
	"time"
)

const (
	// Speed is averaged over speedWindow. The first measurement is available after minMeasured.
	speedWindow = 4 * time.Second
	minMeasured = time.Second
	// A slow node discards its measured speed after it has been idle for a while, so that it receives jobs and is
	// measured again. The delay doubles from firstRetest to maxRetest while the node stays slow.
	firstRetest = 10 * time.Second
	maxRetest   = 10 * time.Minute
	// worthRetest is the backlog, in seconds, that another node must have before a slow node is given jobs to measure
	// its speed again. With a backlog this long, the jobs are barely delayed if the node is still slow.
	worthRetest = 30
	// If this node slows down within trialValidity of offering to take over a slower node's jobs, the slowdown is
	// attributed to the source of those jobs rather than to this node.
	trialValidity = 10 * time.Minute
)

// Speedometer measures a node's throughput, and distinguishes a slow node from a slow source. The caller supplies the
// time. The zero value is ready to use.
type Speedometer struct {
	// samples holds the byte counts recorded during the last speedWindow. It is empty while the node is idle.
	samples []sample
	// total is the byte count at the last measurement, and busy is the last time the node was running a job.
	total int64
	busy  time.Time
	speed int64
	// server identifies the server that was in use when speed was measured; see [Load.Server].
	server uint64
	// retest is how long the node last waited before discarding its measured speed in order to measure it again, or 0.
	retest time.Duration
	trial  trial
}

type sample struct {
	at     time.Time
	total  int64
	server uint64
}

// trial records the speeds of this node and of a slower node when this node offered to take over the slower node's
// jobs. Comparing them with this node's later speed shows whether the other node or the jobs' source was slow.
type trial struct {
	at             time.Time
	own, straggler int64
}

// Measure returns the local node's load, own, with Speed, Server and SlowSource filled in. On input, own.Server
// identifies the server that the running jobs use. total is the number of bytes that the node has transferred so far,
// and loads holds the loads of all nodes. Measure should be called several times per second.
func (m *Speedometer) Measure(own Load, total int64, loads map[string]Load, now time.Time) Load {
	if own.Running > 0 && own.Remaining > 0 { // jobs that are only verifying do not indicate speed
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

// add records a sample. The time to first byte is excluded, because it does not reflect the node's speed.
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
	measurable := elapsed >= minMeasured && total > first.total
	if elapsed >= speedWindow || measurable {
		m.speed = max(1, int64(float64(total-first.total)/elapsed.Seconds()))
		m.server = server
		if slices.ContainsFunc(m.samples, func(s sample) bool { return s.server != server }) {
			m.server = 0
		}
	}
}

// reconsider discards a low speed measurement that is preventing the node from receiving jobs, because the slowdown may
// have been temporary.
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

// followTrial records the speeds of both nodes while this node is offering to take over jobs from a slower one, as a
// baseline for blamesSource. It clears the baseline when this node runs out of jobs.
func (m *Speedometer) followTrial(own Load, loads map[string]Load, now time.Time) {
	straggler, helps := loads[own.Helps]
	switch {
	case helps && !straggler.Moving && faster(own.speed(), straggler.speed()):
		m.trial = trial{at: now, own: own.speed(), straggler: straggler.speed()}
	case !helps && own.Running+own.Waiting == 0:
		m.trial = trial{}
	}
}

// blamesSource reports whether this node's low speed is caused by the source rather than by the node. That is assumed
// if the node slowed down after taking over a slow node's jobs, unless it is now less than half as fast as that node
// was.
func (m *Speedometer) blamesSource(now time.Time) bool {
	return now.Sub(m.trial.at) < trialValidity && faster(m.trial.own, m.speed) && 2*m.speed >= m.trial.straggler
}
