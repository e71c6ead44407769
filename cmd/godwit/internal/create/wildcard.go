package create

import (
	"context"
	"errors"
	"iter"
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// matcher decides whether a wildcard is a pattern or a literal name, and finds its matches.
type matcher struct {
	*invocation
	locator   *locator
	requests  *requestBuilder
	safeguard *safeguard
	// listed holds the entries that the last call of hasMatch found, or nil if they must be listed again.
	listed []*pb.Entry
}

// listing returns a request that lists every entry that might match a wildcard.
func (m *matcher) listing(w *address.Wildcard, to operand) (*pb.ListEntriesRequest, error) {
	from, err := m.locator.locateFolder(w.Folder, "SRC")
	if err != nil {
		return nil, err
	}
	isDeep := strings.Contains(w.Name, "/") || strings.Contains(w.Name, "**")
	return m.requests.listing(from, to, m.recursive || isDeep)
}

// expands reports whether w should be treated as a pattern: no entry has that literal name and at least one file
// matches. It retries during an outage, just as a transfer of the literal name would.
func (m *matcher) expands(ctx context.Context, s *session.Session, w *address.Wildcard, to operand) (bool, error) {
	ctx = client.WithRetryUnavailable(ctx, false) // retry here instead
	policy := retry.Policy{Retries: int(m.retries), Retryable: isTransient, Waiting: m.retryPrinter()}
	expands, err := retry.Get(ctx, policy, func() (bool, error) { return m.expandsNow(ctx, s, w, to) })
	if err != nil && ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	return expands, err
}

// isTransient reports whether a listing failed with a temporary error that the node did not already retry.
func isTransient(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && submit.WorthRetrying(e) && !e.Busy
}

// expandsNow is like expands, but does not retry.
func (m *matcher) expandsNow(ctx context.Context, s *session.Session, w *address.Wildcard, to operand) (bool, error) {
	listing, err := m.listing(w, to)
	if err != nil {
		return false, nil //nolint:nilerr // the use of the name reports it
	}
	if named, err := m.isName(ctx, s, listing.GetPlace(), w); named || err != nil {
		return false, ifUndecided(w, err)
	}
	matched, err := m.hasMatch(ctx, s, listing, w)
	return matched, ifUndecided(w, err)
}

// undecidedError wraps a listing error that made it impossible to tell which files a wildcard or source refers to.
type undecidedError struct{ error }

func (e undecidedError) Unwrap() error { return e.error }

// ifUndecided decides whether a failure to list the folder of wildcard w is fatal. It returns nil if the command can go
// on to treat w as a literal file name, in which case any real problem is reported when that name is used. It returns
// an undecidedError if that could wrongly report a missing file: when the error is temporary, or when w contains * and
// the folder cannot be listed.
func ifUndecided(w *address.Wildcard, err error) error {
	code := errcode.Code(client.CodeOf(err))
	unlistable := strings.HasPrefix(string(code), "list.") && code != errcode.NotFolder
	if code.Retryable() || (unlistable && w.HasStar) {
		return undecidedError{err}
	}
	return nil
}

// hasMatch reports whether any file in a listing matches w. Without --glob, it reports false if the listing contains
// the literal name.
func (m *matcher) hasMatch(ctx context.Context, s *session.Session, listing *pb.ListEntriesRequest, w *address.Wildcard) (bool, error) {
	literal := strings.TrimSuffix(w.Name, "/")
	scheme := place.SchemeOf(listing.GetPlace().GetUrl())
	selection := w.Filter(m.recursive).Compile()
	matched := false
	movesFiles := m.moves && !m.recursive
	skipsLinks := m.kind == rmCmd || movesFiles
	// On a file server, a non-recursive listing is read to its end, so that every symlink that stays gets a warning.
	leavesLinks := m.links == "" && skipsLinks
	toEnd := leavesLinks && !listing.GetRecursive() && scheme.ReadsUnchecked()
	for entry, err := range m.remember(m.candidates(ctx, s, listing)) {
		name := client.EntryPath(entry)
		named := name == w.Name || strings.HasPrefix(name, literal+"/")
		isLiteral := named && !m.glob
		if err != nil || isLiteral {
			return false, err
		}
		switch {
		case entry.GetDir() || !selection.SelectsPath(name):
		case entry.GetLink() && m.links == "skip":
		case entry.GetLink() && leavesLinks:
			m.warnOfLink(name)
		case entry.GetLink() && !m.recursive && !listing.GetFollowLinks(): // it matches only if it leads to a file
			listing.FollowLinks = true
			return m.hasMatch(ctx, s, listing, w)
		case entry.GetLink() && listing.GetFollowLinks() && entry.GetError() == nil: // broken, or a loop
		default:
			matched = true
		}
		if matched && !toEnd && name > w.Name+"/" {
			break
		}
	}
	if !matched && w.HasStar && !m.glob {
		m.warn("no files match %s", cli.Printable(w.Name))
	}
	return matched, nil
}

// remember yields entries. For cp without -r, it reads them to their end and keeps them for [matcher.recall], unless
// one is a symlink, which the copy must follow.
func (m *matcher) remember(entries iter.Seq2[*pb.Entry, error]) iter.Seq2[*pb.Entry, error] {
	return func(yield func(*pb.Entry, error) bool) {
		m.listed = nil
		var seen []*pb.Entry
		wanted := true
		keeps := m.kind == cpCmd && !m.recursive
		for entry, err := range entries {
			wanted = wanted && yield(entry, err)
			isPlain := err == nil && !entry.GetLink()
			if keeps = keeps && isPlain && len(seen) < maxMatches; keeps {
				seen = append(seen, entry)
			} else if !wanted {
				return
			}
		}
		if keeps {
			m.listed = seen
		}
	}
}

// recall is like candidates for the wildcard that was just found to match, but avoids a second listing if it can.
func (m *matcher) recall(ctx context.Context, s *session.Session, listing *pb.ListEntriesRequest) iter.Seq2[*pb.Entry, error] {
	if m.listed == nil {
		return m.candidates(ctx, s, listing)
	}
	return func(yield func(*pb.Entry, error) bool) {
		for _, entry := range m.listed {
			if !yield(entry, nil) {
				return
			}
		}
	}
}

func (m *matcher) warnOfFolder(name string) {
	m.warn("skipping folder %s; use -r to include it", cli.Printable(name))
}

func (m *matcher) warnOfLink(name string) {
	m.warn("skipping symlink %s; specify it without a wildcard to include it", cli.Printable(name))
}

// candidates lists the entries against which a wildcard is matched. A file that an interrupted move left under a
// temporary name is yielded under its original name.
func (m *matcher) candidates(ctx context.Context, s *session.Session, listing *pb.ListEntriesRequest) iter.Seq2[*pb.Entry, error] {
	scheme := place.SchemeOf(listing.GetPlace().GetUrl())
	return func(yield func(*pb.Entry, error) bool) {
		for entry, err := range s.Entries(ctx, listing) {
			if name, ok := m.interruptedMove(scheme, client.EntryPath(entry)); ok {
				if !m.recursive {
					m.warn("found %s left by an interrupted move; to recover %s, run that move again or use -r",
						cli.Printable(client.EntryPath(entry)), cli.Printable(name))
				}
				entry.RawPath = []byte(name)
			}
			if !yield(entry, err) {
				return
			}
		}
	}
}

// interruptedMove returns the original path of a file that an interrupted mv renamed to a temporary name. Moving the
// original path again completes the move.
func (m *matcher) interruptedMove(scheme place.Scheme, path string) (string, bool) {
	if !m.moves || scheme.HasBuckets() {
		return "", false
	}
	original, _, ok := place.ParseAside(path)
	return original, ok
}

// selects reports whether entry is a selected file, or an unreadable folder that may contain one.
func selects(selection *filter.Selection, entry *pb.Entry) bool {
	name := client.EntryPath(entry)
	if strings.HasSuffix(name, "/") {
		return entry.GetError() != nil && !selection.SkipsFolder(name)
	}
	return selection.SelectsPath(name)
}
