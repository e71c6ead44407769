package owner

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// TestPool checks that no function waits for another, that few goroutines stay idle, and that none
// remains after Close, which the synctest bubble would report.
func TestPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Pool{}
		var started atomic.Int32
		for round := range int32(2) {
			release := make(chan struct{})
			for range 2 * maxIdle {
				p.Schedule(func() {
					started.Add(1)
					<-release
				})
			}
			synctest.Wait()
			n := started.Swap(0)
			idle := len(p.idle)
			if n != 2*maxIdle || idle != 0 {
				t.Fatalf("round %d: %d started, %d goroutines idle", round, n, idle)
			}
			close(release)
			synctest.Wait()
			if idle := len(p.idle); idle != maxIdle {
				t.Fatalf("round %d: %d goroutines idle", round, idle)
			}
		}
		p.Close()
		p.Schedule(func() { started.Add(1) })
		synctest.Wait()
		if started.Load() != 1 {
			t.Error("a function was dropped after Close")
		}
	})
}

// TestLastStepKeepsItsGoroutine: what the last step of a workItem schedules needs no further goroutine.
func TestLastStepKeepsItsGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		defer p.Close()
		var ran atomic.Bool
		p.start(finishFunc(func() { p.Schedule(func() { ran.Store(true) }) }))
		synctest.Wait()
		if !ran.Load() || len(p.idle) != 1 {
			t.Errorf("ran: %v, with %d goroutines", ran.Load(), len(p.idle))
		}
	})
}

// finishFunc is a workItem that has only a last step.
type finishFunc func()

func (finishFunc) work() {}

func (f finishFunc) finish() { f() }
