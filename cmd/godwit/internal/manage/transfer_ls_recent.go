package manage

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// latestEnded is the maximum number of finished transfers listed on a terminal.
const latestEnded = 100

// printRecent prints the unfinished and the most recently finished transfers, and notes how many were omitted.
func (f *transferLsFlags) printRecent(ctx context.Context, a *cli.App, s *session.Session, filter *pb.ListTransfersRequest) error {
	ended, omitted, err := f.latestEnded(ctx, s, filter)
	if err != nil {
		return err
	}
	slices.SortFunc(ended, func(x, y *pb.Transfer) int { return x.GetCreateTime().AsTime().Compare(y.GetCreateTime().AsTime()) })
	if f.newestFirst {
		slices.Reverse(ended)
	}
	unfinished := f.listWhere(ctx, s, filter, false)
	if err := printTransferList(a, mergeByCreation(unfinished, ended, f.newestFirst), f.all); err != nil {
		return err
	}
	if omitted > 0 {
		fmt.Fprintf(a.Stderr, "%s omitted; use --limit 0 to list all.\n", cli.Counted(omitted, "older finished transfer", "older finished transfers"))
	}
	return nil
}

// latestEnded returns the most recently finished transfers and the number of older ones.
func (f *transferLsFlags) latestEnded(ctx context.Context, s *session.Session, filter *pb.ListTransfersRequest) (latest []*pb.Transfer, omitted int, _ error) {
	filter = proto.CloneOf(filter)
	filter.NewestFirst = false
	unfiltered := f.kind == "" && proto.Equal(filter, &pb.ListTransfersRequest{PageSize: filter.GetPageSize()})
	filter.OrderBy = "finish_time desc" // so that a long download does not drop off the list as soon as it fails
	for t, err := range f.listWhere(ctx, s, filter, true) {
		switch {
		case err != nil:
			return nil, 0, err
		case len(latest) < latestEnded:
			latest = append(latest, t)
		case unfiltered: // get the count from the summary instead of reading the rest
			summary, err := s.Summary(ctx)
			counts := summary.GetTransfers()
			return latest, max(int(counts["COMPLETED"]+counts["CANCELED"]+counts["FAILED"])-latestEnded, 1), err
		default:
			omitted++
		}
	}
	return latest, omitted, nil
}

// listWhere lists the matching transfers that are finished if ended is set, and unfinished otherwise.
func (f *transferLsFlags) listWhere(ctx context.Context, s *session.Session, filter *pb.ListTransfersRequest, ended bool) iter.Seq2[*pb.Transfer, error] {
	part := proto.CloneOf(filter)
	part.Statuses = nil
	for status := pb.Transfer_IDLE; status <= pb.Transfer_FAILED; status++ {
		selected := len(filter.GetStatuses()) == 0 || slices.Contains(filter.GetStatuses(), status)
		if selected && client.Terminal(status) == ended {
			part.Statuses = append(part.Statuses, status)
		}
	}
	if len(part.GetStatuses()) == 0 {
		return func(func(*pb.Transfer, error) bool) {}
	}
	return transfersOfKind(f.kind, s.List(ctx, part))
}

// mergeByCreation merges two lists that are sorted by creation time.
func mergeByCreation(list iter.Seq2[*pb.Transfer, error], others []*pb.Transfer, newestFirst bool) iter.Seq2[*pb.Transfer, error] {
	precedes := func(x, y *pb.Transfer) bool {
		return x.GetCreateTime().AsTime().Before(y.GetCreateTime().AsTime()) != newestFirst
	}
	return func(yield func(*pb.Transfer, error) bool) {
		rest := others
		for t, err := range list {
			for ; err == nil && len(rest) > 0 && precedes(rest[0], t); rest = rest[1:] {
				if !yield(rest[0], nil) {
					return
				}
			}
			if !yield(t, err) {
				return
			}
		}
		for _, t := range rest {
			if !yield(t, nil) {
				return
			}
		}
	}
}
