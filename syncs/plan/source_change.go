package plan

import (
	"fmt"
	"time"

	"godwit/transfer/namespace"
)

// SourceChange is the state of a sync whose index was built with a different source, such as yesterday's
// snapshot, or a different server or user on either side. The index still identifies the destination files
// that the sync owns. The change is complete once a run with deletions succeeds.
type SourceChange struct {
	// Pending is set while the index still holds versions from the old source. No run starts until
	// [Trust.Apply] has removed them.
	Pending bool `record:"pending"`
	// SameSource is set if the source folder is unchanged. SourceMoved and DestinationMoved are set if that
	// side has a different URL, server, user or disk.
	SameSource       bool `record:"same_source"`
	SourceMoved      bool `record:"source_moved"`
	DestinationMoved bool `record:"destination_moved"`
	// Predecessor names the sync that used the old source, until it is removed, or is "" if that was this
	// sync. Created, Index and Mounts describe the predecessor.
	Predecessor string    `record:"predecessor"`
	Created     time.Time `record:"predecessor_created"`
	Index       Table     `record:"index"`
	Mounts      []string  `record:"mounts"`
	// PredecessorCanceled is set if this change canceled an unfinished run of the predecessor.
	PredecessorCanceled bool `record:"predecessor_canceled"`
	// Files is the number of inherited files, and Limit is the number a run may delete without approval.
	// While Pending is set, both refer to an earlier, incomplete change.
	Files int64 `record:"files"`
	Limit int64 `record:"limit"`
}

// BlocksRuns reports whether runs must wait until the change is applied. c may be nil.
func (c *SourceChange) BlocksRuns() bool { return c != nil && (c.Pending || c.Predecessor != "") }

// MovesDestination reports whether the destination's server or user changed. c may be nil.
func (c *SourceChange) MovesDestination() bool { return c != nil && c.DestinationMoved }

// Applied returns the updated change after [Trust.Apply] has kept the given number of files in the index.
//
// If most of them are missing from the new source, the user may intend to merge both sources into one folder,
// so deleting them requires approval. Every deletion requires approval if the index mixes several sources
// because earlier deletions were held, or with [DeleteAll] at a new destination, whose files the user never
// agreed to delete.
func (c SourceChange) Applied(spec *Spec, files int64) *SourceChange {
	switch {
	case c.DestinationMoved && spec.Delete == DeleteAll:
		c.Limit = 0
	case c.Files == 0:
		c.Limit = files / 2
	case files > c.Files:
		// Suppose photos and then music are synced into one folder with --delete. Deleting the photos is
		// held, so the index has both. When the photos are synced again, the music may be less than half of
		// the index and would be deleted without approval. See syncactor's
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

// holds returns the reason that the deletions require approval, or "". c may be nil.
func (c *SourceChange) holds(deletions int64) string {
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

// IsSuccessorOf reports whether s is the same command as o with a different source. Named and scheduled syncs
// are never replaced.
func (s *Spec) IsSuccessorOf(o *Spec) bool {
	return s.Unnamed() && o.Unnamed() && s.SameDestination(o)
}

// Unnamed reports whether s was created by godwit sync, with a derived name and no schedule.
func (s *Spec) Unnamed() bool {
	return s.OneOff() && namespace.Plain(s.Name) == DeriveName(&s.Template)
}
