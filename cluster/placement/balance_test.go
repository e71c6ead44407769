package placement_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"godwit/cluster/placement"
	"godwit/internal/seedtest"
)

// job is a job that never ends. A pinned job cannot resume.
type job struct {
	shard             int
	bytes             int64
	high, low, pinned bool
	running           bool
}

type node struct {
	slots       int
	rate, speed int64
	closed      bool
	jobs        []*job
}

type model map[string]*node

func (n *node) count(match func(*job) bool) (count int) {
	for _, j := range n.jobs {
		if match(j) {
			count++
		}
	}
	return count
}

func isRunning(j *job) bool     { return j.running }
func isWaitingHigh(j *job) bool { return j.high && !j.running }
func isPreemptible(j *job) bool { return j.running && j.low && !j.pinned }

// admit fills the slots, and lets jobs of high priority preempt others.
func (n *node) admit() {
	for _, high := range []bool{true, false} {
		for _, j := range n.jobs {
			if j.running || j.high != high {
				continue
			}
			if i := slices.IndexFunc(n.jobs, isPreemptible); high && i >= 0 && n.count(isRunning) == n.slots {
				n.jobs[i].running = false
			}
			j.running = n.count(isRunning) < n.slots
		}
	}
}

func (n *node) load() (placement.Load, []placement.Work) {
	running := n.count(isRunning)
	l := placement.Load{
		Slots: n.slots, Rate: n.rate, Closed: n.closed, Running: running, Speed: n.speed, Waiting: len(n.jobs) - running,
		WaitingHigh: n.count(isWaitingHigh), Preemptible: n.count(isPreemptible),
	}
	work := map[int]placement.Work{}
	for _, j := range n.jobs {
		w := work[j.shard]
		w.Shard = j.shard
		w.Left = time.Hour
		w.Remaining += j.bytes
		l.Remaining += j.bytes
		switch {
		case j.running:
			w.Running++
		case j.high:
			w.Waiting++
			w.WaitingHigh++
		default:
			w.Waiting++
		}
		work[j.shard] = w
	}
	for _, j := range n.jobs {
		if j.running && j.pinned {
			delete(work, j.shard)
		}
	}
	movable := slices.Collect(maps.Values(work))
	l.Offers = placement.Offers(movable)
	l.Spare = placement.SpareOf(movable)
	return l, movable
}

// plan returns the moves of each node: to free slots, or else to helpers.
func plan(loads map[string]placement.Load, work map[string][]placement.Work) map[string][]placement.Move {
	moves := map[string][]placement.Move{}
	helping := map[string]placement.Load{}
	for name, l := range loads {
		if own := placement.Balance(name, loads, work[name]); len(own) > 0 {
			moves[name] = own
		}
		l.Helps = placement.Straggler(name, loads)
		helping[name] = l
	}
	if len(moves) == 0 {
		for name := range loads {
			moves[name] = placement.Relieve(name, helping, work[name])
		}
	}
	return moves
}

// round lets all nodes plan from the same loads and move at the same time. It returns the moves.
func (c model) round(t *testing.T) (all []placement.Move) {
	t.Helper()
	names := slices.Sorted(maps.Keys(c))
	loads := map[string]placement.Load{}
	work := map[string][]placement.Work{}
	for name, n := range c {
		n.admit()
		loads[name], work[name] = n.load()
	}
	moves := plan(loads, work)
	for _, name := range names {
		for _, m := range moves[name] {
			from := c[name]
			to := c[m.To]
			if to == from || to.closed || !slices.ContainsFunc(work[name], func(w placement.Work) bool { return w.Shard == m.Shard }) {
				t.Fatalf("%s makes the move %+v with the loads %+v", name, m, loads)
			}
			from.jobs = slices.DeleteFunc(from.jobs, func(j *job) bool {
				if j.shard == m.Shard {
					to.jobs = append(to.jobs, j)
					j.running = false
				}
				return j.shard == m.Shard
			})
			all = append(all, m)
		}
	}
	return all
}

func randomModel(r *rand.Rand, jobsPerShard int) model {
	c := model{}
	shard := 0
	limits := r.IntN(3)
	for i := range 2 + r.IntN(6) {
		n := &node{slots: 1 + r.IntN(8), closed: r.IntN(12) == 0, speed: r.Int64N(5)}
		if limits == 1 || (limits == 2 && r.IntN(2) == 0) {
			n.rate = 1 + r.Int64N(3)
		}
		for range r.IntN(3) * r.IntN(8) {
			shard++
			for range 1 + r.IntN(jobsPerShard) {
				priority := r.IntN(3)
				n.jobs = append(n.jobs, &job{shard: shard, bytes: 1 + r.Int64N(100), high: priority == 0, low: priority == 1, pinned: r.IntN(4) == 0})
			}
		}
		c[fmt.Sprint("n", i)] = n
	}
	return c
}

// If the work stays constant, balancing converges, even without the delays that real nodes add. If
// each job has its own shard, then in the final state no job waits while a slot is free, and no
// high-priority job waits while a preemptible job runs.
func TestBalanceConverges(t *testing.T) {
	// Of 200,000 models, none moves a shard more often than maxMoves.
	const (
		manyMoves = 3614712832
		maxMoves  = 5
		// threeSpeeds has busy nodes with the speeds 4, 3 and 2.
		threeSpeeds = 2373408324
	)
	for _, seed := range append(slices.Collect(seedtest.Seeds(600)), manyMoves, threeSpeeds) {
		jobsPerShard := 1 + int(seed%3)
		c := randomModel(rand.New(rand.NewPCG(seed, 0)), jobsPerShard)
		moved := map[int]int{}
		for round, moves := 0, c.round(t); len(moves) > 0; round, moves = round+1, c.round(t) {
			for _, m := range moves {
				moved[m.Shard]++
				if moved[m.Shard] > maxMoves || round > 15 {
					t.Fatalf("seed %d: shard %d makes move %d in round %d", seed, m.Shard, moved[m.Shard], round)
				}
			}
		}
		for from, a := range c {
			for to, b := range c {
				giver, _ := a.load()
				taker, _ := b.load()
				stuck := (giver.Waiting > 0 && taker.Free() > 0) || (giver.WaitingHigh > 0 && taker.Preemptible > 0)
				if stuck && jobsPerShard == 1 && !b.closed {
					t.Fatalf("seed %d: %s stays at %+v beside %s at %+v", seed, from, giver, to, taker)
				}
			}
		}
	}
}

func TestBalanceInOneRound(t *testing.T) {
	for name, tc := range map[string]struct {
		slots      int
		rate       int64
		pinned     bool
		jobs, want []int
	}{
		"waiting jobs":            {slots: 2, pinned: true, jobs: []int{6, 0, 0}, want: []int{2, 2, 2}},
		"two givers":              {slots: 2, pinned: true, jobs: []int{3, 3, 0}, want: []int{2, 2, 2}},
		"one free slot for many":  {slots: 2, pinned: true, jobs: []int{3, 3, 3, 1}, want: []int{2, 3, 3, 2}},
		"all are full":            {slots: 2, jobs: []int{50, 2, 3}, want: []int{50, 2, 3}},
		"running jobs":            {slots: 32, jobs: []int{6, 0, 0}, want: []int{2, 2, 2}},
		"one idle node for many":  {slots: 32, jobs: []int{2, 2, 2, 2, 0}, want: []int{1, 2, 2, 2, 1}},
		"a difference of one":     {slots: 32, jobs: []int{2, 1, 1}, want: []int{2, 1, 1}},
		"a small difference":      {slots: 32, jobs: []int{22, 20, 18}, want: []int{22, 20, 18}},
		"a large difference":      {slots: 32, rate: 2, jobs: []int{30, 20, 10}, want: []int{20, 20, 20}},
		"jobs that cannot resume": {slots: 32, pinned: true, jobs: []int{6, 0, 0}, want: []int{6, 0, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			c := model{}
			for i, jobs := range tc.jobs {
				n := &node{slots: tc.slots, rate: tc.rate, speed: 5}
				for k := range jobs {
					n.jobs = append(n.jobs, &job{shard: 100*i + k, bytes: 100, pinned: tc.pinned})
				}
				c[fmt.Sprint(i)] = n
			}
			c.round(t)
			var got []int
			for i := range tc.jobs {
				got = append(got, len(c[fmt.Sprint(i)].jobs))
			}
			if more := c.round(t); !slices.Equal(got, tc.want) || len(more) > 0 {
				t.Errorf("the nodes have %v jobs and then move %v, want %v", got, more, tc.want)
			}
		})
	}
}

func TestBalanceLeavesWorkThatEndsSoon(t *testing.T) {
	for name, tc := range map[string]struct {
		load placement.Load
		work placement.Work
	}{
		"short queue": {placement.Load{Slots: 4, Running: 4, Waiting: 5, Turnover: 5}, placement.Work{Waiting: 1}},
		"almost done": {placement.Load{Slots: 4, Running: 4, Remaining: 100, Speed: 1}, placement.Work{Running: 1, Remaining: 1, Left: time.Second}},
		"short jobs":  {placement.Load{Slots: 4, Running: 3, Waiting: 1, Remaining: 100, Speed: 100}, placement.Work{Waiting: 1, Remaining: 25}},
		"busy host":   {placement.Load{Slots: 4, Running: 1, Waiting: 50}, placement.Work{Waiting: 1}},
	} {
		work := []placement.Work{tc.work}
		tc.load.Offers = placement.Offers(work)
		tc.load.Spare = placement.SpareOf(work)
		loads := map[string]placement.Load{"a": tc.load, "b": {Slots: 4}}
		if moves := plan(loads, map[string][]placement.Work{"a": work})["a"]; len(moves) > 0 {
			t.Errorf("%s: moves %v", name, moves)
		}
	}
}

func TestRoomiest(t *testing.T) {
	loads := map[string]placement.Load{"busy": {Slots: 4, Running: 3}, "large": {Slots: 8}, "small": {Slots: 4}, "closed": {Slots: 99, Closed: true}}
	added := map[string]int{}
	for range 13 {
		added[placement.Roomiest(loads, added)]++
	}
	if want := map[string]int{"busy": 1, "large": 8, "small": 4}; !maps.Equal(added, want) {
		t.Errorf("placed %v, want %v", added, want)
	}
}
