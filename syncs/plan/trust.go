package plan

import (
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Trust specifies which recorded file versions are still valid after a sync's source or server has changed.
type Trust struct{ Source, Destination TrustLevel }

// TrustLevel selects which recorded file versions are trusted.
type TrustLevel uint8

// TrustLevel values.
const (
	NoVersions TrustLevel = iota
	// HashedVersions trusts versions whose ETag is a content hash, which is valid on any server.
	HashedVersions
	AllVersions
)

// Trust returns which of the saved file versions are still valid.
func (c *SourceChange) Trust(spec *Spec) Trust {
	evidence := func(e place.End, moved bool) TrustLevel {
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

func (e TrustLevel) includes(v *content.Version) bool {
	// Some servers use an all-zero ETag for every object without a known hash.
	digits, _, _ := strings.Cut(content.TagChecksum(v.ETag).Digits, "-")
	return e == AllVersions || (e == HashedVersions && strings.Trim(digits, "0") != "")
}

// Apply returns the entries of previously synced files, clearing any state that is no longer valid. The destination version is
// always kept, because it shows whether the sync wrote the file.
func (t Trust) Apply(entries []Entry) (own []Entry) {
	for _, e := range entries {
		if e.Unclaimed {
			own = append(own, Entry{Path: e.Path, Unclaimed: true})
		}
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
		// A file in the new source may have the same size and time as the old one but different content. Clear the time and ETag to
		// force a comparison. See TestSourceChangeForcesComparison.
		if !sameDestination || !t.Source.includes(&synced.Source) {
			synced.Superseded = synced.isArrival()
			synced.Source = content.Version{Kind: synced.Source.Kind, Size: synced.Source.Size, Mode: synced.Source.Mode}
		}
		own = append(own, Entry{Path: e.Path, Synced: &synced, Outcome: Unchanged})
	}
	return own
}
