package plan

import (
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Trust says which versions in an index can still be compared with a listing after a [SourceChange].
type Trust struct{ Source, Destination Evidence }

// Evidence selects versions of one end.
type Evidence uint8

// The kinds of evidence.
const (
	NoVersions Evidence = iota
	// HashedVersions are those whose ETag is a hash of the content, which holds on any server.
	HashedVersions
	AllVersions
)

// Trust returns the versions that still hold for a sync with the given settings.
func (c *SourceChange) Trust(spec *Spec) Trust {
	evidence := func(e place.End, moved bool) Evidence {
		switch {
		case !moved:
			return AllVersions
		case e.Scheme().HasBuckets():
			return HashedVersions
		}
		return NoVersions
	}
	trust := Trust{Destination: evidence(spec.Template.Destination, c.DestinationMoved)}
	if c.SameSource {
		trust.Source = evidence(spec.Template.Source, c.SourceMoved)
	}
	return trust
}

func (e Evidence) includes(v *content.Version) bool {
	// Some servers give all objects without a known hash the same tag of zeros.
	digits, _, _ := strings.Cut(content.TagChecksum(v.ETag).Digits, "-")
	return e == AllVersions || (e == HashedVersions && strings.Trim(digits, "0") != "")
}

// Apply returns the entries of an index that belong to the sync. Unless both versions of an entry
// still hold, it loses that of its source, so that the next run compares the content. The version of
// the destination stays, because it shows whether the file there is the sync's own.
func (t Trust) Apply(entries []Entry) (own []Entry) {
	for _, e := range entries {
		if e.Synced == nil || e.Removed {
			continue
		}
		synced := *e.Synced
		sameDestination := t.Destination.includes(&synced.Destination)
		if !sameDestination {
			synced.HasCRC64 = false
			synced.CRC64 = 0
			synced.Verified = 0
			synced.Arrived = 0
			synced.Announced = false
			synced.Proven = false
		}
		// The sync gets another source, such as the next snapshot of a tree, in which a file has the same size
		// and time but other content. With the recorded version, the file would count as unchanged and its
		// copy would stay stale. A version without time and ETag makes the run compare the content.
		// TestForgottenSourceProvesNothing shows this.
		if !sameDestination || !t.Source.includes(&synced.Source) {
			synced.Superseded = synced.isArrival()
			synced.Source = content.Version{Kind: synced.Source.Kind, Size: synced.Source.Size, Mode: synced.Source.Mode}
		}
		own = append(own, Entry{Path: e.Path, Synced: &synced, Outcome: Unchanged})
	}
	return own
}
