package hostgate

import (
	"context"
	"math"
	"sync/atomic"
	"time"
)

// jobGap is the minimum difference in creation time for two jobs to be treated as coming from separate commands.
const jobGap = 5 * time.Second

// Job identifies the job that a request belongs to, so that congestion control can treat jobs fairly. The zero value
// represents a job with default priority that was created long ago. It is safe for concurrent use.
type Job struct {
	origin  atomic.Pointer[origin]
	repeats atomic.Int64
}

type origin struct {
	priority int
	created  time.Time
}

// Set sets the job's priority and creation time for future requests. The default priority is 0; higher is more
// important.
func (j *Job) Set(priority int, created time.Time) { j.origin.Store(&origin{priority, created}) }

// Repeats returns how many of the job's requests were sent again because they were late or slow.
func (j *Job) Repeats() int64 { return j.repeats.Load() }

// CountRepeat adds a request to the [Job.Repeats] of ctx's job, if it has one.
func CountRepeat(ctx context.Context) {
	if j := scopeOf(ctx).job; j != nil {
		j.repeats.Add(1)
	}
}

// WithJob returns a context whose requests belong to a job.
func WithJob(ctx context.Context, j *Job) context.Context {
	return withScope(ctx, func(s *scope) { s.job = j })
}

func originOf(j *Job) origin {
	if j != nil {
		if o := j.origin.Load(); o != nil {
			return *o
		}
	}
	return origin{}
}

// mayOvertake reports whether a request may exceed the congestion windows so that its job is not starved by jobs from
// other commands. Running requests with lower priority never hold it back. Other running requests hold it back until
// they have run for a minimum time. That time doubles with each request already admitted this way, so that a stream of
// new jobs cannot defeat congestion control.
func (w *nodeWindow) mayOvertake(p *Pass, now time.Time) bool {
	youngest := time.Duration(math.MaxInt64)
	for _, other := range p.gate.window.holders {
		if !p.competesWith(other) || other.origin.priority < p.origin.priority {
			continue
		}
		if other.origin.priority == p.origin.priority && p.origin.created.Sub(other.origin.created).Abs() < jobGap {
			return false
		}
		if !other.skipped || other.loan.overtakes {
			youngest = min(youngest, now.Sub(other.began))
		}
	}
	return p.class != Extra && youngest>>w.overtakers >= windowLoanAfter
}
