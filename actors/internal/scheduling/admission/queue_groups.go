package admission

import (
	"container/heap"
	"slices"

	"godwit/transfer/request"
)

// The levels of the scheduling tree. Capacity is divided first among transfer groups, then among the hosts in each group.
const (
	groupLevel = iota
	hostLevel
	levels
)

// path locates a job in a queue by its transfer group and host.
type path [levels]string

func (r *Request) path() path { return path{groupLevel: r.Group, hostLevel: r.Host} }

func (r *Request) high() bool { return r.Priority == request.PriorityHigh }

// usageKey identifies the jobs that are counted together for fair scheduling: a whole group, or a group's jobs for one host.
type usageKey struct {
	level int
	path  path
}

func (p path) usageKey(level int) usageKey {
	clear(p[level+1:])
	return usageKey{level, p}
}

// usage counts a namespace's running jobs by group and host. All queues of the namespace share it.
type usage struct {
	slots map[usageKey]int
	// grants is the total number of slots granted so far. It is used as a logical clock to serve groups in round-robin
	// order.
	grants uint64
	// spareBranches and spareQueues are free lists. Without them, each job that passes through an otherwise empty queue
	// would allocate a whole tree.
	spareBranches spares[branch]
	spareQueues   spares[groupQueue]
}

// spares is a small free list. The zero value is empty.
type spares[T any] []*T

// get returns a value from the free list, or allocates a new one.
func (s *spares[T]) get() *T {
	last := len(*s) - 1
	if last < 0 {
		return new(T)
	}
	value := (*s)[last]
	*s = slices.Delete(*s, last, last+1)
	return value
}

func (s *spares[T]) put(value *T) {
	const maxSpares = 16
	if len(*s) < maxSpares {
		*s = append(*s, value)
	}
}

// add adds n to the running job counts for the group and the host in p.
func (u *usage) add(p path, n int) {
	for level := range levels {
		addCount(u.slots, p.usageKey(level), n)
	}
	if n > 0 {
		u.grants++
	}
}

// addCount adds n to counts[key] and deletes the entry if it reaches zero.
func addCount[K comparable](counts map[K]int, key K, n int) {
	counts[key] += n
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// groupQueue is a priority queue of one namespace's waiting jobs. At each level, the branch with the fewest slots in
// use goes first. High-priority jobs are kept in a separate tree. All operations take logarithmic time.
type groupQueue struct {
	usage       *usage
	high, other branch
	size        int
}

// branch is a tree node that holds the waiting jobs of one transfer group or host.
type branch struct {
	inUse int // running jobs; the branch with the fewest goes first
	// sequence breaks ties between groups in round-robin order. A new group goes just before the most recently served one.
	sequence uint64
	// first is the next job in this branch.
	first    *waiter
	children map[string]*branch // empty in a leaf
	order    branches
	jobs     waiters // empty except in a leaf
	index    int     // position in the parent's heap
}

func (b *branch) before(o *branch) bool {
	switch {
	case b.inUse != o.inUse:
		return b.inUse < o.inUse
	case b.sequence != o.sequence:
		return b.sequence < o.sequence
	}
	return b.first.before(o.first)
}

// Len returns the number of jobs. A nil queue is empty.
func (q *groupQueue) Len() int {
	if q == nil {
		return 0
	}
	return q.size
}

func (q *groupQueue) tree(e *waiter) *branch {
	if e.request.high() {
		return &q.high
	}
	return &q.other
}

func (q *groupQueue) push(e *waiter) {
	q.size++
	q.edit(q.tree(e), e.request.path(), 0, func(leaf *branch) { heap.Push(&leaf.jobs, e) })
}

func (q *groupQueue) remove(e *waiter) {
	q.size--
	q.edit(q.tree(e), e.request.path(), 0, func(leaf *branch) { heap.Remove(&leaf.jobs, e.index) })
}

// edit calls change on the leaf branch for path p, and then restores the heap order of each branch
// above that leaf.
func (q *groupQueue) edit(b *branch, p path, level int, change func(leaf *branch)) {
	if level == levels {
		change(b)
		b.setFirst()
		return
	}
	child, known := b.children[p[level]]
	if !known {
		child = q.usage.spareBranches.get()
		child.inUse = q.usage.slots[p.usageKey(level)]
		child.jobs.before = (*waiter).before
		child.sequence = 0
		if level <= groupLevel {
			child.sequence = 2 * q.usage.grants
		}
	}
	q.edit(child, p, level+1, change)
	switch {
	case !known:
		if b.children == nil {
			b.children = map[string]*branch{}
		}
		b.children[p[level]] = child
		heap.Push(&b.order, child)
	case child.first == nil:
		delete(b.children, p[level])
		heap.Remove(&b.order, child.index)
		q.usage.spareBranches.put(child)
	default:
		heap.Fix(&b.order, child.index)
	}
	b.setFirst()
}

// reorder restores the heap order after a job starts or stops running.
func (q *groupQueue) reorder(p path, granted bool) {
	q.reorderBranch(&q.high, p, 0, granted)
	q.reorderBranch(&q.other, p, 0, granted)
}

func (q *groupQueue) reorderBranch(b *branch, p path, level int, granted bool) {
	if level == levels || b.children[p[level]] == nil {
		return
	}
	child := b.children[p[level]]
	child.inUse = q.usage.slots[p.usageKey(level)]
	if granted && level <= groupLevel {
		child.sequence = 2*q.usage.grants + 1
	}
	q.reorderBranch(child, p, level+1, granted)
	heap.Fix(&b.order, child.index)
	b.setFirst()
}

func (b *branch) setFirst() {
	switch {
	case len(b.order) > 0:
		b.first = b.order[0].first
	case b.jobs.Len() > 0:
		b.first = b.jobs.all[0]
	default:
		b.first = nil
	}
}

// maxGroupsScanned bounds the linear search for a transfer group with no running jobs.
const maxGroupsScanned = 32

// next returns the job that should run next. The queue must not be empty.
func (q *groupQueue) next(dominant bool) *waiter {
	e := q.high.first
	switch {
	case e == nil:
		e = q.other.first
	// High-priority jobs already use most of the capacity, so let an idle group run a job to keep it from starving.
	case dominant:
		for _, b := range q.other.order[:min(len(q.other.order), maxGroupsScanned)] {
			if b.inUse == 0 && b.first.request.Priority != request.PriorityLow {
				e = b.first
				break
			}
		}
	}
	return e
}

// branches implements [heap.Interface].
type branches []*branch

func (h *branches) Len() int           { return len(*h) }
func (h *branches) Less(i, j int) bool { return (*h)[i].before((*h)[j]) }

func (h *branches) Swap(i, j int) {
	all := *h
	all[i], all[j] = all[j], all[i]
	all[i].index = i
	all[j].index = j
}

func (h *branches) Push(x any) {
	b := x.(*branch)
	b.index = len(*h)
	*h = append(*h, b)
}

func (h *branches) Pop() any {
	all := *h
	last := len(*h) - 1
	b := all[last]
	all[last] = nil
	*h = all[:last]
	return b
}
