package api

import (
	pb "godwit/protos/godwit/v1"
)

// changes holds the last seen progress of each watched transfer, so that newly stored byte ranges can be reported.
type changes map[string]*pb.Progress

// since returns the byte ranges stored since t was last seen, and whether t has restarted in the meantime. It removes
// finished transfers from c.
func (c changes) since(t *pb.Transfer) (added []*pb.Range, restarted bool) {
	before := c[t.GetId()]
	now := t.GetProgress()
	switch t.GetStatus() {
	case pb.Transfer_COMPLETED, pb.Transfer_CANCELED, pb.Transfer_FAILED:
		delete(c, t.GetId())
	default:
		c[t.GetId()] = now
	}
	if before == nil {
		return now.GetRanges(), false
	}
	newGeneration := before.GetGeneration() != now.GetGeneration() && before.GetGeneration() > 0
	if before.GetRestarts() != now.GetRestarts() || newGeneration {
		return now.GetRanges(), true
	}
	return without(now.GetRanges(), before.GetRanges()), false
}

// without returns the parts of ranges that others does not cover. Both slices are sorted.
func without(ranges, others []*pb.Range) []*pb.Range {
	var out []*pb.Range
	for _, r := range ranges {
		from := r.GetOffset()
		end := r.GetOffset() + r.GetLength()
		for len(others) > 0 && from < end {
			other := others[0].GetOffset()
			otherEnd := others[0].GetOffset() + others[0].GetLength()
			if other >= end {
				break
			}
			if other > from {
				out = append(out, &pb.Range{Offset: from, Length: other - from})
			}
			from = max(from, otherEnd)
			if otherEnd > end {
				break // it covers some of the next range too
			}
			others = others[1:]
		}
		if from < end {
			out = append(out, &pb.Range{Offset: from, Length: end - from})
		}
	}
	return out
}
