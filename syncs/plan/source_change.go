package plan

import (
	"fmt"
	"time"

	"godwit/transfer/namespace"
)

// SourceChange tracks a sync whose source folder, or whose server or user on either side, has changed since it last ran. The
// saved state is kept, since it still shows which destination files the sync wrote. The change is complete once the sync has
// succeeded, including its deletions.
type SourceChange struct {
	// Pending is set until the old source's file versions have been cleared from the saved state. The sync cannot run until then.
	Pending bool `record:"pending"`
	// SameSource is set if the source folder is unchanged. SourceMoved and DestinationMoved are set if that
	// side has a different URL, server, user or disk.
	SameSource       bool `record:"same_source"`
	SourceMoved      bool `record:"source_moved"`
	DestinationMoved bool `record:"destination_moved"`
	// Predecessor is the name of the sync that this one replaces. It is empty once that sync is removed, or if there is none.
	// Created, Index and Mounts are copied from it.
	Predecessor string    `record:"predecessor"`
	Created     time.Time `record:"predecessor_created"`
	Index       Table     `record:"index"`
	Mounts      []string  `record:"mounts"`
	// PredecessorCanceled is set if the replaced sync was still running and had to be canceled.
	PredecessorCanceled bool `record:"predecessor_canceled"`
	// Files is the number of files copied from the old source, and Limit is how many may be deleted without approval. While Pending
	// is set, both still describe the previous source change, if it was incomplete.
	Files int64 `record:"files"`
	Limit int64 `record:"limit"`
}

// BlocksRuns reports whether the sync must wait for the source change to be applied before it can run. c may be nil.
func (c *SourceChange) BlocksRuns() bool { return c != nil && (c.Pending || c.Predecessor != "") }

// MovesDestination reports whether the destination's server or user changed. c may be nil.
func (c *SourceChange) MovesDestination() bool { return c != nil && c.DestinationMoved }

// Applied returns the state after the source change has been applied. files is the number of previously synced files.
//
// If most of them are missing from the new source, the user may intend to merge both sources, so deleting them requires approval.
// Every deletion requires approval if the files came from several earlier sources. The same goes for --delete=all at a new
// destination, whose files the user never agreed to delete.
func (c SourceChange) Applied(spec *Spec, files int64) *SourceChange {
	switch {
	case c.DestinationMoved && spec.Delete == DeleteAll:
		c.Limit = 0
	case c.Files == 0:
		c.Limit = files / 2
	case files > c.Files:
		// Suppose photos and then music are synced into one folder with --delete, and deleting the photos is never approved. When the
		// photos are synced again, the music may be less than half of the files and would be deleted without approval. See
		// syncactor's TestSyncsThatFillOneFolderDoNotDeleteEachOthersFiles.
		c.Limit = 0
	default:
		c.Limit = min(c.Limit, files/2)
	}
	c.Files = files
	c.Pending = false
	c.Index = nil
	return &c
}

// approvalReason returns the reason that the deletions require approval, or "" if they do not. c may be nil.
func (c *SourceChange) approvalReason(deletions int64) string {
	if c == nil || (c.Files == 0 && !c.DestinationMoved) || deletions <= c.Limit {
		return ""
	}
	if c.SameSource {
		return fmt.Sprintf("server or user changed: would delete %s not found at the source", CountedFiles(deletions))
	}
	return fmt.Sprintf("source changed: would delete %s not found in the new source; "+
		"to merge both sources into this folder, omit --delete", CountedFiles(deletions))
}

// SameDestination reports whether two normalized specs in one namespace write to the same folder, even if its
// remote has moved.
func (s *Spec) SameDestination(o *Spec) bool {
	return SameFolder(s.Template.LocatedDestination(), o.Template.LocatedDestination())
}

// IsSuccessorOf reports whether s replaces o because both write to the same destination. Named and scheduled syncs are never
// replaced.
func (s *Spec) IsSuccessorOf(o *Spec) bool {
	return s.Unnamed() && o.Unnamed() && s.SameDestination(o)
}

// Unnamed reports whether s was created by godwit sync, with a derived name and no schedule.
func (s *Spec) Unnamed() bool {
	return s.OneOff() && namespace.Plain(s.Name) == DeriveName(&s.Template)
}
