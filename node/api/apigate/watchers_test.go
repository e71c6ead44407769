package apigate

import (
	"testing"

	"godwit/internal/caller"
	"godwit/transfer/errcode"
)

func TestWatchersLeaveRoomForOtherNamespaces(t *testing.T) {
	var w Watchers
	var open []func()
	fillUp := func(ns string) (added int) {
		for ; ; added++ {
			done, e := w.Add(caller.WithNamespace(t.Context(), ns))
			if e != nil {
				if e.Code != errcode.Overloaded || !e.Code.Retryable() {
					t.Fatalf("got %v, want a retryable %s", e, errcode.Overloaded)
				}
				return added
			}
			open = append(open, done)
		}
	}
	for range 2 {
		a := fillUp("a")
		b := fillUp("b")
		c := fillUp("c")
		if a != maxNamespaceWatchers || b != a || a+b+c != maxWatchers {
			t.Fatalf("namespaces got %d, %d and %d watches", a, b, c)
		}
		for _, done := range open {
			done()
		}
		open = nil
	}
}
