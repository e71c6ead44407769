package submit

import (
	"context"
	"crypto/rand"

	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// A list that is run after it did not succeed continues that run: the node keeps its finished files although their
// links may have expired.

// maxUnfinished limits how many unfinished downloads are searched for an earlier run.
const maxUnfinished = 10 * session.PageSize

// unfinishedRun returns the ID of the latest run that left a download of the list unfinished or failed, or "" if there
// is none. An error counts as none, and recurs when the list is submitted.
func unfinishedRun(ctx context.Context, s *session.Session, all []*Request) string {
	unfinished := &pb.ListTransfersRequest{
		Statuses:    []pb.Transfer_Status{pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED, pb.Transfer_FAILED},
		Direction:   pb.Transfer_DOWNLOAD,
		NewestFirst: true,
		PageSize:    session.PageSize,
	}
	runs := map[string]string{} // by destination
	seen := 0
	for t, err := range s.List(ctx, unfinished) {
		seen++
		if err != nil || seen > maxUnfinished {
			break
		}
		if t.GetListRun() != "" {
			runs[t.GetDestination().GetUrl()] = t.GetListRun()
		}
		if seen%session.PageSize != 0 {
			continue
		}
		if run := runOf(all, runs); run != "" {
			return run
		}
		clear(runs)
	}
	return runOf(all, runs)
}

func runOf(all []*Request, runs map[string]string) string {
	if len(runs) == 0 {
		return ""
	}
	for _, want := range all {
		if run := runs[want.Destination()]; run != "" {
			return run
		}
	}
	return ""
}

// newRun returns the ID for a new run of a list.
func newRun() string { return rand.Text()[:12] }
