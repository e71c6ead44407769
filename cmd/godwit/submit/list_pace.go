package submit

import (
	"context"
	"sync/atomic"
	"time"
)

// A paced list gets its next chunk when at most paceBacklog transfers are unfinished, so that the node
// does not hold the whole list as queued transfers. It gets one after paceDelay in any case, because the
// unfinished transfers may wait for something, such as their host, that later ones do not need.
const (
	paceBacklog = 768
	paceDelay   = 500 * time.Millisecond
)

// backlog counts the transfers that a command follows. It is safe for concurrent use.
type backlog struct {
	count   atomic.Int64
	hasRoom chan struct{}
}

func newBacklog() *backlog { return &backlog{hasRoom: make(chan struct{}, 1)} }

// add changes the count by n, which may be negative.
func (b *backlog) add(n int) {
	if b.count.Add(int64(n)) > paceBacklog {
		return
	}
	select {
	case b.hasRoom <- struct{}{}:
	default:
	}
}

// awaitRoom waits until the next chunk is due, or ctx has ended.
func (b *backlog) awaitRoom(ctx context.Context) {
	delay, cancel := context.WithTimeout(ctx, paceDelay)
	defer cancel()
	for b.count.Load() > paceBacklog && delay.Err() == nil {
		select {
		case <-b.hasRoom:
		case <-delay.Done():
		}
	}
}
