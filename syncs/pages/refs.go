package pages

import (
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/plan"
)

// RefProto returns the stored form of a reference.
func RefProto(ref plan.PageRef) *recordpb.PageRef {
	return &recordpb.PageRef{Name: ref.Name, Last: []byte(ref.Last), Pages: ref.Pages, Counts: CountsProto(ref.Counts)}
}

// RefOf is the inverse of [RefProto]. It returns the zero value for nil.
func RefOf(p *recordpb.PageRef) plan.PageRef {
	return plan.PageRef{
		Name:   p.GetName(),
		Last:   string(p.GetLast()),
		Pages:  p.GetPages(),
		Counts: CountsOf(p.GetCounts()),
	}
}

// TableProto returns the stored form of a table.
func TableProto(table plan.Table) (refs []*recordpb.PageRef) {
	for _, ref := range table {
		refs = append(refs, RefProto(ref))
	}
	return refs
}

// TableOf is the inverse of [TableProto].
func TableOf(refs []*recordpb.PageRef) (table plan.Table) {
	for _, p := range refs {
		table = append(table, RefOf(p))
	}
	return table
}

// CountsProto returns the stored form of counts.
func CountsProto(c plan.Counts) *recordpb.Counts {
	p := &recordpb.Counts{
		PendingFiles:    c.Pending.Files,
		PendingBytes:    c.Pending.Bytes,
		DeletableFiles:  c.Deletable.Files,
		DeletableBytes:  c.Deletable.Bytes,
		SkippedLinks:    c.SkippedLinks,
		SkippedSpecial:  c.SkippedSpecial,
		SkippedArchived: c.SkippedArchived,
		Spared:          c.SkippedDeletions,
		Stripped:        c.Stripped,
		Outdated:        c.Outdated,
		ComparedBytes:   c.ComparedBytes,
		Withheld:        c.Withheld,
		Unpaired:        c.Unpaired,
		VerifiedFiles:   c.Verified,
		BlockedFiles:    c.Blocked,
		MisnamedFiles:   c.Misnamed,
		Arrived:         c.Arrived,
		Removable:       c.Removable,
		Removing:        c.Removing,
		Removed:         c.Removed,
		UnremovedBytes:  c.UnremovedBytes,
		RenamedFiles:    c.Renamed.Files,
		RenamedBytes:    c.Renamed.Bytes,
	}
	for _, done := range c.Done {
		p.DoneFiles = append(p.DoneFiles, done.Files)
		p.DoneBytes = append(p.DoneBytes, done.Bytes)
	}
	return p
}

// CountsOf is the inverse of [CountsProto]. It returns the zero value for nil.
func CountsOf(p *recordpb.Counts) plan.Counts {
	c := plan.Counts{
		Pending:          plan.Amount{Files: p.GetPendingFiles(), Bytes: p.GetPendingBytes()},
		Deletable:        plan.Amount{Files: p.GetDeletableFiles(), Bytes: p.GetDeletableBytes()},
		SkippedLinks:     p.GetSkippedLinks(),
		SkippedSpecial:   p.GetSkippedSpecial(),
		SkippedArchived:  p.GetSkippedArchived(),
		SkippedDeletions: p.GetSpared(),
		Stripped:         p.GetStripped(),
		Outdated:         p.GetOutdated(),
		ComparedBytes:    p.GetComparedBytes(),
		Withheld:         p.GetWithheld(),
		Unpaired:         p.GetUnpaired(),
		Verified:         p.GetVerifiedFiles(),
		Blocked:          p.GetBlockedFiles(),
		Misnamed:         p.GetMisnamedFiles(),
		Arrived:          p.GetArrived(),
		Removable:        p.GetRemovable(),
		Removing:         p.GetRemoving(),
		Removed:          p.GetRemoved(),
		UnremovedBytes:   p.GetUnremovedBytes(),
		Renamed:          plan.Amount{Files: p.GetRenamedFiles(), Bytes: p.GetRenamedBytes()},
	}
	for i := range min(len(c.Done), len(p.GetDoneFiles()), len(p.GetDoneBytes())) {
		c.Done[i] = plan.Amount{Files: p.GetDoneFiles()[i], Bytes: p.GetDoneBytes()[i]}
	}
	return c
}
