package systemtest

import (
	"bytes"
	"fmt"
	"sync/atomic"
	"testing"

	"godwit/actors"
	"godwit/internal/speedtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/request"
)

// faultTestSpec returns a transfer of several parts with a digest, small enough to be repeated a
// few hundred times.
func faultTestSpec(w *world) request.Spec {
	spec := w.spec("tortured")
	spec.WantSHA256 = true
	spec.PartSize = faultTestPartSize(w.scheme)
	return spec
}

// faultTestPartSize returns the smallest part size that the store accepts.
func faultTestPartSize(scheme string) int64 {
	if scheme == "file" {
		return 64 << 10
	}
	return 5 << 20
}

// faultTest is a store and the size of a download to it.
type faultTest struct {
	scheme string
	size   int64
}

// faultTests returns two kinds of downloads: those with a few parts, the last of which is short,
// and those that are stored in one piece.
func faultTests() map[string]faultTest {
	return map[string]faultTest{
		"file":       {"file", 3*faultTestPartSize("file") + 5},
		"small file": {"file", 1000},
		"s3":         {"s3", faultTestPartSize("s3") + 5},
		"small s3":   {"s3", 1000},
	}
}

// TestEachStoreCallFails makes the k-th store call fail, for all k, in four ways. The transfer
// always ends correctly and leaves nothing behind.
func TestEachStoreCallFails(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	modes := map[string]storagetest.Fault{
		"refused":      storagetest.Refused(),
		"lost request": storagetest.LostRequest(),
		"lost reply":   storagetest.LostReply(),
		"conflict":     {Kind: "conflicting operation"},
	}
	for what, test := range faultTests() {
		for name, fault := range modes {
			t.Run(what+"/"+name, func(t *testing.T) {
				t.Parallel()
				for k := 1; runWithFault(t, test, k, fault); k++ {
				}
			})
		}
	}
}

// runWithFault runs one transfer whose k-th store call fails. It returns false if there are fewer
// than k calls.
func runWithFault(t *testing.T, test faultTest, k int, fault storagetest.Fault) bool {
	w := newWorld(t, test.scheme, test.size)
	var calls atomic.Int64
	faults := storagetest.NewFaults(t, nil)
	faults.Hook = func(c storagetest.Call) storagetest.Fault {
		if c.Op == storagetest.OpList || c.Name == "nodes/n1" || c.Name == "cluster" {
			return storagetest.Fault{}
		}
		if calls.Add(1) == int64(k) {
			t.Logf("call %d: %s %s", k, c.Op, c.Name)
			return fault
		}
		return storagetest.Fault{}
	}
	sys := w.node(faults)
	defer sys.Abandon()
	spec := faultTestSpec(w)
	if _, _, err := sys.Create(t.Context(), spec, true); err != nil {
		// The user got an error; a second attempt must work.
		if _, _, err = sys.Create(t.Context(), spec, true); err != nil {
			t.Fatalf("call %d: create twice: %v", k, err)
		}
	}
	checkOutcome(t, w, sys, k)
	return calls.Load() >= int64(k) && !t.Failed()
}

// checkOutcome waits for the end and checks the result.
func checkOutcome(t *testing.T, w *world, sys *actors.System, k int) {
	t.Helper()
	view := w.await(sys, "tortured")
	if view.State.Phase != transfer.PhaseCompleted {
		t.Fatalf("call %d: ended %s: %v", k, view.State.Phase, view.State.Err)
	}
	if err := w.origin.Content().Verify(bytes.NewReader(w.result("tortured"))); err != nil {
		t.Fatalf("call %d: %v", k, err)
	}
	if view.State.SHA256 != w.origin.SHA256() {
		t.Fatalf("call %d: sha256 %s, want %s", k, view.State.SHA256, w.origin.SHA256())
	}
	if litter := w.unfinishedObjects(); len(litter) > 0 {
		t.Fatalf("call %d: left behind: %v", k, litter)
	}
}

// TestKillAtEachStoreCall kills the node at the k-th store call, for all k, and starts it again.
func TestKillAtEachStoreCall(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for what, test := range faultTests() {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			for k := 1; runWithKill(t, test, k); k++ {
			}
		})
	}
}

func runWithKill(t *testing.T, test faultTest, k int) bool {
	w := newWorld(t, test.scheme, test.size)
	never := make(chan struct{})
	reached := make(chan string, 1)
	armed := 0
	faults := storagetest.NewFaults(t, nil)
	faults.Hook = func(c storagetest.Call) storagetest.Fault {
		if c.Op == storagetest.OpList || c.Name == "nodes/n1" || c.Name == "cluster" {
			return storagetest.Fault{}
		}
		armed++
		if armed < k {
			return storagetest.Fault{}
		}
		if armed == k {
			reached <- fmt.Sprint(c.Op, " ", c.Name)
		}
		// The process is dead from here on.
		return storagetest.Fault{Until: never, Kind: "store unavailable"}
	}
	sys := w.node(faults)
	created := make(chan error, 1)
	ended := make(chan struct{})
	go func() {
		_, _, err := sys.Create(t.Context(), faultTestSpec(w), true)
		created <- err
		watch := sys.Watch([]string{"tortured"})
		defer watch.Close()
		for {
			if _, err := watch.Next(t.Context()); err != nil {
				close(ended)
				return
			}
		}
	}()
	more := true
	select {
	case at := <-reached:
		t.Logf("kill at call %d: %s", k, at)
	case <-ended:
		more = false
	}
	sys.Abandon()
	again := w.node(nil)
	defer again.Abandon()
	if _, _, err := again.Create(t.Context(), faultTestSpec(w), true); err != nil {
		t.Fatalf("kill at call %d: the same command again: %v", k, err)
	}
	checkOutcome(t, w, again, k)
	return more && !t.Failed()
}
