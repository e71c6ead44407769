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

// maxFamily is how many syncs of one family are examined. Further ones are found by their derived names.
const maxFamily = 20

// Name returns the plain name of the sync with which a command does the work of a normalized spec; see
// [syncs.NameFor]. The name in spec is the one under which release 0.5.0 has recorded that work.
func (s *Requests) Name(ctx context.Context, spec *plan.Spec, command string) (string, error) {
	own := *spec
	own.Template.Site = s.Stores.For(ctx).SiteOf(&own.Template)
	prefix := caller.Qualify(ctx, syncs.FamilyPrefix(&own, command))
	known, _, err := s.List(ctx, prefix, maxFamily)
	if err != nil {
		return "", err
	}
	known = slices.DeleteFunc(known, func(other *syncs.State) bool { return !strings.HasPrefix(other.Spec.Name, prefix) })
	switch earlier, err := s.Get(ctx, own.Name); {
	case err == nil:
		known = append(known, earlier)
	case !errcode.Has(err, errcode.SyncNotFound):
		return "", err
	}
	for _, other := range known {
		switch list := other.Spec.LongList; {
		case list.Paths == 0: // checksums are no part of the identity
		case list == own.LongList:
			other.Spec.Filter.Files = own.Filter.Files
		default:
			// A sync that has lost its paths matches no command, so the work gets another name.
			if err := s.readList(ctx, other); err != nil && !syncAt(other.Spec.Name).Unreadable(err) {
				return "", err
			}
		}
	}
	return syncs.NameFor(&own, command, known, s.OnDemand), nil
}
