package create

import (
	"testing"

	"github.com/spf13/cobra"

	pb "godwit/protos/godwit/v1"
)

func TestARepeatedCommandSharesItsTotalRate(t *testing.T) {
	transferOf := func(args ...string) *pb.Transfer {
		var f specFlags
		cmd := &cobra.Command{}
		f.add(cmd, "")
		cmd.Flags().StringP("input-file", "i", "", "")
		if err := cmd.ParseFlags(args); err != nil {
			return nil
		}
		return f.common()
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
	if transferOf("out/").GetTotalRateKey() != "" || transferOf("--total-rate", "fast") != nil {
		t.Error("a command without a valid rate has a total rate")
	}
}
