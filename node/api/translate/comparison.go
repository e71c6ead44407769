package translate

import (
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/check"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// ToSelection validates a request's file filter and connection limit, and returns them as an otherwise empty sync spec.
func ToSelection(filter *pb.SyncFilter, connections int32) (spec plan.Spec, e *errcode.Error) {
	if connections < 0 {
		return spec, errcode.Invalid(errcode.Field, "connections", "number of connections must not be negative")
	}
	spec.Template.Connections = int(connections)
	if e := checkValues(filter, "sync.filter"); e != nil {
		return spec, e
	}
	syncFields.Decode(&spec, &pb.Sync{Filter: filter})
	spec.Filter.Files = filter.GetFiles()
	e = spec.NormalizeFilter()
	return spec, e
}

// ToComparison returns the settings for a comparison, without its source and destination.
func ToComparison(m *pb.ComparePlacesRequest) (plan.Spec, *errcode.Error) {
	spec, e := ToSelection(m.GetFilter(), m.GetConnections())
	spec.SortFirst = m.GetSortFirst()
	spec.AnyIndex = m.GetAnyIndex()
	spec.EmptyDirs = m.EmptyDirs
	if m.GetLinks() != pb.Sync_LINKS_UNSPECIFIED {
		spec.Links = plan.LinkMode(m.GetLinks().String())
	}
	switch {
	case m.GetContent():
		spec.Compare = plan.CompareChecksum
	case m.GetTrustTimes():
		spec.Compare = plan.CompareVersion
	}
	return spec, e
}

// Differences adds the findings to counts, and returns a message for each difference.
func Differences(findings []check.Finding, counts *pb.ComparisonCounts) (differences []*pb.Difference) {
	for _, f := range findings {
		m := &pb.Difference{Path: validText(f.Path), RawPath: rawPath(f.Path)}
		switch {
		case f.Err != nil:
			counts.Failed++
			m.Kind = pb.Difference_FAILED
			m.Error = ErrorMessage(f.Err)
		case f.Result == plan.OnlyAtSource:
			counts.Missing++
			m.Kind = pb.Difference_MISSING
		case f.Result == plan.OnlyAtDestination:
			counts.Extra++
			m.Kind = pb.Difference_EXTRA
		case f.Result == plan.Different:
			counts.Differing++
			m.Kind = pb.Difference_DIFFERS
		case f.Result == plan.EqualByTime:
			counts.Equal++
			counts.EqualByTime++
		case f.Result == plan.Equal:
			counts.Equal++
		case f.Result == plan.NotCompared:
			counts.Skipped++
			counts.SkippedLinks = new(counts.GetSkippedLinks())
			if f.Link {
				*counts.SkippedLinks++
			}
		}
		if m.GetKind() != pb.Difference_KIND_UNSPECIFIED {
			differences = append(differences, m)
		}
	}
	return differences
}
