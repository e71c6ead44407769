package create

import (
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestARepeatedCommandSharesItsTotalRate(t *testing.T) {
	transferOf := func(args ...string) *pb.Transfer {
		m, err := parse(t, getCmd, args...).requests.build(folders, &file{operands: &operands{}})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	first := transferOf("--total-rate", "08:00,1M 19:00,off", "-i", "list", "out/")
	if first.GetTotalRate() != "08:00,1M 19:00,off" || first.GetTotalRateKey() == "" {
		t.Fatalf("the transfer is %v", first)
	}
	if again := transferOf("-i", "list", "out/", "--retries", "3", "--total-rate", "1M"); again.GetTotalRateKey() != first.GetTotalRateKey() {
		t.Error("the same list has another key")
	}
	if other := transferOf("--total-rate", "1M", "-i", "other", "out/"); other.GetTotalRateKey() == first.GetTotalRateKey() {
		t.Error("another list has the same key")
	}
	if transferOf("out/").GetTotalRateKey() != "" || parse(t, getCmd).flagSet.Set("total-rate", "fast") == nil {
		t.Error("a command without a valid rate has a total rate")
	}
}
