package syncs

import (
	"fmt"
	"slices"

	"godwit/syncs/plan"
)

// This file decides whether a run should be reported as incomplete even though none of its files failed.

// NoListedPath is the Reason reported for a run that is incomplete because none of the paths in its file list exist.
const NoListedPath = "the source has none of the listed paths"

// SomeListedMissing returns the message for n listed paths that are missing from the source.
func SomeListedMissing(n int64) string {
	return fmt.Sprintf("the source is missing %d of the paths in --files-from (a folder must end in a slash)", n)
}

// shortfall returns the reason a run without failures is incomplete, or "". See TestShortfall for the false positives
// that it avoids.
func (s *State) shortfall(spec *plan.Spec, run *Run) string {
	counts := &run.Counts
	vanished := counts.Done[plan.Vanished].Files
	missing := s.missingPaths(spec, run)
	uncopyable := counts.SkippedLinks + counts.SkippedSpecial
	// Files outside the size and age limits also show that the source is not empty. Only the listing's count includes
	// them, so check it too.
	hasFiles := run.Cursor.Listed.Source > 0 || counts.Entries() > counts.Done[plan.Ignored].Files+vanished+uncopyable
	mayHaveFolders := !run.Partial && spec.Filter.ListsFolders() && vanished < spec.ListedPaths()
	// It is normal to find no files if the source of a move or feed is empty between deliveries, or if the patterns
	// currently match nothing. In those cases a skipped symlink causes only a warning.
	mayBeIdle := spec.DeliversOnce() || len(spec.Filter.Include)+len(spec.Filter.Exclude) > 0
	switch {
	case missing > 0 && spec.RequireListed:
		return SomeListedMissing(missing)
	case missing > 0 && missing == vanished && !hasFiles && uncopyable == 0 && !mayHaveFolders:
		return NoListedPath
	case counts.SkippedLinks > 0 && spec.Links == plan.LinksFollowAll:
		return fmt.Sprintf("could not follow %s: broken, looping, or pointing to the destination or outside the file root; "+
			"fix or exclude such links", links(counts.SkippedLinks))
	case counts.SkippedLinks > 0 && spec.Links == plan.LinksFollow:
		return fmt.Sprintf("could not follow %s: broken, looping or pointing outside the source; "+
			"pass --links follow-all for targets outside the source, or exclude such links", links(counts.SkippedLinks))
	case hasFiles, mayBeIdle, spec.Links == plan.LinksSkip:
		return ""
	case counts.SkippedLinks > 0:
		return fmt.Sprintf("nothing copied: source contains only %s; %s", links(counts.SkippedLinks), adviceOnLinks(spec))
	}
	return ""
}

// missingPaths returns the number of listed paths that a run should have found but did not.
func (s *State) missingPaths(spec *plan.Spec, run *Run) int64 {
	vanished := run.Counts.Done[plan.Vanished].Files
	switch {
	case vanished == 0, run.Retry, !run.Partial && spec.ListedPaths() == 0:
		return 0
	case spec.DeliversOnce() && run.isScheduled(): // the files may arrive later
		return 0
	case !spec.RemoveSource:
		return vanished
	}
	// A resumed or repeated move does not find the files that it already moved.
	for _, earlier := range s.KeptRuns() {
		if !earlier.DryRun && earlier.Number < run.Number && (run.Partial || earlier.Number >= s.ListedFrom) {
			vanished -= earlier.Counts.Removed
		}
	}
	return max(vanished, 0)
}

// noteList updates ListedFrom if the new settings add paths to the file list. A move tolerates listed paths that are
// missing because it already moved them, but files moved under an earlier list must not excuse paths missing from the
// new one.
func (s *State) noteList(next *plan.Spec) {
	isNew := func(path string) bool { return !s.Spec.Filter.Lists(path) }
	if slices.ContainsFunc(next.Filter.Files, isNew) {
		s.ListedFrom = s.newest() + 1
	}
}

// isScheduled reports whether the run has no caller waiting for it.
func (r *Run) isScheduled() bool { return !r.Requested && !r.DryRun }

// adviceOnLinks returns a hint about symlinks that a sync skips.
func adviceOnLinks(spec *plan.Spec) string {
	source := spec.Template.Source.Scheme()
	keeps := source.IsLocal() && spec.Template.Destination.Scheme().IsLocal()
	switch follows := plan.ShowsLinks(source) && !spec.RemoveSource; {
	case keeps && follows:
		return "pass --links follow or --links keep, or exclude the links"
	case keeps:
		return "pass --links keep, or exclude the links"
	case follows:
		return "pass --links follow, or exclude the links"
	}
	return "copy the link targets directly, or exclude the links"
}

// links formats n as "1 symbolic link" or "n symbolic links".
func links(n int64) string {
	if n == 1 {
		return "1 symbolic link"
	}
	return fmt.Sprintf("%d symbolic links", n)
}
