package cluster

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// far is the remote end that a watcher dials. Each attempt gets the currently configured result.
type far struct {
	mu    sync.Mutex
	err   error
	conns []net.Conn
	dials int
	// same is the result of the gossip identity check.
	same bool
	// silent makes connections end as if the remote host were lost, and makes dials hang.
	silent bool
}

// answer sets the result of future attempts; nil means a connection.
func (f *far) answer(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err = err
}

// identify sets the result of future gossip identity checks.
func (f *far) identify(same bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.same = same
}

func (f *far) isSame(instance) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.same
}

// dialled returns how often it was dialled.
func (f *far) dialled() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.dials
}

func (f *far) dial(ctx context.Context, _ string) (net.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dials++
	if f.err != nil {
		return nil, f.err
	}
	if f.silent && f.dials > 1 {
		f.mu.Unlock()
		<-ctx.Done()
		f.mu.Lock()
		return nil, ctx.Err()
	}
	near, there := net.Pipe()
	f.conns = append(f.conns, there)
	if f.silent {
		near = silentConn{near}
	}
	return near, nil
}

// silentConn is a connection that, once closed, behaves as if the remote end had stopped responding
// to keepalive probes.
type silentConn struct{ net.Conn }

func (c silentConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		err = &net.OpError{Op: "read", Net: "tcp", Err: os.NewSyscallError("read", syscall.ETIMEDOUT)}
	}
	return n, err
}

// breakAll closes all connections from the server.
func (f *far) breakAll() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.conns {
		c.Close()
	}
	f.conns = nil
}

var (
	errRefused = &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	errTimeout = &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
)

// watchingOne runs a test with a watcher of one instance, in virtual time.
func watchingOne(t *testing.T, f *far, test func(t *testing.T, f *far, sees func(connState))) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		w := newWatcher(f.dial, f.isSame, func() {})
		l := someInstance("n1", 1)
		w.watch(ctx, []instance{l})
		test(t, f, func(want connState) {
			t.Helper()
			synctest.Wait()
			if got := w.states()[l.key()]; got != want {
				t.Errorf("it sees %d, want %d", got, want)
			}
		})
		stop()
		w.wait()
	})
}

func TestWitnessProvesAnEnd(t *testing.T) {
	watchingOne(t, new(far), func(t *testing.T, f *far, sees func(connState)) {
		sees(connected)
		time.Sleep(time.Hour)
		f.answer(errRefused)
		f.breakAll()
		sees(connected) // one refusal proves nothing
		time.Sleep(secondLook)
		sees(refused)
		f.answer(errTimeout)
		time.Sleep(time.Hour)
		sees(refused) // what has ended stays so
	})
}

func TestWitnessDialsAgainWhenTheFarEndHangsUp(t *testing.T) {
	watchingOne(t, new(far), func(t *testing.T, f *far, sees func(connState)) {
		for range 5 {
			sees(connected)
			time.Sleep(2 * time.Minute)
			f.breakAll()
		}
		sees(connected)
		if n := f.dialled(); n != 6 {
			t.Errorf("it dialled %d times", n)
		}
	})
}

func TestWitnessIsNotHasty(t *testing.T) {
	watchingOne(t, new(far), func(t *testing.T, f *far, sees func(connState)) {
		sees(connected)
		time.Sleep(time.Hour)
		f.answer(errRefused)
		f.breakAll()
		synctest.Wait()
		f.answer(nil) // the listener was just being replaced
		time.Sleep(secondLook)
		sees(connected)
	})
}

func TestWitnessSuspects(t *testing.T) {
	for _, err := range []error{errTimeout, syscall.EHOSTUNREACH, syscall.EMFILE, errors.New("whatever")} {
		watchingOne(t, new(far), func(t *testing.T, f *far, sees func(connState)) {
			sees(connected)
			time.Sleep(time.Hour)
			f.answer(err)
			f.breakAll()
			sees(unreachable)
			time.Sleep(time.Minute)
			sees(unreachable)
			if n := f.dialled(); n < 30 || n > 40 {
				t.Errorf("it dialled %d times in a minute", n)
			}
			f.answer(nil)
			time.Sleep(maxPause + steadyAfter)
			sees(connected)
			f.answer(errRefused)
			f.breakAll()
			time.Sleep(time.Second)
			sees(refused)
		})
	}
}

func TestWitnessSuspectsASilentHostBeforeItDials(t *testing.T) {
	watchingOne(t, &far{silent: true}, func(t *testing.T, f *far, sees func(connState)) {
		sees(connected)
		time.Sleep(time.Hour)
		f.breakAll()
		sees(unreachable)
	})
}

// TestWitnessSuspectsAnAddressThatNeverAnswered checks that refusals from a port that was never open
// do not prove that the process has ended. The address may be wrong, or a firewall may reject the
// connections.
func TestWitnessSuspectsAnAddressThatNeverAnswered(t *testing.T) {
	watchingOne(t, &far{err: errRefused, same: true}, func(t *testing.T, f *far, sees func(connState)) {
		time.Sleep(time.Hour)
		sees(unreachable)
		f.identify(false)
		time.Sleep(maxPause)
		sees(unreachable)
	})
}

// TestWitnessAsksWhoIsThere covers a port that is open again after a refusal. The watcher must
// check the identity of the listener, which may be a different instance.
func TestWitnessAsksWhoIsThere(t *testing.T) {
	watchingOne(t, new(far), func(t *testing.T, f *far, sees func(connState)) {
		sees(connected)
		f.answer(errRefused)
		f.breakAll()
		time.Sleep(time.Minute)
		sees(refused)
		f.answer(nil)
		time.Sleep(time.Minute)
		sees(refused)
		f.identify(true)
		time.Sleep(maxPause)
		sees(connected)
	})
}

func TestWitnessDoesNotSpin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		dials := 0
		w := newWatcher(func(context.Context, string) (net.Conn, error) {
			dials++
			near, there := net.Pipe()
			there.Close()
			return near, nil
		}, func(instance) bool { return true }, func() {})
		w.watch(ctx, []instance{someInstance("n1", 1)})
		w.wait()
		if dials < 30 || dials > 40 {
			t.Errorf("it dialled %d times in a minute a port that hangs up", dials)
		}
	})
}

func TestWitnessWatchesWhoCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		f := &far{err: errRefused}
		w := newWatcher(f.dial, f.isSame, func() {})
		old := someInstance("n1", 1)
		renewed := someInstance("n1", 1)
		mute := someInstance("n2", 1)
		renewed.meta.Incarnation = "n1.2"
		mute.meta.RemoteAddr = ""
		w.watch(ctx, []instance{old, mute})
		time.Sleep(time.Second)
		if seen := w.states(); len(seen) != 1 || seen[old.key()] != unreachable {
			t.Errorf("it sees %v", seen)
		}
		f.answer(nil)
		w.watch(ctx, []instance{renewed})
		time.Sleep(time.Second)
		if seen := w.states(); len(seen) != 1 || seen[renewed.key()] != connected {
			t.Errorf("it sees %v", seen)
		}
		w.watch(ctx, nil)
		w.wait()
		if seen := w.states(); len(seen) != 0 {
			t.Errorf("it sees %v", seen)
		}
		stop()
	})
}

// TestWitnessDialsAgainWhenGossipGivesUp covers a host that vanishes silently and returns without
// the process.
func TestWitnessDialsAgainWhenGossipGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		f := new(far)
		w := newWatcher(f.dial, f.isSame, func() {})
		w.watch(ctx, []instance{someInstance("n1", 1)})
		time.Sleep(time.Hour)
		f.answer(errRefused)
		for range 3 {
			w.watch(ctx, []instance{someInstance("n1", 1, died)})
			time.Sleep(secondLook)
		}
		if got := w.states()[someInstance("n1", 1).key()]; got != refused {
			t.Errorf("it sees %d", got)
		}
		stop()
		w.wait()
	})
}
