package admission

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

const mib = 1 << 20

func newLink(t testing.TB, name, timetable string, hosts ...string) *link.Link {
	t.Helper()
	table, err := link.ParseTimetable(timetable)
	if err != nil {
		t.Fatal(err)
	}
	return &link.Link{
		Name: name, Timetable: table, Hosts: hosts, Class: link.Free, Location: time.UTC,
		Rates: link.Rates{Down: link.Unlimited, Up: link.Unlimited},
	}
}

// move transfers and counts as many bytes as allowed until ctx is done.
func move(ctx context.Context, l *Links, host string, d request.Direction) *atomic.Int64 {
	moved := &atomic.Int64{}
	path := l.Path(host, &request.Spec{Direction: d})
	go func() {
		for ctx.Err() == nil {
			n := path.ChunkSize(mib)
			moved.Add(int64(n))
			if path.Wait(ctx, n) != nil {
				return
			}
			if l.current.Load() == nil {
				time.Sleep(time.Millisecond) // simulate an unlimited network
			}
		}
	}()
	return moved
}

// near fails if got differs from want by more than 5 %.
func near(t *testing.T, what string, got, want int64) {
	t.Helper()
	if got < want*95/100 || got > want*105/100 {
		t.Errorf("%s: %d bytes were moved, want about %d", what, got, want)
	}
}

func TestLinksAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer time.Sleep(time.Second) // wait for all goroutines to exit
		defer stop()
		l := NewLinks()
		l.Set(LinksConfig{Node: newLink(t, "", "off:20M"), Links: []*link.Link{newLink(t, "lte", "1M:5M", "a.example")}})
		first := move(ctx, l, "a.example:8080", request.Download)
		second := move(ctx, l, "a.example", request.Download)
		up := move(ctx, l, "a.example", request.Upload)
		time.Sleep(10 * time.Second)
		near(t, "down the link", first.Load()+second.Load(), 50*mib)
		near(t, "up the link", up.Load(), 10*mib)
		others := first.Load() + second.Load()
		third := move(ctx, l, "b.example", request.Download)
		fourth := move(ctx, l, "[::1]:80", request.Download)
		time.Sleep(10 * time.Second)
		near(t, "to the node", first.Load()+second.Load()-others+third.Load()+fourth.Load(), 200*mib)
	})
}

// TestLimitChangesApplyImmediately opens, closes and replaces a link during transfers.
func TestLimitChangesApplyImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock starts on a Saturday at midnight
		ctx, stop := context.WithCancel(t.Context())
		defer time.Sleep(time.Second) // wait for all goroutines to exit
		defer stop()
		l := NewLinks()
		l.Set(LinksConfig{Links: []*link.Link{newLink(t, "lte", "00:00,0 00:01,1M 00:02,0")}})
		moved := move(ctx, l, "a.example", request.Download)
		time.Sleep(time.Minute - time.Millisecond)
		if n := moved.Swap(0); n > 64<<10 {
			t.Errorf("%d bytes through a closed link", n)
		}
		time.Sleep(recheckInterval + time.Second)
		if n := moved.Load(); n < mib/2 {
			t.Errorf("%d bytes a second after it was opened", n)
		}
		time.Sleep(time.Minute - recheckInterval)
		near(t, "in a minute", moved.Swap(0), 60*mib)
		l.Set(LinksConfig{Links: []*link.Link{newLink(t, "lte", "4M")}})
		time.Sleep(10 * time.Second)
		near(t, "at the new rate", moved.Swap(0), 40*mib)
		l.Set(LinksConfig{})
		time.Sleep(time.Second)
		if n := moved.Load(); n < 500*mib {
			t.Errorf("%d bytes without a limit", n)
		}
	})
}

func TestWaitRespectsContextDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLinks()
		path := l.Path("a.example", &request.Spec{Direction: request.Upload})
		n := path.ChunkSize(mib)
		err := path.Wait(t.Context(), mib)
		if n != mib || err != nil {
			t.Errorf("without a link: %d, %v", n, err)
		}
		l.Set(LinksConfig{Node: newLink(t, "", "00:00,0")})
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		if err := path.Wait(ctx, 1); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("it ended with %v", err)
		}
	})
}
