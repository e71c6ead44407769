package ownership

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// TestGuardKnowsIncarnations: the guard refuses work of an old incarnation although the node holds
// its lease again.
func TestGuardKnowsIncarnations(t *testing.T) {
	g := &Guard{Limit: time.Minute}
	refused := func(ctx context.Context) bool { return g.Check(ctx, "deliver", "task") != nil }
	g.allow(instantNow(), "1")
	earlier := WithIncarnation(t.Context(), "1")
	later := WithIncarnation(t.Context(), "2")
	if refused(earlier) || !refused(later) || refused(t.Context()) {
		t.Error("not only its own incarnation acts")
	}
	g.fence()
	if !refused(earlier) || !refused(later) || !refused(t.Context()) {
		t.Error("a fenced node acts")
	}
	g.allow(instantNow(), "2")
	if !refused(earlier) || refused(later) || refused(t.Context()) {
		t.Error("the work of an earlier incarnation continues")
	}
}

// checkLater returns a channel with the result of a check, once that has returned or waits.
func checkLater(ctx context.Context, g *Guard) <-chan error {
	result := make(chan error, 1)
	go func() { result <- g.Check(ctx, "deliver", "task") }()
	synctest.Wait()
	return result
}

func TestLateLeaseSuspends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Guard{Limit: time.Minute}
		work := WithIncarnation(t.Context(), "1")
		wakes := 0
		g.start("1", func() { wakes++ })
		first := instantNow()
		g.allow(first, "1")
		time.Sleep(g.Limit)
		result := checkLater(work, g)
		external := checkLater(t.Context(), g)
		if wakes != 1 {
			t.Errorf("%d renewals were requested, want 1", wakes)
		}
		time.Sleep(time.Hour)
		g.allow(first, "1") // a renewal whose response took an hour
		synctest.Wait()
		if len(result) > 0 || <-external == nil || g.rest(0) {
			t.Fatal("an action ended or the guard became idle while the lease was late")
		}
		g.allow(instantNow(), "1")
		if err := <-result; err != nil || !g.LastLate().Equal(time.Now()) {
			t.Errorf("after a renewal: %v, last late at %v", err, g.LastLate())
		}
		time.Sleep(g.Limit)
		result = checkLater(work, g)
		g.fence()
		if <-result == nil {
			t.Error("an action continues after the lease was revoked")
		}
	})
}

func TestIdleLeaseIsRenewedBeforeAnAction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Guard{Limit: time.Minute}
		wakes := 0
		g.start("1", func() { wakes++ })
		g.allow(instantNow(), "1")
		done := g.Busy()
		time.Sleep(time.Second)
		if g.rest(time.Second) {
			t.Fatal("the guard is idle during an action")
		}
		done()
		time.Sleep(time.Second)
		if !g.rest(time.Second) {
			t.Fatal("the guard is not idle")
		}
		result := checkLater(t.Context(), g)
		if len(result) > 0 || wakes != 1 || g.rest(0) {
			t.Fatalf("an action did not wait for a renewal; %d were requested", wakes)
		}
		g.allow(instantNow(), "1")
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
}

func TestLeaseRestsAfterBriefWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Guard{Limit: time.Minute}
		g.start("1", func() {})
		g.allow(instantNow(), "1")
		g.rest(0)
		restsAfterAction := func() bool {
			if len(checkLater(t.Context(), g)) > 0 {
				t.Fatal("an action did not wait for a renewal")
			}
			g.allow(instantNow(), "1")
			time.Sleep(briefPause)
			return g.rest(time.Hour)
		}
		time.Sleep(longRest)
		if !restsAfterAction() {
			t.Fatal("the guard is not idle after brief work")
		}
		g.Wake() // as when another node has changed the lease
		if restsAfterAction() {
			t.Error("the guard is idle right after it was woken")
		}
	})
}
