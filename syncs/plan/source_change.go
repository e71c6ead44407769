package plan

import (
	"fmt"
	"time"

	"godwit/transfer/namespace"
)

// SourceChange is the state of a sync whose index was made with another source, such as the snapshot
// of the day before, or with another server or user at either end. The index still shows which files at
// the destination belong to the sync. The change is over when a run that deletes has succeeded.
type SourceChange struct {
	// Pending means that the index still has the versions of the other source. No run starts until
	// [Trust.Apply] has removed them.
	Pending bool `record:"pending"`
	// SameSource means that the source is the same folder as before. SourceMoved and DestinationMoved
	// mean that an end has another URL, server or user, or that the index belongs to another disk.
	SameSource       bool `record:"same_source"`
	SourceMoved      bool `record:"source_moved"`
	DestinationMoved bool `record:"destination_moved"`
	// Predecessor is the sync that had the other source, until it is removed; "" for the sync itself.
	// Created, Index and Mounts are those of the predecessor.
	Predecessor string    `record:"predecessor"`
	Created     time.Time `record:"predecessor_created"`
	Index       Table     `record:"index"`
	Mounts      []string  `record:"mounts"`
	// PredecessorCanceled means that an unfinished run of the predecessor was canceled for this change.
	PredecessorCanceled bool `record:"predecessor_canceled"`
	// Files is the number of files that were taken over, and Limit is how many files a run may delete
	// without approval. While Pending is set, they are those of an earlier change that is not over.
	Files int64 `record:"files"`
	Limit int64 `record:"limit"`
}

// BlocksRuns reports whether runs must wait for work that the change needs. The change may be nil.
func (c *SourceChange) BlocksRuns() bool { return c != nil && (c.Pending || c.Predecessor != "") }

// MovesDestination reports whether the destination has another server or user. The change may be nil.
func (c *SourceChange) MovesDestination() bool { return c != nil && c.DestinationMoved }

// Applied returns the change after [Trust.Apply] has left a number of files in the index.
//
// A new source that lacks most of those files may be meant to fill the same folder, and not to replace
// the other source, so such deletions need approval. If an earlier source has added files while its own
// deletions were outstanding, the index is a mixture, and every deletion needs approval. So does every
// deletion of [DeleteAll] at a destination that has moved, because nobody has chosen it for the files there.
func (c SourceChange) Applied(spec *Spec, files int64) *SourceChange {
	switch {
	case c.DestinationMoved && spec.Delete == DeleteAll:
		c.Limit = 0
	case c.Files == 0:
		c.Limit = files / 2
	case files > c.Files:
		// A user syncs photos and then music into one folder, both with --delete. The deletion of the photos
		// is held, but the music is copied, so the index has both. When the user syncs the photos again, the
		// music may be less than half of the index, and would be deleted without approval.
		// TestSyncsThatFillOneFolderDoNotDeleteEachOthersFiles in package syncactor shows this.
		c.Limit = 0
	default:
		c.Limit = min(c.Limit, files/2)
	}
	c.Files = files
	c.Pending = false
	c.Index = nil
	return &c
}

// holds returns why a number of deletions need approval, "" if they do not. The change may be nil.
func (c *SourceChange) holds(deletions int64) string {
	if c == nil || (c.Files == 0 && !c.DestinationMoved) || deletions <= c.Limit {
		return ""
	}
	if c.SameSource {
		return fmt.Sprintf("a server or a user has changed, and %s would be deleted that the source lacks", CountedFiles(deletions))
	}
	return fmt.Sprintf("the source has changed, and %s would be deleted that the new source lacks; "+
		"if both sources are meant to fill this folder, omit --delete", CountedFiles(deletions))
}

// SameDestination reports whether two normalized specs of a namespace write to the same folder, which
// may have moved with its remote.
func (s *Spec) SameDestination(o *Spec) bool {
	return SameFolder(s.Template.LocatedDestination(), o.Template.LocatedDestination())
}

// IsSuccessorOf reports whether a sync stands for the same command as another, with only the source
// changed. Syncs with a name or a schedule are meant to stay.
func (s *Spec) IsSuccessorOf(o *Spec) bool {
	return s.Unnamed() && o.Unnamed() && s.SameDestination(o)
}

// Unnamed reports whether a sync stands for the command sync: it has a derived name and no schedule.
func (s *Spec) Unnamed() bool {
	return s.OneOff() && namespace.Plain(s.Name) == DeriveName(&s.Template)
}
