package admission

import "cmp"

// queue holds waiting jobs by namespace. Choosing a namespace takes time linear in the number of namespaces with
// waiting jobs.
type queue struct {
	of   map[*namespaceState]*groupQueue
	size int
}

func newQueue() *queue { return &queue{of: map[*namespaceState]*groupQueue{}} }

// Len returns the number of jobs.
func (q *queue) Len() int { return q.size }

func (q *queue) push(e *waiter) {
	if q.of[e.ns] == nil {
		q.of[e.ns] = e.ns.usage.spareQueues.get()
		q.of[e.ns].usage = &e.ns.usage
	}
	q.of[e.ns].push(e)
	q.size++
	e.queue = q
}

func (q *queue) remove(e *waiter) {
	jobs := q.of[e.ns]
	jobs.remove(e)
	if jobs.Len() == 0 {
		delete(q.of, e.ns)
		e.ns.usage.spareQueues.put(jobs)
	}
	q.size--
	e.queue = nil
}

// pop removes and returns the next job of a namespace. The namespace must have a job in the queue.
func (q *queue) pop(t *namespaceState, dominant bool) *waiter {
	e := q.of[t].next(dominant)
	q.remove(e)
	return e
}

// reorder restores the queue order after a job starts or stops running.
func (q *queue) reorder(g *runningJob, granted bool) {
	if jobs := q.of[g.ns]; jobs != nil {
		jobs.reorder(g.path(), granted)
	}
}

// These constants rank namespaces by their usage relative to their share. Lower values take precedence.
const (
	// farBelowShare applies to a namespace that is at least one whole slot or connection short of its fair share.
	farBelowShare = iota
	slightlyBelowShare
	atOrAboveShare
)

// contender is a namespace that could use a free slot or connection.
type contender struct {
	*namespaceState
	inUse, rank int
	load        float64 // usage relative to weight; breaks ties in rank
}

// choose returns the namespace that should get a free slot or connection, or nil if none can use it.
func (q *queue) choose(state func(*namespaceState) (inUse int, eligible bool)) *namespaceState {
	contenders := make([]contender, 0, 8)
	total := 1
	weights := 0
	for t := range q.of {
		if inUse, eligible := state(t); eligible {
			contenders = append(contenders, contender{namespaceState: t, inUse: inUse})
			total += inUse
			weights += t.weight
		}
	}
	var best contender
	for _, c := range contenders {
		share := float64(total) * float64(c.weight) / float64(weights)
		c.rank = atOrAboveShare
		c.load = float64(c.inUse) / float64(c.weight)
		switch {
		// Top priority goes to a namespace that is a whole slot short of its share. To prevent starvation, it also goes
		// to one with no running jobs that is new or has waited too long.
		case c.inUse < floorShare(share), c.inUse == 0 && (!c.hasRun || c.overdue):
			c.rank = farBelowShare
		// Shares are rarely whole numbers, so the leftover slot goes to the namespace with the lowest recent usage. For example, with
		// weights 2 and 1, five slots alternate between 3:2 and 4:1.
		case float64(c.inUse) < share:
			c.rank = slightlyBelowShare
			c.load = c.avgRunning / float64(c.weight)
		}
		if best.namespaceState == nil || q.before(c, best) {
			best = c
		}
	}
	return best.namespaceState
}

func (q *queue) before(a, b contender) bool {
	if order := cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.load, b.load), cmp.Compare(a.avgRunning, b.avgRunning)); order != 0 {
		return order < 0
	}
	return q.of[a.namespaceState].next(false).before(q.of[b.namespaceState].next(false))
}
