package submit

import (
	"context"
	"crypto/rand"
	"iter"
	"slices"

	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// A list that is run after it did not succeed continues that run: the node keeps its finished files although their
// links may have expired.

// maxUnfinished limits how many unfinished downloads are searched for an earlier run.
const maxUnfinished = 10 * session.PageSize

// unfinishedDownloads returns the downloads that are unfinished or failed, newest first. It stops at an error.
func unfinishedDownloads(ctx context.Context, s *session.Session) iter.Seq[*pb.Transfer] {
	req := &pb.ListTransfersRequest{
		Statuses:    []pb.Transfer_Status{pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED, pb.Transfer_FAILED},
		Direction:   pb.Transfer_DOWNLOAD,
		NewestFirst: true,
		PageSize:    session.PageSize,
	}
	return func(yield func(*pb.Transfer) bool) {
		for t, err := range session.First(maxUnfinished, s.List(ctx, req)) {
			if err != nil || !yield(t) {
				return
			}
		}
	}
}

// unfinishedRun returns the ID of the latest run that left a download of the list unfinished or failed, or "" if there
// is none. An error counts as none, and recurs when the list is submitted.
func unfinishedRun(ctx context.Context, s *session.Session, all []*Request) string {
	var destinations []string // sorted
	for t := range unfinishedDownloads(ctx, s) {
		if t.GetListRun() == "" {
			continue
		}
		if destinations == nil {
			for _, want := range all {
				destinations = append(destinations, want.Destination())
			}
			slices.Sort(destinations)
		}
		if _, isListed := slices.BinarySearch(destinations, t.GetDestination().GetUrl()); isListed && !isSuperseded(ctx, s, t) {
			return t.GetListRun()
		}
	}
	return ""
}

// isSuperseded reports whether t failed, and is only kept for its completion group now that there is a later download to
// its destination. The node deletes other such transfers.
func isSuperseded(ctx context.Context, s *session.Session, t *pb.Transfer) bool {
	if t.GetStatus() != pb.Transfer_FAILED || t.GetCompletionGroup() == "" {
		return false
	}
	for newest, err := range s.List(ctx, &pb.ListTransfersRequest{Destination: t.GetDestination().GetUrl(), NewestFirst: true, PageSize: 1}) {
		return err == nil && newest.GetId() != t.GetId()
	}
	return false
}

// newRun returns the ID for a new run of a list.
func newRun() string { return rand.Text()[:12] }
