package hostgate

import (
	"context"
	"math"
	"sync/atomic"
	"time"
)

// jobGap is how far apart two jobs must have been created to count as separate commands.
const jobGap = 5 * time.Second

// Job tells the congestion windows which work a request belongs to. The zero value stands for old work of default
// priority. It is safe for concurrent use.
type Job struct{ origin atomic.Pointer[origin] }

type origin struct {
	priority int
	created  time.Time
}

// Set describes the job for its future requests. The default priority is 0, and a greater one is more important.
func (j *Job) Set(priority int, created time.Time) { j.origin.Store(&origin{priority, created}) }

type jobKey struct{}

// WithJob returns a context whose requests belong to a job.
func WithJob(ctx context.Context, j *Job) context.Context { return context.WithValue(ctx, jobKey{}, j) }

func originOf(ctx context.Context) origin {
	if j, ok := ctx.Value(jobKey{}).(*Job); ok {
		if o := j.origin.Load(); o != nil {
			return *o
		}
	}
	return origin{}
}

// mayOvertake reports whether a request may exceed the windows because other commands hold all places at its host.
// Competitors of a lower priority do not matter. The others must have run for a time that doubles with each outstanding
// loan of this kind, so that a stream of new jobs cannot defeat the windows.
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
