package parts

import (
	"maps"
	"math"
	"slices"

	"godwit/transfer/content"
)

// Dispatcher assigns parts to workers, one worker for each connection. A worker gets a run of
// consecutive parts, so that one request fetches them all. It gets the longest free run or, if
// there is none, half of the longest remaining run of another worker. A slow connection therefore
// delays nothing, and requests stay few and long.
//
// Every part belongs to at most one worker at a time, and is not assigned again after Advance has
// finished it. Workers are identified by any distinct numbers. A Dispatcher is not safe for
// concurrent use.
type Dispatcher struct {
	// endless is set if the content size is unknown, in which case there is a single unbounded range of parts.
	endless bool
	// free lists the missing parts that are not assigned to a worker, as ascending ranges that neither overlap nor
	// touch.
	free []run
	// taken maps each worker to the range of parts that it has yet to finish. The first part of each range is in
	// progress.
	taken map[int]run
}

// run is an inclusive range of parts.
type run struct{ first, last int }

func (r run) len() int { return r.last - r.first + 1 }

// NewDispatcher returns a dispatcher for the parts of the plan that are not stored yet according to the ledger. Content
// of unknown size is treated as a single unbounded range of parts.
func NewDispatcher(plan Plan, ledger *Ledger) *Dispatcher {
	d := &Dispatcher{endless: plan.Size == content.UnknownSize, taken: map[int]run{}}
	last := plan.Count()
	if d.endless {
		last = math.MaxInt - 1
	}
	next := 1
	for _, stored := range ledger.Intervals() {
		if stored[0] > last {
			break
		}
		if next < stored[0] {
			d.free = append(d.free, run{next, stored[0] - 1})
		}
		next = stored[1] + 1
	}
	if next <= last {
		d.free = append(d.free, run{next, last})
	}
	return d
}

// Next assigns a range of parts to an idle worker and returns its first and last part. If no parts are free, it takes
// some from another worker; least returns the minimum number worth taking from that worker. Next returns false if there
// is nothing to assign now, although Release may free parts later.
func (d *Dispatcher) Next(worker int, least func(other int) int) (first, last int, ok bool) {
	if _, busy := d.taken[worker]; busy {
		return 0, 0, false
	}
	r, ok := d.pick()
	if !ok {
		r, ok = d.steal(least)
	}
	if !ok {
		return 0, 0, false
	}
	d.taken[worker] = r
	return r.first, r.last, true
}

// Take assigns the free range that begins at part to an idle worker. It is used when a response starting at that part
// is already open.
func (d *Dispatcher) Take(worker, part int) bool {
	i := slices.IndexFunc(d.free, func(r run) bool { return r.first == part })
	if _, busy := d.taken[worker]; busy || i < 0 {
		return false
	}
	d.taken[worker] = d.free[i]
	d.free = slices.Delete(d.free, i, i+1)
	return true
}

// TakeFrom assigns the missing parts starting at part to an idle worker, taking them from another worker if necessary.
// It returns false if part is finished or in progress.
func (d *Dispatcher) TakeFrom(worker, part int) bool {
	if _, busy := d.taken[worker]; busy || d.endless {
		return false
	}
	for i, r := range d.free {
		if r.first <= part && part <= r.last {
			d.taken[worker] = run{part, r.last}
			d.free[i].last = part - 1
			if d.free[i].len() == 0 {
				d.free = slices.Delete(d.free, i, i+1)
			}
			return true
		}
	}
	for other, r := range d.taken {
		if r.first < part && part <= r.last {
			d.taken[other] = run{r.first, part - 1}
			d.taken[worker] = run{part, r.last}
			return true
		}
	}
	return false
}

// Missing returns the part in [first, last] at which an additional worker should start: the first unassigned part or,
// if there is none, the middle of another worker's remaining parts. It returns false if there is no such part.
func (d *Dispatcher) Missing(first, last int) (part int, ok bool) {
	for _, r := range d.free {
		if part := max(r.first, first); part <= min(r.last, last) {
			return part, true
		}
	}
	longest := 1
	for _, r := range d.taken {
		from := max(r.first, first)
		if n := min(r.last, last) - from + 1; n > longest {
			longest = n
			part = from + (n+1)/2
			ok = true
		}
	}
	return part, ok
}

// Busy returns how many workers are fetching a part between first and last.
func (d *Dispatcher) Busy(first, last int) int {
	n := 0
	for _, r := range d.taken {
		if first <= r.first && r.first <= last {
			n++
		}
	}
	return n
}

// Run returns the inclusive range of parts left in a worker's run, or 0, 0 if it has none.
func (d *Dispatcher) Run(worker int) (first, last int) {
	r := d.taken[worker]
	return r.first, r.last
}

// Holder returns the worker that part is assigned to, or 0 if there is none.
func (d *Dispatcher) Holder(part int) int {
	for worker, r := range d.taken {
		if r.first <= part && part <= r.last {
			return worker
		}
	}
	return 0
}

// Last returns the last part assigned to a worker, or 0 if there is none. The result decreases if another worker takes
// over some of the parts.
func (d *Dispatcher) Last(worker int) int { return d.taken[worker].last }

// Advance marks the worker's current part as finished and returns its next part. At the end of its range, the worker is
// also assigned any free parts that directly follow, because its open response may contain them. Advance returns false
// if there are no more parts, or if part is not the current part.
func (d *Dispatcher) Advance(worker, part int) (next int, ok bool) {
	r, busy := d.taken[worker]
	if !busy || r.first != part {
		return 0, false
	}
	if r.first == r.last {
		delete(d.taken, worker)
		return part + 1, d.Take(worker, part+1)
	}
	r.first++
	d.taken[worker] = r
	return r.first, true
}

// Release frees all parts that a worker has not finished.
func (d *Dispatcher) Release(worker int) {
	r, busy := d.taken[worker]
	if !busy {
		return
	}
	delete(d.taken, worker)
	i, _ := slices.BinarySearchFunc(d.free, r.first, func(f run, first int) int { return f.first - first })
	d.free = slices.Insert(d.free, i, r)
	d.join(i)
	d.join(i - 1)
}

// Outstanding returns the number of unfinished parts. For content of unknown size it is 1.
func (d *Dispatcher) Outstanding() int {
	if d.endless {
		return 1
	}
	n := 0
	for _, r := range d.free {
		n += r.len()
	}
	for _, r := range d.taken {
		n += r.len()
	}
	return n
}

// join merges a free run with the next one if they are adjacent.
func (d *Dispatcher) join(i int) {
	if i >= 0 && i+1 < len(d.free) && d.free[i].last+1 == d.free[i+1].first {
		d.free[i].last = d.free[i+1].last
		d.free = slices.Delete(d.free, i+1, i+2)
	}
}

// pick removes and returns the longest range of unassigned parts.
func (d *Dispatcher) pick() (run, bool) {
	if len(d.free) == 0 {
		return run{}, false
	}
	longest := 0
	for i, r := range d.free {
		if r.len() > d.free[longest].len() {
			longest = i
		}
	}
	r := d.free[longest]
	d.free = slices.Delete(d.free, longest, longest+1)
	return r, true
}

// steal removes and returns the second half of the longest range assigned to a worker. It never takes a part that is in
// progress, and skips ranges that are too short to be worth splitting.
func (d *Dispatcher) steal(least func(other int) int) (run, bool) {
	if d.endless {
		return run{}, false
	}
	victim := 0
	longest := 1
	for _, worker := range slices.Sorted(maps.Keys(d.taken)) {
		if n := d.taken[worker].len(); n > longest && n/2 >= least(worker) {
			victim = worker
			longest = n
		}
	}
	if longest == 1 {
		return run{}, false
	}
	r := d.taken[victim]
	half := run{r.last - longest/2 + 1, r.last}
	r.last = half.first - 1
	d.taken[victim] = r
	return half, true
}
