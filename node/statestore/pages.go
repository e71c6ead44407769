package statestore

import (
	"context"
	"slices"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/pages"
)

// checkPages reports index pages that belong to deleted syncs. It cannot misreport a newly created sync, because a sync
// is recorded before its first page is written, and the records are read after the pages are listed.
func (c *checker) checkPages(ctx context.Context) error {
	if c.Pages == nil {
		return nil
	}
	for _, s := range c.syncs {
		if err := c.checkIndex(ctx, s); err != nil {
			return err
		}
	}
	if c.SkipLeftovers {
		return nil
	}
	owners, err := pages.Owners(ctx, c.Pages)
	if err != nil {
		return err
	}
	for _, owner := range owners {
		s, readable, err := c.readSync(ctx, owner.Name)
		if err != nil {
			return err
		}
		if !readable || (s != nil && pagePrefix(s) == owner.Prefix) {
			continue
		}
		f := Finding{Severity: SeverityWarning, Subject: owner.Prefix, Detail: "orphaned index pages from a deleted sync"}
		if c.Repair {
			err := pages.Open(c.Pages, owner.Prefix).Remove(ctx)
			f.Removed = err == nil
			if err != nil {
				f.Detail += "; failed to delete: " + err.Error()
			}
		}
		c.report.Findings = append(c.report.Findings, f)
	}
	return nil
}

// checkIndex reads a sync's index and reports lost pages, unless a run replaced the index in the meantime.
func (c *checker) checkIndex(ctx context.Context, s *recordpb.Sync) error {
	index := pages.TableOf(s.GetIndex())
	lost := int64(0)
	for page, err := range pages.Open(c.Pages, pagePrefix(s)).Pages(ctx, index, pages.Query{}) {
		if pages.IsLost(err) {
			lost += page.Ref.Pages
		} else if err != nil {
			return err
		}
	}
	if lost == 0 {
		return nil
	}
	now, _, err := c.readSync(ctx, s.GetId())
	if err == nil && slices.Equal(index, pages.TableOf(now.GetIndex())) {
		c.addFinding(SeverityWarning, recordKey(kindSync, s.GetId()),
			"%d of %d index pages are missing or damaged; the next run compares the affected files from scratch", lost, index.Len())
	}
	return err
}

// readSync returns nil for a sync that does not exist or is not readable.
func (c *checker) readSync(ctx context.Context, name string) (s *recordpb.Sync, readable bool, err error) {
	one, err := readOne(ctx, c.Records, recordKey(kindSync, name))
	if err != nil || one == nil {
		return nil, err == nil, err
	}
	s = syncOf(one.Record)
	return s, s != nil, nil
}

func pagePrefix(s *recordpb.Sync) string {
	return pages.Prefix(s.GetId(), record.FromTimestamp(s.GetCreated()))
}
