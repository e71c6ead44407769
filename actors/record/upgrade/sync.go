package upgrade

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Sync fills in what the record b lacks in s, which was decoded from it.
func Sync(s *syncs.State, b *recordpb.Sync) {
	// The first syncs store no number for the queued run.
	if s.Queued && s.QueuedRun == 0 {
		s.Queued = false
		s.Queue()
	}
	// A move or feed that does not track its events may have left any of them undelivered.
	announcesOnce := s.Spec.DeliversOnce() && s.Spec.Task != nil
	if b.GetOpenEvents() == nil && announcesOnce {
		for _, run := range slices.Backward(s.Runs) {
			if run.TaskID != "" {
				s.OpenEvents = append(s.OpenEvents, syncs.EventSeries{First: run.TaskID, Part: 1, NamesFiles: run.Counts.Arrived > 0})
			}
		}
	}
	// Before 0.8.0, a sync that waits for an outage stores no submission.
	if s.Submission.Time.IsZero() && !s.Outage.Since.IsZero() {
		s.Submission = s.SubmissionAfterStop()
	}
	// Release 0.8.0 skips the files that were removed from the destination while a run waited, and only counts them.
	if runs := b.GetRuns(); len(runs) > 0 && runs[0].GetCursor().GetTakenAway() > 0 && s.Inherited.Warning == nil {
		s.Inherited.Warning = errcode.Errorf(errcode.DestChanged, "did not restore %s removed from the destination; run the command again",
			plan.CountedFiles(runs[0].GetCursor().GetTakenAway()))
	}
}

// MayDeliverOnce reports whether b may be the record of a sync that must deliver each file only once, that is, a feed
// or a sync that moves files. The answer is approximate because the settings are encrypted.
func MayDeliverOnce(b *recordpb.Sync) bool {
	const formatOfFeeds = 11 // nothing else shows a feed in a record of 0.6.0
	return b.GetOpenEvents() != nil || b.GetMinFormat() == formatOfFeeds
}

// SyncName returns the name that releases up to 0.5.0 give to the one-off sync of a command, so that the same command
// resumes a sync that they left unfinished. source is the command's argument.
func SyncName(command, source string, want *pb.Sync) string {
	from := want.GetTemplate().GetSource()
	to := want.GetTemplate().GetDestination()
	folder := from.GetUrl()
	if place.SchemeOf(folder).IsLocal() && from.GetRemote() == "" && !strings.Contains(source, "://") {
		folder = strings.TrimSuffix(folder, "/.")
	}
	identity := []string{from.GetRemote(), place.RedactLocation(folder), to.GetRemote(), place.RedactLocation(to.GetUrl())}
	identity = append(identity, want.GetFilter().GetInclude()...)
	identity = append(identity, want.GetFilter().GetFiles()...)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", identity))
	return fmt.Sprintf("%s-%x", command, sum[:8])
}
