package create

import (
	"context"
	"strings"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// bracketed converts a name to a pattern that matches nothing else.
var bracketed = strings.NewReplacer("*", "[*]", "?", "[?]", "[", "[[]")

// removesMatches reports whether rm and mv read w as a pattern. Only the command line decides that: if it
// depended on which files exist, a repeated command would remove other files. A pattern that is also a
// name is a usage error. The endpoint is the wildcard's folder.
func (m *matcher) removesMatches(ctx context.Context, s *session.Session, folder *pb.Endpoint, w *address.Wildcard) (bool, error) {
	if m.glob || !w.HasStar {
		return m.glob, nil
	}
	named, err := m.isName(ctx, s, folder, w)
	if named {
		return false, cli.Usagef("%s is both a file name and a pattern; use '%s' for that file only, or --glob for all matches",
			cli.Printable(w.Name), cli.Printable(bracketed.Replace(w.Name)))
	}
	return err == nil, err
}

// expandsSource is like expands for a source of cp or mv.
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
		if expands, _ := m.expandsNow(ctx, s, w, to); expands { // only the warning depends on it
			m.warnOfName(w)
		}
		return false, nil
	}
	if err := m.safeguard.checkNotRoot(listing.GetPlace()); err != nil {
		return false, err
	}
	switch matched, err := m.hasMatch(ctx, s, listing, w); {
	case matched, !m.glob: // without a match, the source fails alone as a missing file
		return matched, ifUndecided(w, err)
	case err != nil:
		return false, err
	}
	return false, cli.WithLocation(errNoMatch, cli.Printable(w.Name))
}

func (m *matcher) warnOfName(w *address.Wildcard) {
	m.warn("%s contains no * and is treated as a literal name; use --glob to treat it as a pattern", cli.Printable(w.Name))
}
