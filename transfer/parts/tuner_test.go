package parts

import (
	"fmt"
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"
)

const mega = 1e6

// path is a simulated origin and the network path to it. Rates are in bytes per second.
type path struct {
	// perConnection caps each connection, total all of them; 0 is no cap.
	perConnection, total float64
	// roundTrip is the round-trip time; 0 means no delay. The first byte of a new connection
	// arrives after two round trips. The bytes per round trip then start at 15 kB and double with
	// each round trip, up to window.
	roundTrip time.Duration
	window    float64
	// burst is how many bytes a capped connection sends before it pauses, as a rate-limiting server
	// does; 0 means an even flow.
	burst float64
	// noise is the relative error of a sample. Its sign alternates, so that runs are reproducible.
	noise float64
	// tolerated is how many connections the origin accepts without a complaint; 0 means any number.
	tolerated int
}

// simulation drives a Tuner in ticks of 50 ms.
type simulation struct {
	path
	tuner *Tuner
	now   time.Duration
	// opened is when each connection was opened.
	opened []time.Duration
	ticks  int
}

const tick = 50 * time.Millisecond

func newSimulation(l path, most int) *simulation {
	return &simulation{path: l, tuner: NewTuner(most), opened: []time.Duration{-l.roundTrip * 2}}
}

// run simulates until the given time, and returns the highest number of connections seen.
func (s *simulation) run(until time.Duration) int {
	most := s.tuner.Target()
	for s.now < until {
		s.resize()
		s.now += tick
		s.ticks++
		s.tuner.Sample(tick, int64(s.rate()*tick.Seconds()))
		if s.tolerated > 0 && len(s.opened) > s.tolerated {
			for left := len(s.opened) - 1; left >= s.tolerated; left-- {
				s.tuner.Complain(left)
			}
		}
		most = max(most, s.tuner.Target())
	}
	return most
}

func (s *simulation) resize() {
	for len(s.opened) < s.tuner.Target() {
		s.opened = append(s.opened, s.now)
	}
	s.opened = s.opened[:s.tuner.Target()]
}

func (s *simulation) rate() float64 {
	var sum float64
	for _, opened := range s.opened {
		sum += s.connectionRate(s.now - opened)
	}
	if s.total > 0 {
		sum = min(sum, s.total)
	}
	if s.ticks%2 == 0 {
		return sum * (1 + s.noise)
	}
	return sum * (1 - s.noise)
}

func (s *simulation) connectionRate(age time.Duration) float64 {
	rate := s.perConnection
	if rate == 0 {
		rate = 10_000 * mega
	}
	if s.burst > 0 {
		sent := func(age time.Duration) float64 {
			if age <= 0 {
				return 0
			}
			return s.burst * (1 + math.Floor(age.Seconds()*rate/s.burst))
		}
		return (sent(age) - sent(age-tick)) / tick.Seconds()
	}
	if s.roundTrip == 0 {
		return rate
	}
	trips := int(age/s.roundTrip) - 2
	if trips < 0 {
		return 0
	}
	window := min(15_000*float64(uint64(1)<<min(trips, 40)), s.window)
	return min(rate, window/s.roundTrip.Seconds())
}

func TestTunerReachesSixteenOnACappedOrigin(t *testing.T) {
	for _, noise := range []float64{0, 0.05, 0.1} {
		s := newSimulation(path{perConnection: 20 * mega, noise: noise}, 16)
		s.run(200 * time.Millisecond)
		if got := s.tuner.Target(); got != 16 {
			t.Errorf("noise %v: %d connections after 0.2 s", noise, got)
		}
		s.run(2 * time.Minute)
		if got := s.tuner.Target(); got != 16 {
			t.Errorf("noise %v: %d connections after 2 min", noise, got)
		}
	}
}

// Samples that arrive slightly early still count.
func TestTunerTakesEachSample(t *testing.T) {
	tuner := NewTuner(16)
	tuner.Sample(49*time.Millisecond, mega/10)
	if got := tuner.Target(); got != 4 {
		t.Errorf("%d connections after the first sample of a slow source, want 4", got)
	}
}

// A step is not undone because a burst distorts a single window.
func TestTunerTakesBurstsForWhatTheyAre(t *testing.T) {
	for burst := 0.5 * mega; burst <= 4*mega; burst += 0.25 * mega {
		s := newSimulation(path{perConnection: 20 * mega, burst: burst}, 16)
		s.run(time.Second)
		if got := s.tuner.Target(); got != 16 {
			t.Errorf("bursts of %.2f MB: %d connections after a second", burst/mega, got)
		}
	}
}

func TestTunerStaysLowWhereOneConnectionFillsTheLink(t *testing.T) {
	for _, noise := range []float64{0, 0.1} {
		s := newSimulation(path{total: 800 * mega, noise: noise}, 16)
		if most := s.run(10 * time.Minute); most > 2 {
			t.Errorf("noise %v: up to %d connections", noise, most)
		}
	}
}

// If more connections do not help, the Tuner must try them only rarely.
func TestTunerProbesLessAndLess(t *testing.T) {
	s := newSimulation(path{total: 800 * mega}, 16)
	var with2 time.Duration
	s.run(10 * time.Second)
	for s.now < 10*time.Minute {
		if s.tuner.Target() == 2 {
			with2 += tick
		}
		s.run(s.now + tick)
	}
	if share := with2.Seconds() / s.now.Seconds(); share > 0.1 || with2 == 0 {
		t.Errorf("%.0f %% of the time went into probing", 100*share)
	}
}

func TestTunerStopsNearASharedBottleneck(t *testing.T) {
	s := newSimulation(path{perConnection: 20 * mega, total: 90 * mega}, 16)
	s.run(10 * time.Second)
	near := 0
	const ticks = 1000
	for range ticks {
		s.run(s.now + tick)
		if got := s.tuner.Target(); got >= 4 && got <= 8 {
			near++
		}
	}
	if near < ticks*7/10 {
		t.Errorf("%d of %d ticks with 4 to 8 connections, where 5 fill the link", near, ticks)
	}
}

func TestTunerFindsFarOriginsThatStartSlowly(t *testing.T) {
	for _, roundTrip := range []time.Duration{40 * time.Millisecond, 100 * time.Millisecond, 300 * time.Millisecond} {
		t.Run(fmt.Sprint(roundTrip), func(t *testing.T) {
			s := newSimulation(path{roundTrip: roundTrip, window: 3e6, total: 2000 * mega}, 16)
			s.run(time.Minute)
			if got := s.tuner.Target(); got != 16 {
				t.Errorf("%d connections after a minute", got)
			}
		})
	}
}

func TestTunerReachesSixteenAtFortyMillisecondsSoon(t *testing.T) {
	s := newSimulation(path{roundTrip: 40 * time.Millisecond, window: 3e6}, 16)
	s.run(3 * time.Second)
	if got := s.tuner.Target(); got != 16 {
		t.Errorf("%d connections after 3 s", got)
	}
}

func TestTunerGivesWayToAnOriginThatComplains(t *testing.T) {
	s := newSimulation(path{perConnection: 20 * mega, tolerated: 6}, 16)
	s.run(3 * time.Second)
	if got := s.tuner.Target(); got > 6 || got < 3 {
		t.Fatalf("%d connections after 3 s, where 6 are allowed", got)
	}
	over := 0
	for s.now < 10*time.Minute {
		s.run(s.now + tick)
		if s.tuner.Target() > 6 {
			over++
		}
	}
	if over > 20 {
		t.Errorf("%d ticks over what the origin allows in ten minutes", over)
	}
}

func TestTunerGoesOnWithWhatWorks(t *testing.T) {
	s := newSimulation(path{perConnection: 20 * mega}, 16)
	s.run(time.Second)
	for left := 15; left >= 5; left-- {
		s.tuner.Complain(left)
	}
	if got := s.tuner.Target(); got != 5 {
		t.Fatalf("%d connections, where 5 were left", got)
	}
	s.run(2 * time.Second)
	s.tuner.Limit(3)
	if most := s.run(10 * time.Minute); most != 3 {
		t.Fatalf("up to %d connections, where 3 are allowed for good", most)
	}
}

// For any input, the target stays within its bounds.
func TestTunerKeepsItsBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(-1, 70).Draw(t, "most")
		tuner := NewTuner(most)
		t.Repeat(map[string]func(*rapid.T){
			"sample": func(t *rapid.T) {
				tuner.Sample(time.Duration(rapid.Int64Range(0, int64(time.Minute)).Draw(t, "elapsed")),
					rapid.Int64Range(0, 1<<40).Draw(t, "bytes"))
			},
			"complain": func(t *rapid.T) { tuner.Complain(rapid.IntRange(-1, 70).Draw(t, "working")) },
			"limit":    func(t *rapid.T) { tuner.Limit(rapid.IntRange(-1, 70).Draw(t, "limit")) },
			"": func(t *rapid.T) {
				if got := tuner.Target(); got < 1 || got > max(most, 1) {
					t.Fatalf("%d connections of at most %d", got, most)
				}
			},
		})
	})
}
