package plan

import (
	"cmp"
	"iter"
	"strings"

	"godwit/syncs/filter"
	"godwit/transfer/content"
)

// Release decides when marker files such as _SUCCESS can be copied or removed. It needs a second listing of the source, because
// the sender may have added files after the first listing and before writing the marker.
type Release struct {
	// Span is the range of source paths to list.
	Span filter.Span

	rules    *Rules
	step     Step
	fileSets map[string]*fileSet
}

// fileStates is a bit set that summarizes the copy progress of a group of files.
type fileStates uint8

const (
	// fileArrived marks a file that reached the destination.
	fileArrived fileStates = 1 << iota
	// fileNotCopied marks a file that should have been copied but was not.
	fileNotCopied
	// fileDeferred marks a file that is intentionally skipped for now, for example because of --min-age.
	fileDeferred
	// fileUnremoved marks a copied file that still exists at the source.
	fileUnremoved
	// fileExcluded marks a file that is not part of the sync.
	fileExcluded
)

// fileSet is a marker file and the combined progress of the files it covers.
type fileSet struct {
	entry *Entry
	files fileStates
	// lost is the path of a file that failed to copy and no longer exists at the source, or "".
	lost string
	// movedEarlier is set if the previous run moved any of the files, and completedEarlier is set if it moved the
	// marker file.
	movedEarlier, completedEarlier bool
}

// NewRelease returns a Release for the marker files in entries, or nil if none of them needs processing in this step.
func (r *Rules) NewRelease(entries []Entry, step Step) *Release {
	release := &Release{rules: r, step: step, fileSets: map[string]*fileSet{}}
	var paths []string
	for i := range entries {
		e := &entries[i]
		copies := step == StepCopyDone && e.isWaitingDoneFile()
		removes := step == StepRemoveDone && e.removable()
		due := copies || removes
		if due && r.Filter.Done.Matches(e.Path) {
			release.fileSets[e.Path] = &fileSet{entry: e}
			paths = append(paths, e.Path)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	release.Span = r.Filter.Done.Span(paths)
	return release
}

// ReadIndex loads the results of the previous run. That run may have moved all files before their marker file was written, in
// which case the marker must still be copied.
func (r *Release) ReadIndex(index iter.Seq2[[]Entry, error]) error {
	for entries, err := range index {
		if err != nil {
			return err
		}
		for _, e := range entries {
			if d := r.fileSets[e.Path]; d != nil {
				d.completedEarlier = e.Removed
			}
			for _, d := range r.covering(e.Path) {
				d.movedEarlier = d.movedEarlier || e.Removed
			}
		}
		if n := len(entries); n > 0 && r.Span.EndsBefore(entries[n-1].Path) {
			break
		}
	}
	return nil
}

// Compare finds the files in the source listing that have not been copied.
func (r *Release) Compare(source iter.Seq[File], results iter.Seq2[[]Entry, error]) error {
	table := newIndex(results, r.Span.After)
	defer table.stop()
	for f := range source {
		for len(table.rest) > 0 && table.rest[0].Path < f.Path {
			r.recordUnlisted(table)
		}
		e, _ := table.take(f.Path)
		if err := r.recordListed(&f, r.rules.progressOf(e, &f.Version)); err != nil {
			return err
		}
	}
	for len(table.rest) > 0 && !r.Span.EndsBefore(table.rest[0].Path) {
		r.recordUnlisted(table)
	}
	return table.err
}

// Predict is like Compare but assumes that all copies succeed. It is used for dry runs.
func (r *Release) Predict(source iter.Seq[File]) error {
	for f := range source {
		if err := r.recordListed(&f, fileArrived); err != nil {
			return err
		}
	}
	return nil
}

func (r *Release) recordUnlisted(table *index) {
	switch e, _ := table.take(table.rest[0].Path); {
	case e.IsInSync():
		r.addState(e.Path, fileArrived)
	case e.OutcomeIn(r.rules.Run) == Failed:
		r.addState(e.Path, fileNotCopied)
	case e.blocksDoneFile():
		for _, d := range r.covering(e.Path) {
			d.lost = cmp.Or(d.lost, e.Path)
		}
	}
}

func (r *Release) recordListed(f *File, progress fileStates) error {
	rules := r.rules
	path := cmp.Or(f.Original, f.Path)
	oldEnough := filter.Filter{MinAge: rules.Filter.MinAge}
	switch {
	case f.Err != nil && f.Path == "":
		return f.Err
	case f.Err != nil:
		r.recordUnreadable(f.Path)
	case !rules.Filter.SelectsPath(path), rules.skips(&f.Version):
		r.addState(path, fileExcluded)
	case !oldEnough.SelectsVersion(&f.Version, rules.Started):
		r.addState(path, fileDeferred)
	case rules.Excludes(path, &f.Version):
		r.addState(path, fileExcluded)
	default:
		r.addState(path, progress)
	}
	return nil
}

// recordUnreadable is called for a source folder that could not be listed. The folder may hold files that were not
// copied, so the marker files that cover it or are inside it must wait.
func (r *Release) recordUnreadable(folder string) {
	r.addState(folder, fileNotCopied)
	for path, d := range r.fileSets {
		if strings.HasPrefix(path, folder) {
			d.files |= fileNotCopied
		}
	}
}

func (r *Rules) progressOf(e *Entry, listed *content.Version) fileStates {
	switch {
	case e == nil || e.Removed:
		return fileNotCopied
	case e.Outcome == Ignored && !e.Withheld && r.Filter.NeedsVersion(listed) && r.Filter.MinAge == 0:
		return fileExcluded
	case e.Outcome == Ignored, e.Outcome == Skipped && e.Err != nil:
		return fileDeferred
	}
	return r.policy().progressOf(r, e, listed)
}

func (r *Release) addState(path string, state fileStates) {
	for _, d := range r.covering(path) {
		d.files |= state
	}
}

func (r *Release) covering(path string) (found []*fileSet) {
	for _, doneFile := range r.rules.Filter.Done.For(path) {
		if d := r.fileSets[doneFile]; d != nil {
			found = append(found, d)
		}
	}
	return found
}

// Apply schedules the marker files that are ready to be copied or removed.
func (r *Release) Apply() {
	for _, d := range r.fileSets {
		if r.step == StepCopyDone {
			r.decideCopy(d)
		} else if d.files&(fileNotCopied|fileDeferred|fileUnremoved) == 0 {
			d.entry.planRemoval()
		}
	}
}

func (r *Release) decideCopy(d *fileSet) {
	e := d.entry
	// Remember that the marker's files were copied. If copying the marker fails, later runs no longer see the moved
	// files and would otherwise skip it, leaving the recipient waiting. See syncactor's
	// TestDoneFileOutlastsInterruptions, case "full at READY".
	awaitsMarker := d.movedEarlier && !d.completedEarlier
	if e.Synced != nil || d.files&fileArrived != 0 || awaitsMarker {
		e.FilesDelivered = true
	}
	switch {
	case d.files&fileNotCopied != 0:
		// One of the files failed to copy or was written after the folder was listed. Copying the marker file would tell the recipient
		// that an incomplete set is complete, so keep waiting. See syncactor's TestDoneFileWaitsForAFileThatThePlanHasMissed.
	case d.lost != "":
		// A file failed to copy and was then removed from the source. Copying the marker file would make the recipient process an
		// incomplete set, so fail until the file is restored or the marker file is rewritten. See syncactor's
		// TestDoneFileStaysWithoutItsFailedFile.
		e.Withheld = false
		e.Run = r.rules.Run
		e.Fail(errIncompleteDelivery(d.lost))
	case e.FilesDelivered && d.files&fileDeferred == 0:
		*e, _ = r.rules.Decide(e.Path, e.Source, e.Destination, e)
	default:
		e.ignore()
		e.Withheld = d.files == 0
	}
}
