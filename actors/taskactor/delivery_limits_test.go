package taskactor

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
)

func TestReceiversTakeTurns(t *testing.T) {
	// Each letter is a task of that receiver. Tasks finish in the order in which they started.
	for _, test := range []struct {
		limit        int
		queued, want string
	}{
		{1, "aaabbc", "aabcab"},
		{3, "aaaaab", "aabaaa"},
		{4, "aaaaaabbb", "aaabababa"},
	} {
		var l limiter
		waiting := map[int]<-chan *permit{}
		for i, receiver := range strings.Split(test.queued, "") {
			waiting[i] = l.acquire(t.Context(), target{resource{host: "host", limit: test.limit}, receiver})
		}
		var started []*permit
		var got strings.Builder
		for next := range len(test.queued) {
			for i := range len(test.queued) {
				if len(waiting[i]) > 0 {
					started = append(started, <-waiting[i])
				}
			}
			if running := len(started) - next; running < 1 || running > test.limit {
				t.Fatalf("%s: %d tasks run with a limit of %d", test.queued, running, test.limit)
			}
			got.WriteString(started[next].target.receiver)
			started[next].release()
		}
		if got.String() != test.want || len(l.semaphores) > 0 {
			t.Errorf("%s: started %s and kept %d semaphores, want %s and none", test.queued, &got, len(l.semaphores), test.want)
		}
	}
}

func TestCanceledTasksLeaveNoSemaphore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l limiter
		scope, cancel := context.WithCancel(t.Context())
		for range 10 {
			l.acquire(scope, target{resource{host: "host", limit: 2}, "a"})
		}
		cancel()
		synctest.Wait()
		if len(l.semaphores) > 0 {
			t.Errorf("semaphores remain: %v", l.semaphores)
		}
	})
}
