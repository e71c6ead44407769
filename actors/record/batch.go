package record

import (
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/tree"
)

// EncodeEntryCounts encodes the counts of a page.
func EncodeEntryCounts(c tree.Counts) *recordpb.EntryCounts {
	amount := func(a tree.Amount) *recordpb.EntryCounts_Amount {
		return &recordpb.EntryCounts_Amount{Files: a.Files, Bytes: a.Bytes}
	}
	out := &recordpb.EntryCounts{Pending: amount(c.Pending), Deletable: amount(c.Deletable)}
	for _, a := range c.Done {
		out.Done = append(out.Done, amount(a))
	}
	return out
}

// DecodeEntryCounts is the inverse of EncodeEntryCounts.
func DecodeEntryCounts(c *recordpb.EntryCounts) tree.Counts {
	amount := func(a *recordpb.EntryCounts_Amount) tree.Amount {
		return tree.Amount{Files: a.GetFiles(), Bytes: a.GetBytes()}
	}
	out := tree.Counts{Pending: amount(c.GetPending()), Deletable: amount(c.GetDeletable())}
	for i := range min(len(out.Done), len(c.GetDone())) {
		out.Done[i] = amount(c.GetDone()[i])
	}
	return out
}
