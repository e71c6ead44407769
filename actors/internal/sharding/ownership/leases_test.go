package ownership

import (
	"testing"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
)

func TestLeaseReadBeforeTheTableEndsNoOwner(t *testing.T) {
	tableRead := time.Unix(1e9, 0)
	for after, want := range map[time.Duration]verdict{-time.Second: wait, time.Second: Ended} {
		leaseRead := tableRead.Add(after)
		seen := leases{}
		seen.observe("n", observedLease{Lease: &recordpb.Lease{Node: "n", Incarnation: "a"}}, leaseRead, leaseRead)
		if got := seen.judge(Owner{"n", "b"}, evidence{Known: tableRead}); got != want {
			t.Errorf("lease of another incarnation, read %v after the table: got verdict %d, want %d", after, got, want)
		}
	}
}
