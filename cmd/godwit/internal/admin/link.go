package admin

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewLink returns the "link" command, which manages network links.
func NewLink(a *cli.App) *cobra.Command {
	return a.Group("link", "List network links and override their schedules",
		`  godwit link ls --server http://127.0.0.1:7480
  godwit link open lte --for 2h
  godwit link close lte`,
		newLinkLs(a), newLinkOpen(a), newLinkClose(a))
}

func newLinkLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List network links with their rate limits and budgets", "  godwit link ls --server http://127.0.0.1:7480")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		found, err := s.Links(ctx)
		if err != nil {
			return err
		}
		return a.Print(&pb.ListLinksResponse{Links: found}, func(w io.Writer) { linkTable(w, found) })
	})
}

func newLinkOpen(a *cli.App) *cobra.Command {
	span := "1h"
	cmd := newLinkCommand(a, &cobra.Command{
		Use:   "open NAME",
		Short: "Temporarily allow all transfers to use a network link",
		Long: `Temporarily allow all transfers to use a network link, overriding its schedule and their cost
policies. The link's rate limit and budget still apply. godwit records who opened the link.`,
		Example: "  godwit link open lte --for 2h --server http://127.0.0.1:7480",
	}, &span)
	cmd.Flags().StringVar(&span, "for", span, "keep the link open for this `duration`, such as 90m or 2d (maximum 31d)")
	return cmd
}

func newLinkClose(a *cli.App) *cobra.Command {
	return newLinkCommand(a, &cobra.Command{
		Use:     "close NAME",
		Short:   "Cancel an override set with 'link open'",
		Example: "  godwit link close lte --server http://127.0.0.1:7480",
	}, new(string))
}

// newLinkCommand configures cmd to open a network link for the duration in *span, the value of --for. If *span is
// empty, the command closes the link instead.
func newLinkCommand(a *cli.App, cmd *cobra.Command, span *string) *cobra.Command {
	var t session.Target
	cmd.Args = cli.Arguments(1, 1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		duration, err := cli.OptionalDuration("--for", *span)
		if err != nil {
			return err
		}
		return t.WithCluster(cmd.Context(), a, func(s *session.Session) error {
			opened, err := s.OpenLink(cmd.Context(), args[0], duration.AsDuration(), login.CurrentUser(a))
			if err != nil {
				return err
			}
			return a.Print(opened, func(w io.Writer) { linkTable(w, []*pb.Link{opened}) })
		})
	}
	t.AddServers(cmd)
	a.AddOutput(cmd)
	return cmd
}

func linkTable(w io.Writer, links []*pb.Link) {
	tb := &cli.TextTable{}
	tb.AddTitles("NAME", "CLASS", "DOWN", "UP", "USED", "BUDGET", "RENEWED", "PRICE", "OPEN UNTIL", "BY")
	for _, l := range links {
		used := "-"
		budget := "-"
		renewed := "-"
		if b := l.GetBudget(); b != nil {
			used = cli.HumanBytes(b.GetUsedBytes())
			budget = cli.HumanBytes(b.GetBytes())
			renewed = cli.Stamp(b.GetEndTime())
		}
		until := "-"
		by := "-"
		if o := l.GetOpenings(); len(o) > 0 && o[0].GetEndTime().AsTime().After(time.Now()) {
			until = cli.Stamp(o[0].GetEndTime())
			by = cli.Printable(o[0].GetBy())
		}
		tb.Add(l.GetName(), l.GetClass(), linkRate(l.DownRate), linkRate(l.UpRate), used, budget, renewed, linkPrice(l), until, by)
	}
	tb.Print(w)
}

// linkPrice formats the cost of the traffic counted against a network link's budget. If the link has no budget, it
// formats the price per GB.
func linkPrice(l *pb.Link) string {
	switch {
	case l.GetPrice() == 0:
		return "-"
	case l.GetBudget() == nil:
		return fmt.Sprintf("%.4g/GB", l.GetPrice())
	}
	return fmt.Sprintf("%.2f", l.GetPrice()*float64(l.GetBudget().GetUsedBytes())/1e9)
}

func linkRate(rate *int64) string {
	switch {
	case rate == nil:
		return "no limit"
	case *rate == 0:
		return "closed"
	}
	return cli.HumanBytes(*rate) + "/s"
}
