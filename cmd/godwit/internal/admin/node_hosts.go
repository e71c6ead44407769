package admin

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

func newNodeHosts(a *cli.App) *cobra.Command {
	return new(session.Target).ClusterCommand(a, &cobra.Command{
		Use:   "hosts",
		Short: "List the servers and buckets in use and their limits",
		Long: `List the servers and buckets that the cluster is using. Connections and requests per second are
shown as IN USE/ALLOWED across all nodes. REFUSALS is the number of rejections in the last minute,
and WAITING is the number of waiting transfers and requests per namespace.

LIMITED BY shows the setting that causes the wait. Change it in the hosts section of the
'godwit serve' configuration. Jobs and remotes that set their own limits are listed separately.`,
		Example: "  godwit node hosts --server http://127.0.0.1:7480",
		Args:    cli.Arguments(0, 0),
	}, func(ctx context.Context, s *session.Session, _ []string) error {
		hosts, err := s.Hosts(ctx)
		if err != nil {
			return err
		}
		return a.Print(&pb.ListHostsResponse{Hosts: hosts}, func(w io.Writer) { hostTable(w, hosts) })
	})
}

func hostTable(w io.Writer, hosts []*pb.Host) {
	table := &cli.TextTable{}
	table.AddTitles("HOST", "CONNECTIONS", "REQUESTS/S", "REFUSALS", "WAITING", "LIMITED BY")
	for _, h := range hosts {
		name := h.GetName()
		if h.GetScope() != "" {
			name += " (" + h.GetScope() + ")"
		}
		table.Add(
			cli.Printable(name),
			usedOfAllowed(float64(h.GetConnections()), float64(h.GetAllowed().GetConnections())),
			usedOfAllowed(h.GetRequestRate(), h.GetAllowed().GetRequestRate()),
			fmt.Sprint(h.GetRefusals()),
			cli.OrDash(waitingByNamespace(h.GetWaiting())),
			cli.OrDash(cli.Printable(h.GetLimitedBy())),
		)
	}
	table.Print(w)
}

// usedOfAllowed formats usage as "3/4", or as "3/-" if there is no limit.
func usedOfAllowed(used, allowed float64) string {
	if allowed == 0 {
		return shortNumber(used) + "/-"
	}
	return shortNumber(used) + "/" + shortNumber(allowed)
}

// shortNumber formats x with at most one decimal place, or three if x is less than 1.
func shortNumber(x float64) string {
	scale := 10.0
	if x < 1 {
		scale = 1000
	}
	return strconv.FormatFloat(math.Round(x*scale)/scale, 'f', -1, 64)
}

// waitingByNamespace formats queue lengths by namespace, such as "default: 3, ml: 12".
func waitingByNamespace(queues []*pb.HostQueue) string {
	counts := map[string]int32{}
	for _, q := range queues {
		counts[q.GetNamespace()] += q.GetTransfers() + q.GetRequests()
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s: %d", cli.Printable(name), counts[name]))
	}
	return cli.JoinParts(parts...)
}
