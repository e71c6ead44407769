package node

import (
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
)

func TestRenewalsOfALocalLeaseAreRarelySaved(t *testing.T) {
	for local, want := range map[bool]int{false: 60, true: 7} {
		synctest.Test(t, func(t *testing.T) {
			l := newLastSeen(t.TempDir())
			l.local = local
			saves := 0
			for minute := range 60 {
				lease := actors.LeasePosition{Epoch: 1}
				if minute >= 55 {
					lease.Epoch = 2
				}
				l.setLease(lease)
				for ; len(l.changed) > 0; <-l.changed {
					saves++
				}
				time.Sleep(time.Minute)
			}
			if saves != want {
				t.Errorf("local %t: %d saves in an hour, want %d", local, saves, want)
			}
		})
	}
}
