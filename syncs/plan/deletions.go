package plan

import "fmt"

// By default, deleting more than 10% of the destination requires approval, unless only a few files are
// affected.
const (
	defaultMaxPercent = 10
	fewDeletions      = 100
)

// EmptySource is the reason given when deletions require approval because no files were found in the source.
const EmptySource = "the source is empty"

// MaxDelete is the limit above which deletions require approval. The zero value selects the default limit.
type MaxDelete struct {
	// Files, if not nil, is the limit as a number of files. Percent, if not nil, is the limit as a
	// percentage of the destination's files.
	Files   *int64   `record:"max_delete_files"`
	Percent *float64 `record:"max_delete_percent"`
	// Off disables the limit and allows deletions even if the source is empty.
	Off bool `record:"max_delete_off"`
	// SourceChange, if not nil, imposes a stricter limit because the source or a server has changed. It is set internally.
	SourceChange *SourceChange
}

// Listed counts the files in the source and destination that match the filter.
type Listed struct {
	Source      int64 `record:"source_files"`
	Destination int64 `record:"destination_files"`
}

// DeletionResult specifies whether a sync may delete files.
type DeletionResult uint8

// DeletionResult values.
const (
	// Proceed allows the deletions.
	Proceed DeletionResult = iota
	// Refused blocks the deletions because the source listing may be wrong. Approval does not override it.
	Refused
	// Held blocks the deletions until they are approved.
	Held
)

// Deletions decides whether the planned deletions are safe, once all other actions have finished. complete reports whether both
// folders were listed without errors.
func Deletions(limit MaxDelete, counts Counts, listed Listed, complete bool) (v DeletionResult, reason string) {
	n := counts.Deletable.Files
	switch {
	case n == 0:
		return Proceed, ""
	case !complete:
		// A file may have been moved into a source folder that could not be listed. Deleting its old copy
		// would leave the destination without the file, so delete nothing. See TestNext, case "a folder
		// error".
		return Refused, "a listing was incomplete"
	case counts.Done[Failed].Files > counts.Blocked+counts.Misnamed || counts.Pending.Files > 0:
		// A file may have been renamed at the source and failed to copy under its new name. Deleting the old copy would leave the
		// destination without the file, so delete nothing. See TestNext, case "a failure prevents deletions". Blocked files do not count,
		// because they can be copied only after the deletions.
		return Refused, "not all files were copied"
	case limit.Off:
		return Proceed, ""
	case listed.Source == 0:
		// An unmounted source disk looks like an empty folder. The default limit allows 100 deletions, which
		// would wipe a small destination, so require approval. See TestDeletionLimits.
		return Held, EmptySource
	}
	if reason := limit.SourceChange.approvalReason(n); reason != "" {
		return Held, reason
	}
	percent := 100 * float64(n) / float64(max(listed.Destination, n))
	switch {
	case limit.Files != nil && n > *limit.Files:
		return Held, fmt.Sprintf("%s would be deleted, more than the limit of %d", CountedFiles(n), *limit.Files)
	case limit.Percent != nil && percent > *limit.Percent:
		return Held, fmt.Sprintf("%d of %s would be deleted, more than the limit of %g %%", n, CountedFiles(listed.Destination), *limit.Percent)
	case limit.Files != nil, limit.Percent != nil: // the user's limit replaces the default
	case n > fewDeletions && percent > defaultMaxPercent:
		return Held, fmt.Sprintf("%d of %d files would be deleted, more than %d %%", n, listed.Destination, defaultMaxPercent)
	}
	return Proceed, ""
}

// Deletes reports whether the sync deletes files at the destination.
func (s *Spec) Deletes() bool { return s.Delete != "" && !s.DryRun }
