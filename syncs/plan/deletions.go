package plan

import "fmt"

// The default limit holds back deletions of more than a tenth of the destination, unless they are
// few.
const (
	defaultMaxPercent = 10
	fewDeletions      = 100
)

// EmptySource is the reason to hold back deletions if the listing of the source has no selected file.
const EmptySource = "the source is empty"

// MaxDelete is the limit above which deletions wait for approval. The zero value is the default.
type MaxDelete struct {
	// Files, if not nil, is the limit as a number of files. Percent, if not nil, is the limit as a
	// percentage of the destination's files.
	Files   *int64   `record:"max_delete_files"`
	Percent *float64 `record:"max_delete_percent"`
	// Off removes the limit, and allows deletions even if the source is empty.
	Off bool `record:"max_delete_off"`
	// SourceChange is not a setting. A run sets it after the source or a server has changed, because a
	// stricter limit then applies; see [SourceChange.Applied].
	SourceChange *SourceChange
}

// Listed counts the selected files in the listings of a run.
type Listed struct {
	Source      int64 `record:"source_files"`
	Destination int64 `record:"destination_files"`
}

// Verdict is the decision on the deletions of a run.
type Verdict uint8

// The verdicts.
const (
	// Proceed: the files may be deleted.
	Proceed Verdict = iota
	// Refused means that nothing is deleted, because the listing of the source may be wrong.
	// Approval has no effect.
	Refused
	// Held: the deletions wait for approval.
	Held
)

// Deletions decides whether the entries with the action Delete may be executed. It is called after
// all other actions have ended. The argument complete reports whether both listings were complete.
// Files that wait for a deletion to make room do not hold it back. The reason is "" for Proceed.
func Deletions(limit MaxDelete, counts Counts, listed Listed, complete bool) (v Verdict, reason string) {
	n := counts.Deletable.Files
	switch {
	case n == 0:
		return Proceed, ""
	case !complete:
		// A user moves a file into a folder of the source that the run cannot list. The run sees that the old
		// path is gone, and does not see the new one. Deleting the old copy would leave the destination
		// without the file, so the run deletes nothing. TestNext shows this in the case "a folder error".
		return Refused, "a listing was incomplete"
	case counts.Done[Failed].Files > counts.Blocked+counts.Misnamed || counts.Pending.Files > 0:
		// A user renames a file at the source, and the copy under the new name fails. Deleting the old name
		// would leave the destination without the file. Blocked files do not count, because they can be copied
		// only after the deletions; for misnamed files, see [Entry.Misnamed]. TestNext shows this in the case
		// "a failure prevents deletions".
		return Refused, "not all files were copied"
	case limit.Off:
		return Proceed, ""
	case listed.Source == 0:
		// The disk of the source is not mounted, so its folder is listed as empty, without an error. The
		// default limit allows 100 deletions, so the run would delete a small destination completely. The
		// deletions wait for approval instead. TestDeletionLimits shows this.
		return Held, EmptySource
	}
	if reason := limit.SourceChange.holds(n); reason != "" {
		return Held, reason
	}
	percent := 100 * float64(n) / float64(max(listed.Destination, n))
	switch {
	case limit.Files != nil && n > *limit.Files:
		return Held, fmt.Sprintf("%s would be deleted, more than the limit of %d", CountedFiles(n), *limit.Files)
	case limit.Percent != nil && percent > *limit.Percent:
		return Held, fmt.Sprintf("%d of %s would be deleted, more than the limit of %g %%", n, CountedFiles(listed.Destination), *limit.Percent)
	case limit.Files == nil && limit.Percent == nil && n > fewDeletions && percent > defaultMaxPercent:
		return Held, fmt.Sprintf("%d of %d files would be deleted, more than %d %%", n, listed.Destination, defaultMaxPercent)
	}
	return Proceed, ""
}

// Deletes reports whether the runs of a sync delete files.
func (s *Spec) Deletes() bool { return s.Delete != "" && !s.DryRun }
