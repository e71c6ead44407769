package create

import (
	"context"
	"strings"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// bracketed escapes a name so that it matches only itself as a pattern.
var bracketed = strings.NewReplacer("*", "[*]", "?", "[?]", "[", "[[]")

// removesMatches reports whether rm and mv treat w as a pattern. This depends only on the command line: if it depended
// on which files exist, repeating a command could remove different files. A pattern that is also an existing name is a
// usage error. folder is the wildcard's folder.
func (m *matcher) removesMatches(ctx context.Context, s *session.Session, folder *pb.Endpoint, w *address.Wildcard) (bool, error) {
	if m.glob || !w.HasStar {
		return m.glob, nil
	}
	named, err := m.isName(ctx, s, folder, w)
	if named {
		return false, cli.Usagef("%s is both a file name and a pattern; use %s for that file only, or --glob for all matches",
			cli.Printable(w.Name), cli.Quote(bracketed.Replace(w.Name)))
	}
	return err == nil, err
}

// expandsSource reports whether a cp or mv source that contains wildcard characters should be treated as a pattern
// rather than as a literal name. The rules are stricter for mv, because it removes the matches.
func (m *matcher) expandsSource(ctx context.Context, s *session.Session, w *address.Wildcard, to operand) (bool, error) {
	if !m.moves {
		return m.expands(ctx, s, w, to)
	}
	listing, err := m.listing(w, to)
	if err != nil {
		return false, err
	}
	isPattern, err := m.removesMatches(ctx, s, listing.GetPlace(), w)
	if err != nil {
		return false, err
	}
	if !isPattern {
		if expands, _ := m.expandsNow(ctx, s, w, to); expands { // only used for the warning
			m.warnOfName(w)
		}
		return false, nil
	}
	if err := m.safeguard.checkNotRoot(listing.GetPlace()); err != nil {
		return false, err
	}
	switch matched, err := m.hasMatch(ctx, s, listing, w); {
	case matched, !m.glob: // without a match, only this source fails, as a missing file
		return matched, ifUndecided(w, err)
	case err != nil:
		return false, err
	}
	return false, cli.WithLocation(errNoMatch, cli.Printable(w.Name))
}

func (m *matcher) warnOfName(w *address.Wildcard) {
	m.warn("%s contains no * and is treated as a literal name; use --glob to treat it as a pattern", cli.Printable(w.Name))
}
