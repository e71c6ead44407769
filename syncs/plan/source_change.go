package plan

import (
	"fmt"
	"time"

	"godwit/transfer/namespace"
)

// SourceChange records that a sync now uses a different source folder, server or user. It is kept until a full run with --delete
// succeeds.
type SourceChange struct {
	// Pending is set until the saved state has been updated for the new source.
	Pending bool `record:"pending"`
	// SameSource is set if the source folder is unchanged. SourceMoved and DestinationMoved are set if that
	// side has a different URL, server, user or disk.
	SameSource       bool `record:"same_source"`
	SourceMoved      bool `record:"source_moved"`
	DestinationMoved bool `record:"destination_moved"`
	// Predecessor is the name of the sync that this one replaces. It is cleared once that sync is removed. Created,
	// Index and Mounts hold that sync's creation time, index and mount points.
	Predecessor string    `record:"predecessor"`
	Created     time.Time `record:"predecessor_created"`
	Index       Table     `record:"index"`
	Mounts      []string  `record:"mounts"`
	// Extras is the state of the extra files for the index that the sync continues with.
	Extras Extras `record:"extras"`
	// PredecessorCanceled is set if the replaced sync was still running and had to be canceled.
	PredecessorCanceled bool `record:"predecessor_canceled"`
	// Files is the number of files synced before the source changed. Limit is how many files a run may delete without
	// approval. Both are computed when the change is applied, so while Pending is set they describe the previous
	// change, if any.
	Files int64 `record:"files"`
	Limit int64 `record:"limit"`
}

// BlocksRuns reports whether the change must be applied before the sync can run. c may be nil.
func (c *SourceChange) BlocksRuns() bool { return c != nil && (c.Pending || c.Predecessor != "") }

// MovesDestination reports whether the destination's server or user changed. c may be nil.
func (c *SourceChange) MovesDestination() bool { return c != nil && c.DestinationMoved }

// Applied returns a copy of c for use once the saved state has been updated for the new source. It sets the number of
// files that a run may delete without approval. files is the number of previously synced files.
func (c SourceChange) Applied(spec *Spec, files int64) *SourceChange {
	switch {
	case c.DestinationMoved && spec.Delete == DeleteAll:
		// The destination has changed, and the user never agreed to delete the files there, so require approval for any
		// deletion.
		c.Limit = 0
	case c.Files == 0:
		// Require approval if most files are missing from the new source, because the user may have meant to merge the
		// two sources.
		c.Limit = files / 2
	case files > c.Files:
		// The destination holds files from several sources, such as photos and music. One source may account for less
		// than half of the files, so require approval for any deletion. See syncactor's
		// TestSyncsThatFillOneFolderDoNotDeleteEachOthersFiles.
		c.Limit = 0
	default:
		c.Limit = min(c.Limit, files/2)
	}
	c.Files = files
	c.Pending = false
	c.Index = nil
	return &c
}

func (c *SourceChange) approvalReason(deletions int64) string {
	if c == nil || deletions <= c.Limit {
		return ""
	}
	if c.Files == 0 && !c.DestinationMoved {
		return ""
	}
	if c.SameSource {
		return fmt.Sprintf("server or user changed: would delete %s not found at the source", CountedFiles(deletions))
	}
	return fmt.Sprintf("source changed: would delete %s not found in the new source; "+
		"to merge both sources into this folder, omit --delete", CountedFiles(deletions))
}

// SameDestination reports whether two normalized specs in the same namespace write to the same folder, even if the
// address of its remote has changed.
func (s *Spec) SameDestination(o *Spec) bool {
	return SameFolder(s.Template.LocatedDestination(), o.Template.LocatedDestination())
}

// IsSuccessorOf reports whether s replaces o, which is the case if both are unnamed and have the same destination.
func (s *Spec) IsSuccessorOf(o *Spec) bool {
	return s.Unnamed() && o.Unnamed() && s.SameDestination(o)
}

// Unnamed reports whether s was created by "godwit sync" without a name or schedule.
func (s *Spec) Unnamed() bool {
	return s.OneOff() && namespace.Plain(s.Name) == DeriveName(&s.Template)
}
