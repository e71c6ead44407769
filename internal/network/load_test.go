package network

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestReservationsTakeOnlySpareConnections(t *testing.T) {
	var l Load
	endUse := l.Use(t.Context(), "a")
	ctx, endFirst := l.Reserve(t.Context(), "a", 3)
	l.Use(ctx, "a") // it is counted already
	_, endSecond := l.Reserve(t.Context(), "a", 3)
	_, refused := l.Reserve(t.Context(), "a", 3)
	_, endOther := l.Reserve(t.Context(), "b", 3)
	if endFirst == nil || endSecond == nil || refused != nil || endOther == nil {
		t.Fatal("the wrong reservations were granted")
	}
	for _, end := range []func(){endUse, endUse, endFirst, endSecond, endOther} {
		end()
	}
	if len(l.hosts) > 0 {
		t.Errorf("%v are left", l.hosts)
	}
}

func TestRequestWaitsBrieflyForAReservedConnection(t *testing.T) {
	for held, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: handoverWait} {
		synctest.Test(t, func(t *testing.T) {
			var l Load
			_, release := l.Reserve(t.Context(), "a", 2)
			defer time.AfterFunc(held, release).Stop()
			began := time.Now()
			// Only the second request waits: the first is within the limit, and no reservation is left for the third.
			for _, want := range []time.Duration{0, want, want} {
				l.Use(t.Context(), "a")
				if got := time.Since(began); got != want {
					t.Errorf("a request began after %v, want %v", got, want)
				}
			}
		})
	}
}
