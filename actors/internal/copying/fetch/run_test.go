package fetch

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
)

// TestRunWaits begins work during a call of Wait. Wait must return once no work is running, and
// never earlier.
func TestRunWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRun(context.Background())
		r.Wait() // nothing has been begun
		r.Begin()
		waited := make(chan struct{})
		go func() {
			r.Wait()
			close(waited)
		}()
		synctest.Wait()
		r.Begin()
		r.Done()
		synctest.Wait()
		select {
		case <-waited:
			t.Fatal("it did not wait for what was begun meanwhile")
		default:
		}
		r.Done()
		<-waited
		r.Stop()
	})
}

// TestRunBearsWorkAndWaiting calls Begin and Wait from many goroutines concurrently.
func TestRunBearsWorkAndWaiting(t *testing.T) {
	r := NewRun(context.Background())
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 2000 {
				r.Begin()
				r.Done()
			}
		})
		all.Go(func() {
			for range 2000 {
				r.Wait()
			}
		})
	}
	all.Wait()
	r.Stop()
}
