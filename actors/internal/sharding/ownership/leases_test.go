package ownership

import (
	"testing"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
)

func TestLeaseReadBeforeTheTableEndsNoOwner(t *testing.T) {
	tableRead := time.Unix(1e9, 0)
	for after, want := range map[time.Duration]decision{-time.Second: wait, time.Second: Ended} {
		leaseRead := tableRead.Add(after)
		seen := leases{}
		seen.observe("n", observedLease{Lease: &recordpb.Lease{Node: "n", Incarnation: "a"}}, leaseRead, leaseRead)
		if got := seen.judge(Owner{"n", "b"}, evidence{Known: tableRead}); got != want {
			t.Errorf("lease of another incarnation, read %v after the table: got verdict %d, want %d", after, got, want)
		}
	}
}

func TestIdleLeaseIsWokenAndThenExpires(t *testing.T) {
	now := time.Unix(1e9, 0)
	owner := Owner{"n", "a"}
	lease := &recordpb.Lease{Node: owner.Node, Incarnation: owner.Incarnation, Idle: true}
	seen := leases{}
	watchForAMinute := func(lease *recordpb.Lease) decision {
		for range 60 {
			now = now.Add(time.Second)
			seen.observe(owner.Node, observedLease{Lease: lease}, now, now)
		}
		return seen.judge(owner, evidence{})
	}
	if got := watchForAMinute(lease); got != wake {
		t.Errorf("idle lease without a renewal for a minute: got verdict %d, want %d (wake)", got, wake)
	}
	if got := watchForAMinute(Woken(lease)); got != revoke {
		t.Errorf("woken lease without a renewal for a minute: got verdict %d, want %d (revoke)", got, revoke)
	}
}
