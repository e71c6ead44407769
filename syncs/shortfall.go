package syncs

import (
	"fmt"
	"slices"

	"godwit/syncs/plan"
)

// This file decides whether a run should be reported as incomplete even though none of its files failed.

// NoListedPath is the Reason reported for a run that is incomplete because none of the paths in its file list exist.
const NoListedPath = "the source has none of the listed paths"

// shortfall returns the reason a run without failures is incomplete, or "". See TestShortfall for the false positives
// that it avoids.
func (s *State) shortfall(spec *plan.Spec, run *Run) string {
	counts := &run.Counts
	vanished := counts.Done[plan.Vanished].Files
	missing := s.missingPaths(spec, run)
	unverified := s.notDelivered(spec, run, run.Cursor.Findings.UnusedChecksums)
	uncopyable := counts.SkippedLinks + counts.SkippedSpecial
	// Files outside the size and age limits also show that the source is not empty. Only the listing's count includes
	// them, so check it too.
	hasFiles := run.Cursor.Listed.Source > 0 || counts.Entries() > counts.Done[plan.Ignored].Files+vanished+uncopyable
	mayHaveFolders := !run.Partial && spec.Filter.ListsFolders() && vanished < spec.ListedPaths()
	hasFolders := mayHaveFolders || run.Cursor.Findings.ListedFolders > 0
	foundAny := hasFiles || uncopyable != 0 || hasFolders
	switch {
	case missing > 0 && missing == vanished && !foundAny:
		return NoListedPath
	case missing > 0:
		return fmt.Sprintf("the source is missing %d of the paths in --files-from; "+
			"remove their lines, or pass --exclude /PATH", missing)
	case unverified > 0:
		return fmt.Sprintf("the checksum file lists %s not found in the source, such as %.200q; exclude the files that you do not need",
			plan.CountedFiles(unverified), run.Cursor.Findings.FirstUnused)
	case counts.SkippedLinks > 0 && spec.Links == plan.LinksFollowAll:
		return fmt.Sprintf("could not follow %s: broken, looping, or pointing to the destination or outside the file root; "+
			"fix or exclude such links", links(counts.SkippedLinks))
	case counts.SkippedLinks > 0 && spec.Links == plan.LinksFollow:
		return fmt.Sprintf("could not follow %s: broken, looping or pointing outside the source; "+
			"pass --links follow-all for targets outside the source, or exclude such links", links(counts.SkippedLinks))
	}
	return ""
}

// missingPaths returns the number of listed paths that a run should have found but did not.
func (s *State) missingPaths(spec *plan.Spec, run *Run) int64 {
	if !run.Partial && spec.ListedPaths() == 0 {
		return 0
	}
	return s.notDelivered(spec, run, run.Counts.Done[plan.Vanished].Files)
}

// notDelivered returns how many of the named files that the source lacks were neither moved earlier nor may arrive later.
func (s *State) notDelivered(spec *plan.Spec, run *Run, absent int64) int64 {
	switch {
	case absent == 0, run.Retry, spec.DeliversOnce() && run.isScheduled():
		return 0
	case !spec.RemoveSource:
		return absent
	}
	// A resumed or repeated move does not find the files that it already moved.
	for _, earlier := range s.KeptRuns() {
		if !earlier.DryRun && earlier.Number < run.Number && (run.Partial || earlier.Number >= s.ListedFrom) {
			absent -= earlier.Counts.Removed
		}
	}
	return max(absent, 0)
}

// noteList updates ListedFrom if the new settings replace the file list or the checksum file. A move tolerates named
// paths that are missing because it already moved them, but files moved under an earlier list must not excuse paths
// missing from the new one. A list that only grows or shrinks counts as the same list.
func (s *State) noteList(next *plan.Spec) {
	keepsAll := len(s.Spec.Filter.Files)+len(s.Spec.Checksums) > 0 && !namesMore(&s.Spec, next)
	if namesMore(next, &s.Spec) && !keepsAll {
		s.ListedFrom = s.newest() + 1
	}
}

// namesMore reports whether the file list or checksum file of a has a path that b's lacks.
func namesMore(a, b *plan.Spec) bool {
	for path := range a.Checksums {
		if _, declared := b.Checksums[path]; !declared {
			return true
		}
	}
	return slices.ContainsFunc(a.Filter.Files, func(path string) bool { return !b.Filter.Lists(path) })
}

// isScheduled reports whether the run has no caller waiting for it.
func (r *Run) isScheduled() bool { return !r.Requested && !r.DryRun }

// links formats n as "1 symbolic link" or "n symbolic links".
func links(n int64) string {
	if n == 1 {
		return "1 symbolic link"
	}
	return fmt.Sprintf("%d symbolic links", n)
}
