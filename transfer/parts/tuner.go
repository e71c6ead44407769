package parts

import "time"

// Parameters of a Tuner. A step is an increase in the number of connections, which the Tuner keeps
// or undoes depending on the resulting rate.
const (
	// tunerWindow is the minimum time over which a rate is measured. It is below the sample
	// interval of 50 ms, so that slightly early samples also count.
	tunerWindow = 40 * time.Millisecond
	// tunerGain is the fraction of a linear speedup that added connections must achieve to be kept. At 0.35, doubling
	// the connections must increase the rate by at least 35%.
	tunerGain = 0.35
	// tunerClear is the fraction of a linear speedup at which added connections are kept immediately, without waiting
	// for them to reach full speed.
	tunerClear = 0.70
	// tunerRise is the factor by which the rate must exceed its previous peak since connections were added to count as
	// still rising.
	tunerRise = 1.05
	// tunerTrial is how long the rate may stay flat before newly added connections are removed again. It doubles each
	// time that happens, because connections to distant servers ramp up slowly.
	tunerTrial     = 400 * time.Millisecond
	tunerTrialMost = 4 * time.Second
	// tunerHold is the delay between a failed step and the next step. It doubles each time.
	tunerHold     = time.Second
	tunerHoldMost = 2 * time.Minute
	// tunerSlow is the rate in bytes per second below which a connection is far slower than a
	// machine can receive. The origin then probably caps each connection or is far away, so the
	// first steps multiply the number of connections by tunerLeap.
	//
	// Merely doubling the connections would waste much of a transfer that is short at full speed.
	// Opening all connections at the start would exceed the limits of many mirrors.
	tunerSlow = 64e6
	tunerLeap = 4
	// tunerComplaintHold is how long to wait before adding connections after the server rejects one.
	tunerComplaintHold = 30 * time.Second
)

// Tuner chooses a transfer's connection count based on its total rate. It starts with one connection, adds connections
// while that helps, and removes some if the origin rejects them. It has no clock; the caller passes the time to Sample.
type Tuner struct {
	max, target int
	// clock is the time sampled so far.
	clock time.Duration
	// elapsed and bytes are the time and the bytes of the current window.
	elapsed time.Duration
	bytes   int64
	// age is the time since the target connection count last changed, and brought is the number of bytes received since
	// then. They are used to measure the rate of servers that send in bursts.
	age     time.Duration
	brought int64
	// warmedUp is set once the first window after a target change has passed. That window's rate is unreliable.
	warmedUp bool

	// from is the connection count before the increase that is being evaluated, or 0 if there is no such increase. base
	// is the rate at that count.
	from int
	base float64
	// best is the highest rate since connections were last added, and rose is when best last increased.
	best float64
	rose time.Duration
	// trial is how long the rate may stay flat before newly added connections are removed again. hold is how long to
	// wait before adding more if that happens. until is the earliest time at which more may be added.
	trial, hold, until time.Duration
	// careful is set once the origin rejects a connection. Each step then adds only one connection.
	careful bool
}

// NewTuner returns a Tuner that uses up to most connections, and at least one.
func NewTuner(most int) *Tuner {
	return &Tuner{max: max(most, 1), target: 1, trial: tunerTrial, hold: tunerHold}
}

// Target returns how many connections to use now.
func (t *Tuner) Target() int { return t.target }

// Max returns the maximum number of connections to use. After the server has rejected a connection, this is the current
// target.
func (t *Tuner) Max() int {
	if t.careful {
		return t.target
	}
	return t.max
}

// Sample adds the bytes that all connections have received since the last sample. It should be
// called about every 50 ms, but the first call may come sooner.
func (t *Tuner) Sample(elapsed time.Duration, bytes int64) {
	t.clock += elapsed
	t.elapsed += elapsed
	t.bytes += bytes
	t.age += elapsed
	t.brought += bytes
	if t.elapsed < tunerWindow {
		if t.target == 1 && t.isSlow() { // a partial window is enough to detect this
			t.step()
		}
		return
	}
	rate := float64(t.bytes) / t.elapsed.Seconds()
	t.elapsed = 0
	t.bytes = 0
	first := !t.warmedUp
	t.warmedUp = true
	if t.from > 0 {
		t.evaluate(rate, first)
	} else if !first || t.isSlow() {
		t.step()
	}
}

// Complain records that the origin rejected or closed a connection. working is the number of connections still running.
// The target is capped at that number, and no connection is added for a long time.
func (t *Tuner) Complain(working int) {
	t.careful = true
	t.from = 0
	if t.clock >= t.until {
		t.wait(tunerComplaintHold)
	}
	if working = max(working, 1); working < t.target {
		t.setTarget(working)
	}
}

// Limit lowers the maximum number of connections to most, but not below one.
func (t *Tuner) Limit(most int) {
	t.max = min(t.max, max(most, 1))
	t.setTarget(min(t.target, t.max))
}

// step increases the target connection count if it is time to try more connections.
func (t *Tuner) step() {
	if t.target >= t.max || t.clock < t.until || t.brought == 0 {
		return
	}
	t.from = t.target
	t.base = t.mean()
	t.best = t.base
	t.rose = t.clock
	switch {
	case t.careful:
		t.setTarget(t.target + 1)
	case t.isSlow():
		t.setTarget(min(t.target*tunerLeap, t.max))
	default:
		t.setTarget(min(t.target*2, t.max))
	}
}

// mean returns the average rate, in bytes per second, since the target connection count last changed.
func (t *Tuner) mean() float64 { return float64(t.brought) / t.age.Seconds() }

// isSlow reports whether the rate per connection is below tunerSlow and no attempt to add connections has failed yet.
func (t *Tuner) isSlow() bool {
	return !t.careful && t.until == 0 && t.mean() < tunerSlow*float64(t.target)
}

// evaluate keeps the current step, undoes it, or waits for more samples.
func (t *Tuner) evaluate(rate float64, first bool) {
	ideal := float64(t.target)/float64(t.from) - 1
	growth := rate/t.base - 1
	switch {
	case growth >= tunerClear*ideal, !first && growth >= tunerGain*ideal:
		t.from = 0
		t.trial = tunerTrial
		t.hold = tunerHold
		t.step()
	case rate >= tunerRise*t.best:
		t.best = rate
		t.rose = t.clock
	case t.clock-t.rose >= t.trial:
		t.setTarget(t.justified())
		t.from = 0
		t.trial = min(2*t.trial, tunerTrialMost)
		t.wait(t.hold)
	}
}

// justified returns how many connections to keep after an increase did not raise the rate enough. For example, if four
// connections reach 80 MB/s and sixteen reach 100 MB/s, five are enough.
func (t *Tuner) justified() int {
	n := int(float64(t.from)*t.best/t.base + 0.5)
	return min(max(n, t.from), t.target)
}

// wait postpones the next attempt to add connections by d, and doubles the delay that applies if that attempt fails
// too.
func (t *Tuner) wait(d time.Duration) {
	t.until = t.clock + d
	t.hold = min(2*max(t.hold, d), tunerHoldMost)
}

func (t *Tuner) setTarget(n int) {
	t.target = n
	t.warmedUp = false
	t.elapsed = 0
	t.bytes = 0
	t.age = 0
	t.brought = 0
}
