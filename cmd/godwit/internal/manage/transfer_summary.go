package manage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

const incompleteSummary = "Totals are incomplete: some transfers are on an unreachable node or are moving between nodes."

func newTransferSummary(a *cli.App) *cobra.Command {
	return new(session.Target).Command(a, &cobra.Command{
		Use:   "summary",
		Short: "Show cluster-wide totals and transfers that need attention",
		Args:  cli.Arguments(0, 0),
	}, func(ctx context.Context, s *session.Session, _ []string) error {
		found, err := s.Summary(ctx)
		if err != nil {
			return err
		}
		return a.Print(found, func(w io.Writer) { writeSummary(w, found) })
	})
}

func writeSummary(w io.Writer, s *pb.Summary) {
	for n := int32(1); n < int32(len(pb.Transfer_Status_name)); n++ {
		name := pb.Transfer_Status_name[n]
		fmt.Fprintf(w, "%-10s %d\n", strings.ToLower(name), s.GetTransfers()[name])
	}
	rates := s.GetRates()
	fmt.Fprintf(w, "\ndownloads  %s/s\n", cli.HumanBytes(rates["download"]))
	fmt.Fprintf(w, "uploads    %s/s\n", cli.HumanBytes(rates["upload"]))
	fmt.Fprintf(w, "copies     %s/s\n", cli.HumanBytes(rates["copy"]))
	if s.GetNeedsAttention() > 0 {
		fmt.Fprintf(w, "\n%d need attention, see 'godwit transfer ls --needs-attention':\n", s.GetNeedsAttention())
	}
	codes := s.GetAttentionCodes()
	often := func(a, b string) int { return cmp.Or(cmp.Compare(codes[b], codes[a]), cmp.Compare(a, b)) }
	for _, code := range slices.SortedFunc(maps.Keys(codes), often) {
		fmt.Fprintf(w, "  %-20s %d\n", cli.Printable(code), codes[code])
	}
	if s.GetIncomplete() {
		fmt.Fprintln(w, "\n"+incompleteSummary)
	}
}
