package syncs

import (
	"fmt"
	"slices"

	"godwit/syncs/plan"
)

// This file decides whether a run lacks what was asked for, although none of its files has failed.

// NoListedPath is the reason of a run that is incomplete because it has found nothing of its list.
const NoListedPath = "the source has none of the listed paths"

// SomeListedMissing says that the source lacks n listed paths.
func SomeListedMissing(n int64) string {
	return fmt.Sprintf("the source is missing %d of the paths in --files-from (a folder must end in a slash)", n)
}

// shortfall returns why a run without failures is incomplete, or "". TestShortfall has its false alarms.
func (s *State) shortfall(spec *plan.Spec, run *Run) string {
	counts := &run.Counts
	vanished := counts.Done[plan.Vanished].Files
	missing := s.missingPaths(spec, run)
	uncopyable := counts.SkippedLinks + counts.SkippedSpecial
	// The cursor also counts the files that are beyond a limit of size or age.
	hasFiles := run.Cursor.Listed.Source > 0 || counts.Entries() > counts.Done[plan.Ignored].Files+vanished+uncopyable
	mayHaveFolders := !run.Partial && spec.Filter.ListsFolders() && vanished < spec.ListedPaths()
	// The source of a move or a feed has no files between deliveries, and patterns may select none today. Such a
	// source may well keep a link, which is only a doubt.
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

// missingPaths returns the number of listed paths that a run should have found, and has not.
func (s *State) missingPaths(spec *plan.Spec, run *Run) int64 {
	vanished := run.Counts.Done[plan.Vanished].Files
	switch {
	case vanished == 0, run.Retry, !run.Partial && spec.ListedPaths() == 0:
		return 0
	case spec.DeliversOnce() && run.isScheduled(): // the files are yet to come
		return 0
	case !spec.RemoveSource:
		return vanished
	}
	// A move that is resumed or repeated does not find the files that it has taken.
	for _, earlier := range s.KeptRuns() {
		if !earlier.DryRun && earlier.Number < run.Number && (run.Partial || earlier.Number >= s.ListedFrom) {
			vanished -= earlier.Counts.Removed
		}
	}
	return max(vanished, 0)
}

// noteList keeps the files that a move has taken under another list from excusing the missing paths of new settings.
func (s *State) noteList(next *plan.Spec) {
	isNew := func(path string) bool { return !s.Spec.Filter.Lists(path) }
	if slices.ContainsFunc(next.Filter.Files, isNew) {
		s.ListedFrom = s.newest() + 1
	}
}

// isScheduled reports whether no caller waits for the run.
func (r *Run) isScheduled() bool { return !r.Requested && !r.DryRun }

// adviceOnLinks says what to do about links that a sync skips.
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

// links returns a number of links in words.
func links(n int64) string {
	if n == 1 {
		return "1 symbolic link"
	}
	return fmt.Sprintf("%d symbolic links", n)
}
