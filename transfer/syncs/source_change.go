package syncs

import (
	"fmt"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/namespace"
)

// SourceChange is the state of a sync whose index was made with another source, such as the snapshot
// of the day before. The index still shows which files at the destination belong to the sync. The
// change is over when a run that deletes has succeeded.
type SourceChange struct {
	// Pending means that the index still has the versions of the other source. No run starts until
	// [ForgetSource] has removed them.
	Pending bool
	// Predecessor is the sync that had the other source, until it is removed; "" for the sync itself.
	// Created, Index and Mounts are those of the predecessor.
	Predecessor string
	Created     time.Time
	Index       Table
	Mounts      []string
	// Files is the number of files that were taken over, and Limit is how many files a run may delete
	// without approval. While Pending is set, they are those of an earlier change that is not over.
	Files, Limit int64
}

// NextSourceChange returns the change with which the sync gets another source.
func (s *State) NextSourceChange() *SourceChange {
	var next SourceChange
	if s.SourceChange != nil {
		next = *s.SourceChange
	}
	next.Pending = true
	return &next
}

// Handover returns the change with which another sync takes over from this one.
func (s *State) Handover() *SourceChange {
	next := s.NextSourceChange()
	next.Predecessor = s.Spec.Name
	next.Created = s.Created
	next.Index = s.Index
	if last := s.Last(); last != nil {
		next.Mounts = last.Mounts
	}
	return next
}

// Settling reports whether runs must wait for work that the change needs. The change may be nil.
func (c *SourceChange) Settling() bool { return c != nil && (c.Pending || c.Predecessor != "") }

// Applied returns the change after [ForgetSource] has left a number of files in the index.
//
// A new source that lacks most of those files may be meant to fill the same folder, and not to replace
// the other source, so such deletions need approval. If an earlier source has added files while its own
// deletions were outstanding, the index is a mixture, and every deletion needs approval.
func (c SourceChange) Applied(files int64) *SourceChange {
	switch {
	case c.Files == 0:
		c.Limit = files / 2
	case files > c.Files:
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
	if c == nil || c.Files == 0 || deletions <= c.Limit {
		return ""
	}
	return fmt.Sprintf("the source has changed, and %s would be deleted that the new source lacks; "+
		"if both sources are meant to fill this folder, omit --delete", files(deletions))
}

// ForgetSource returns the entries of an index that belong to the sync, without the versions of their
// source. Those prove nothing about another source, so the next run compares the content.
func ForgetSource(entries []Entry) (own []Entry) {
	for _, e := range entries {
		if e.Synced == nil {
			continue
		}
		synced := *e.Synced
		synced.Source = content.Version{Kind: synced.Source.Kind, Size: synced.Source.Size, Mode: synced.Source.Mode}
		own = append(own, Entry{Path: e.Path, Synced: &synced, Outcome: Unchanged})
	}
	return own
}

// SameDestination reports whether two normalized specs write to the same folder.
func (s *Spec) SameDestination(o *Spec) bool {
	_, a, _ := strings.Cut(ends(&s.Template), "\x00")
	_, b, _ := strings.Cut(ends(&o.Template), "\x00")
	return a == b
}

// Succeeds reports whether a sync stands for the same command as another, with only the source
// changed. Syncs with a name or a schedule are meant to stay.
func (s *Spec) Succeeds(o *Spec) bool {
	return s.unnamed() && o.unnamed() && s.SameDestination(o)
}

// unnamed reports whether a sync stands for a command: it has a derived name and no schedule.
func (s *Spec) unnamed() bool {
	return namespace.Plain(s.Name) == DeriveName(&s.Template) && s.Every == 0 && s.Cron == ""
}
