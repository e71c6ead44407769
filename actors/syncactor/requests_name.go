package syncactor

import (
	"context"
	"slices"
	"strings"

	"godwit/internal/caller"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// maxFamily limits how many existing syncs Name examines when it looks for one that matches a command. It considers
// only those with the same generated name prefix. Any others are still found, because their names are derived from
// their settings.
const maxFamily = 20

// Name returns the unqualified name of the sync that a command should use for a normalized spec; see [syncs.NameFor].
// A sync named spec.Name is also considered.
func (s *Requests) Name(ctx context.Context, spec *plan.Spec, command string) (string, error) {
	own := *spec
	own.Template.Site = s.Stores.For(ctx).SiteOf(&own.Template)
	prefix := caller.Qualify(ctx, syncs.FamilyPrefix(&own, command))
	known, _, err := s.List(ctx, prefix, maxFamily)
	if err != nil {
		return "", err
	}
	known = slices.DeleteFunc(known, func(other *syncs.State) bool { return !strings.HasPrefix(other.Spec.Name, prefix) })
	switch named, err := s.Get(ctx, own.Name); {
	case err == nil:
		known = append(known, named)
	case !errcode.Has(err, errcode.SyncNotFound):
		return "", err
	}
	for _, other := range known {
		switch list := other.Spec.LongList; {
		case list.Paths == 0: // checksums are not part of a sync's identity
		case list == own.LongList:
			other.Spec.Filter.Files = own.Filter.Files
		default:
			// Load the other sync's path list for comparison. A lost list is not an error: that sync then does not
			// match the command, and a different name is chosen.
			if err := s.readList(ctx, other); err != nil && !syncAt(other.Spec.Name).Unreadable(err) {
				return "", err
			}
		}
	}
	return syncs.NameFor(&own, command, known, s.OnDemand), nil
}
