package plan

import (
	"cmp"
	"iter"
	"strings"

	"godwit/syncs/filter"
	"godwit/transfer/content"
)

// Release decides which done files of a page are copied in the step StepCopyDone, or removed in StepRemoveDone. It
// needs a new listing of their files, because that of the plan may be older than a done file.
type Release struct {
	// Span is the part of the source and of the tables that matters.
	Span filter.Span

	rules *Rules
	step  Step
	// deliveries are keyed by the path of the done file.
	deliveries map[string]*delivery
}

// fileStates is a set of states that the files of a done file have.
type fileStates uint8

const (
	// fileArrived: the destination has received the file.
	fileArrived fileStates = 1 << iota
	// fileLate: the file should have arrived, but has not.
	fileLate
	// fileLeft: the settings leave the file at the source in this run, for example because of --min-age.
	fileLeft
	// fileUnremoved: the source still has a file that has arrived.
	fileUnremoved
	// fileExcluded: the file is not part of the sync.
	fileExcluded
)

// delivery is a done file with the states of its files.
type delivery struct {
	entry *Entry
	files fileStates
	// lost is the path of a file that has failed and then left the source, or "".
	lost string
	// movedEarlier means that the previous run has moved one of the files. endedEarlier means that it has also
	// moved a done file with this path, so those files belong to an earlier delivery.
	movedEarlier, endedEarlier bool
}

// NewRelease returns the release for the entries of a page, or nil if the step has no done file to decide about.
func (r *Rules) NewRelease(entries []Entry, step Step) *Release {
	release := &Release{rules: r, step: step, deliveries: map[string]*delivery{}}
	var paths []string
	for i := range entries {
		e := &entries[i]
		due := (step == StepCopyDone && e.awaitsFiles()) || (step == StepRemoveDone && e.removable())
		if due && r.Filter.Done.Matches(e.Path) {
			release.deliveries[e.Path] = &delivery{entry: e}
			paths = append(paths, e.Path)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	release.Span = r.Filter.Done.Span(paths)
	return release
}

// ReadIndex notes what the previous run has moved. That run may have moved files without seeing their done
// file in its listing. The done file must then be copied, although the source has none of its files.
func (r *Release) ReadIndex(index iter.Seq2[[]Entry, error]) error {
	for entries, err := range index {
		if err != nil {
			return err
		}
		for _, e := range entries {
			if d := r.deliveries[e.Path]; d != nil {
				d.endedEarlier = e.Removed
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

// Compare merges a listing of the source with the results that the run has so far.
func (r *Release) Compare(source iter.Seq[File], results iter.Seq2[[]Entry, error]) error {
	table := newIndex(results, r.Span.After)
	defer table.stop()
	for f := range source {
		for len(table.rest) > 0 && table.rest[0].Path < f.Path {
			r.passUnlisted(table)
		}
		e, _ := table.take(f.Path)
		if err := r.noteListed(&f, r.rules.progressOf(e, &f.Version)); err != nil {
			return err
		}
	}
	for len(table.rest) > 0 && !r.Span.EndsBefore(table.rest[0].Path) {
		r.passUnlisted(table)
	}
	return table.err
}

// Predict is Compare for a dry run, which assumes that all copies succeed.
func (r *Release) Predict(source iter.Seq[File]) error {
	for f := range source {
		if err := r.noteListed(&f, fileArrived); err != nil {
			return err
		}
	}
	return nil
}

// passUnlisted takes the next entry, whose file the source does not have.
func (r *Release) passUnlisted(table *index) {
	switch e, _ := table.take(table.rest[0].Path); {
	case e.IsInSync():
		r.note(e.Path, fileArrived)
	case e.OutcomeIn(r.rules.Run) == Failed:
		r.note(e.Path, fileLate)
	case e.holdsBackDoneFile():
		for _, d := range r.covering(e.Path) {
			d.lost = cmp.Or(d.lost, e.Path)
		}
	}
}

// noteListed notes an item of the listing. progress is its state if it is a selected file.
func (r *Release) noteListed(f *File, progress fileStates) error {
	rules := r.rules
	path := cmp.Or(f.Original, f.Path)
	oldEnough := filter.Filter{MinAge: rules.Filter.MinAge}
	switch {
	case f.Err != nil && f.Path == "":
		return f.Err
	case f.Err != nil:
		r.noteUnreadable(f.Path)
	case !rules.Filter.SelectsPath(path), rules.skips(&f.Version):
		r.note(path, fileExcluded)
	case !oldEnough.SelectsVersion(&f.Version, rules.Started):
		r.note(path, fileLeft)
	case rules.Excludes(path, &f.Version):
		r.note(path, fileExcluded)
	default:
		r.note(path, progress)
	}
	return nil
}

// noteUnreadable holds back the done files that may have files in a folder.
func (r *Release) noteUnreadable(folder string) {
	r.note(folder, fileLate)
	for path, d := range r.deliveries {
		if strings.HasPrefix(path, folder) {
			d.files |= fileLate
		}
	}
}

// progressOf returns the state of a selected file that the source has. Its entry may be nil.
func (r *Rules) progressOf(e *Entry, listed *content.Version) fileStates {
	switch {
	case e == nil || e.Removed:
		return fileLate
	case e.Outcome == Ignored && !e.Withheld && r.Filter.NeedsVersion(listed) && r.Filter.MinAge == 0:
		return fileExcluded
	case e.Outcome == Ignored, e.Outcome == Skipped && e.Err != nil:
		return fileLeft
	}
	return r.policy().progressOf(r, e, listed)
}

func (r *Release) note(path string, state fileStates) {
	for _, d := range r.covering(path) {
		d.files |= state
	}
}

func (r *Release) covering(path string) (found []*delivery) {
	for _, doneFile := range r.rules.Filter.Done.For(path) {
		if d := r.deliveries[doneFile]; d != nil {
			found = append(found, d)
		}
	}
	return found
}

// Apply gives the done files their actions, in the entries that [Rules.NewRelease] was given.
func (r *Release) Apply() {
	for _, d := range r.deliveries {
		if r.step == StepCopyDone {
			r.decideCopy(d)
		} else if d.files&(fileLate|fileLeft|fileUnremoved) == 0 {
			d.entry.planRemoval()
		}
	}
}

func (r *Release) decideCopy(d *delivery) {
	e := d.entry
	// A done file is copied only if it has files. Suppose that a move has delivered the files and removed
	// their sources, and the copy of the done file has then failed in several runs. By now the source has only
	// the done file, and the index has forgotten the others. Without the recorded flag, the done file would
	// never arrive, and the recipient would never process the files. TestDoneFileOutlastsInterruptions in
	// package syncactor shows this in the case "full at READY".
	e.FilesDelivered = e.FilesDelivered || e.Synced != nil || d.files&fileArrived != 0 || (d.movedEarlier && !d.endedEarlier)
	switch {
	case d.files&fileLate != 0:
		// A file that the done file covers has not arrived: its copy has failed, or the partner has written it
		// after the plan listed the folder. Copying the done file would tell the recipient that an incomplete
		// set is complete, so the done file continues to wait. TestDoneFileWaitsForAFileThatThePlanHasMissed
		// in package syncactor shows this.
	case d.lost != "":
		// A file has failed in an earlier run, and somebody has then removed it from the source. All remaining
		// files have arrived, so the done file would be copied, and the recipient would process a set that
		// lacks a file. The done file fails until the file is back or the done file is written again.
		// TestDoneFileStaysWithoutItsFailedFile in package syncactor shows this.
		e.Withheld = false
		e.Run = r.rules.Run
		e.Fail(errIncompleteDelivery(d.lost))
	case e.FilesDelivered && d.files&fileLeft == 0:
		*e, _ = r.rules.Decide(e.Path, e.Source, e.Destination, e)
	default:
		e.ignore()
		e.Withheld = d.files == 0
	}
}
