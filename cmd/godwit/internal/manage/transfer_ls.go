package manage

import (
	"context"
	"fmt"
	"io"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func newTransferLs(a *cli.App) *cobra.Command {
	var t session.Target
	var f transferLsFlags
	cmd := &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List transfers with their status, progress and node",
		Long: `List transfers, oldest first. On a terminal, only unfinished transfers and the last 100 finished
ones are shown, unless you pass --limit, --sort or --reverse. When the output is piped, IDs,
sources and destinations are not truncated.`,
		Example: `  godwit transfer ls --status running,queued
  godwit transfer ls --node n2
  godwit transfer ls --newest-first --limit 20
  godwit transfer ls --search images.example.com/2026
  godwit transfer ls --label project=apollo -o json
  godwit transfer ls --all-namespaces --needs-attention`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter, err := f.filter()
			if err != nil {
				return err
			}
			if f.filters.direction != "" && f.kind == "" && !a.Structured() {
				a.Warn("--direction treats transfers to a bucket as downloads; to filter by the DIRECTION column, use --kind " + f.filters.direction)
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				warnOfUnknownNode(cmd.Context(), a, s, f.node)
				if a.Format == cli.Table && cli.IsTerminal(a.Stdout) && !a.Given("limit") && filter.GetOrderBy() == "" {
					return f.printRecent(cmd.Context(), a, s, filter)
				}
				return printTransferList(a, session.First(f.limit, transfersOfKind(f.kind, s.List(cmd.Context(), filter))), f.all)
			})
		},
	}
	f.filters.add(cmd)
	f.all.add(cmd)
	fs := cmd.Flags()
	cli.AddWord(cmd, &f.kind, "kind", "", "filter by the DIRECTION column", "download", "upload", "copy", "move")
	fs.StringVar(&f.node, "node", "", "select transfers owned by the node with this `name`")
	fs.BoolVar(&f.newestFirst, "newest-first", false, "list the newest transfers first")
	cli.AddWord(cmd, &f.sort, "sort", "", "sort by this field", "created", "ended", "size", "id")
	fs.BoolVar(&f.reverse, "reverse", false, "reverse the order")
	fs.IntVar(&f.limit, "limit", 0, "list at most this many transfers; 0 for all")
	t.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}

// warnOfUnknownNode warns if the named node does not exist, so that an empty list for a mistyped name does not suggest
// an idle node. It is not an error, because a node that left the cluster may have owned transfers. Callers who cannot
// view nodes get no warning.
func warnOfUnknownNode(ctx context.Context, a *cli.App, s *session.Session, name string) {
	if name == "" {
		return
	}
	if _, err := s.Node(ctx, name); client.CodeOf(err) == string(errcode.NodeNotFound) {
		a.Warn(fmt.Sprintf("the cluster has no node named %q; see '%s'", name, a.CommandLine("node", "ls")))
	}
}

// transfersOfKind filters a list by transfer kind. An empty kind matches all transfers.
func transfersOfKind(kind string, list iter.Seq2[*pb.Transfer, error]) iter.Seq2[*pb.Transfer, error] {
	return func(yield func(*pb.Transfer, error) bool) {
		for t, err := range list {
			wanted := err != nil || kind == "" || progress.Direction(t) == kind
			if wanted && !yield(t, err) {
				return
			}
		}
	}
}

type transferLsFlags struct {
	filters              listFilters
	all                  allNamespaces
	sort, kind, node     string
	newestFirst, reverse bool
	limit                int
}

// sortFields maps --sort values to API field names.
var sortFields = map[string]string{
	"":        "create_time",
	"created": "create_time",
	"ended":   "finish_time",
	"size":    "size",
	"id":      "id",
}

func (f *transferLsFlags) filter() (*pb.ListTransfersRequest, error) {
	filter, err := f.filters.request()
	if err != nil {
		return nil, err
	}
	sorts := f.sort != "" || f.reverse
	if f.newestFirst && sorts {
		return nil, cli.Usagef("--newest-first cannot be used with --sort; use --reverse instead")
	}
	if f.limit < 0 {
		return nil, cli.Usagef("--limit must not be negative; use 0 to list all transfers")
	}
	filter.PageSize = session.PageSize
	filter.AllNamespaces = bool(f.all)
	filter.NewestFirst = f.newestFirst
	filter.Node = f.node
	if f.limit > 0 && f.kind == "" && f.node == "" {
		filter.PageSize = int32(min(f.limit, session.PageSize))
	}
	if f.sort != "" {
		filter.OrderBy = sortFields[f.sort]
	}
	if f.reverse {
		filter.OrderBy = sortFields[f.sort] + " desc"
	}
	return filter, nil
}

func newTransferTable(a *cli.App, w io.Writer, all allNamespaces) *cli.TextTable {
	tb := all.newTable(a, w, progress.StatusColors)
	tb.AddTitles(all.row("NAMESPACE", "ID", "STATUS", "PROGRESS", "SIZE", "NODE", "AGE", "DIRECTION", "SOURCE", "DESTINATION")...)
	return tb
}

func addTransferRows(tb *cli.TextTable, transfers []*pb.Transfer, all allNamespaces, now time.Time) {
	for _, t := range transfers {
		size := "-"
		if n := progress.Total(t); n >= 0 {
			size = cli.HumanBytes(n)
		}
		status := progress.StatusText(t)
		if warningText(t) != "" {
			status += " (needs attention)"
		}
		tb.Add(all.row(t.GetNamespace(), t.GetId(), status, progress.Done(t), size, cli.OrDash(t.GetOwner().GetNode()),
			cli.Age(t.GetCreateTime(), now), progress.Direction(t), progress.Source(t), progress.Destination(t))...)
	}
}
