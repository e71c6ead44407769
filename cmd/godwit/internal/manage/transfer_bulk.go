package manage

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// selectionFlags select a command's transfers, either by ID or by filter.
type selectionFlags struct {
	filters     listFilters
	all, dryRun bool
}

func (c *selectionFlags) add(cmd *cobra.Command) {
	c.filters.add(cmd)
	cmd.Flags().BoolVar(&c.all, "all", false, "select all applicable transfers")
	cmd.Flags().BoolVar(&c.dryRun, "dry-run", false, "list the selected transfers without making changes")
}

// request builds a bulk request for the selected transfers. It returns nil if they are given by ID and need no bulk
// request, which is the case except in a dry run. The request refers to the ids slice without copying it, so the caller
// can still expand abbreviated IDs in place.
func (c *selectionFlags) request(action pb.BulkTransfersRequest_Action, ids []string) (*pb.BulkTransfersRequest, error) {
	filter, err := c.filters.request()
	if err != nil {
		return nil, err
	}
	selects := c.all || !proto.Equal(filter, &pb.ListTransfersRequest{})
	switch {
	case len(ids) > 0 && selects:
		return nil, cli.Usagef("cannot use both transfer IDs and filter flags")
	case len(ids) > 0 && !c.dryRun:
		return nil, nil
	case len(ids) > 0:
		return &pb.BulkTransfersRequest{Action: action, Ids: ids, DryRun: true}, nil
	case !selects:
		return nil, cli.Usagef("specify transfer IDs, a filter such as --status or --search, or --all")
	}
	return &pb.BulkTransfersRequest{Action: action, Filter: filter, DryRun: c.dryRun}, nil
}

// changeInBulk sends a bulk request and prints the result.
func changeInBulk(ctx context.Context, a *cli.App, s *session.Session, req *pb.BulkTransfersRequest) error {
	done, err := s.Bulk(ctx, req)
	if err != nil {
		return err
	}
	if err := a.Print(done, func(w io.Writer) { bulkText(w, done, req.GetDryRun()) }); err != nil {
		return err
	}
	// Refused lists only the first 100 transfers, while Kept counts all that a completion group needs.
	if n := max(len(done.GetRefused()), int(done.GetKept())); n > 0 {
		return &cli.Error{
			Code:    cli.CodeSomeFailed,
			Message: cli.Counted(n, "transfer was", "transfers were") + " not changed",
		}
	}
	return nil
}

func bulkText(w io.Writer, done *pb.BulkTransfersResponse, dryRun bool) {
	for _, id := range slices.Sorted(maps.Keys(done.GetRefused())) {
		fmt.Fprintf(w, "%s: %s\n", cli.Printable(id), cli.Printable(done.GetRefused()[id].GetMessage()))
	}
	if !dryRun {
		fmt.Fprintf(w, "%s changed\n", cli.Counted(int(done.GetChanged()), "transfer", "transfers"))
		return
	}
	for _, id := range done.GetIds() {
		fmt.Fprintln(w, cli.Printable(id))
	}
	if more := int(done.GetMatched()) - len(done.GetIds()); more > 0 {
		fmt.Fprintf(w, "and %d more\n", more)
	}
	fmt.Fprintf(w, "%s would be changed (dry run)\n", cli.Counted(int(done.GetMatched()), "transfer", "transfers"))
}
