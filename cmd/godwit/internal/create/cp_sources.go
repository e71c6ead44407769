package create

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"os"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/retry"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// maxMatches limits how many files wildcards may select without -r, because each file becomes a transfer.
	maxMatches = 100_000
	// maxTargets limits the number of paths when copying multiple sources, because they are compared in memory.
	maxTargets = 1_000_000
)

// sources holds the resolved arguments of cp or mv.
type sources struct {
	to operand
	// several reports whether there are multiple sources or a wildcard, in which case DST must be a folder.
	several bool
	files   []*file
	// folders holds a sync for each source folder. With -r, it also holds one for each wildcard.
	folders []*pb.Sync
	// overlap reports whether the result may depend on the order in which the folders are copied, because two of them
	// have a top-level name in common or one is inside DST. It is set by checkTargets.
	overlap bool
	// markers holds the wildcard matches that are empty objects standing in for folders. They are not copied.
	markers []marker
	// failures holds an error for each wildcard or -r source that could not be listed, and for each matching symlink
	// that leads outside its folder.
	failures []error
}

// sourceFinder resolves the arguments of cp or mv to files and folders.
type sourceFinder struct {
	*command
}

// addSource adds the file, folder or wildcard matches that arg refers to.
func (sf *sourceFinder) addSource(ctx context.Context, all *sources, arg string) error {
	from, err := sf.locator.locate(arg)
	if err != nil {
		return err
	}
	if err := sf.safeguard.checkMoveUnambiguous(ctx, arg, from, all.to); err != nil {
		return err
	}
	intoFolder := all.several || all.to.IsFolder()
	if url, ok := sf.wildcards.interruptedMove(from.Scheme(), from.URL()); ok && intoFolder {
		from = from.at(url) // the shell expanded a wildcard
	}
	w := sf.locator.wildcardOf(arg)
	namesOneFile := w == nil && !sf.recursive
	if from.isStream() || namesOneFile {
		all.files = append(all.files, &file{operands: &operands{from: from, to: all.to}})
		return nil
	}
	s, err := sf.Target.Session(ctx, sf.App)
	if err != nil {
		return err
	}
	if w != nil {
		switch expands, err := sf.wildcards.expandsSource(ctx, s, w, all.to); {
		case all.several && errors.As(err, new(undecidedError)):
			all.failures = append(all.failures, cli.WithLocation(err, from.redacted()))
			return nil
		case err != nil:
			return err
		case expands:
			all.several = true
			return sf.addMatches(ctx, s, all, w)
		}
	}

	isFolder := false
	if sf.recursive {
		isFolder, err = sf.isFolder(ctx, s, all, from)
	}
	switch {
	case all.several && errors.As(err, new(undecidedError)):
		all.failures = append(all.failures, err)
		return nil
	case err != nil:
		return err
	case !isFolder:
		all.files = append(all.files, &file{operands: &operands{from: from, to: all.to}})
		return nil
	case all.several && !from.IsFolder() && !strings.HasSuffix("/"+arg, "/."):
		// Copying a folder copies only its contents, so several folders would be merged in DST. Require a trailing
		// slash as confirmation, because the folders may come from a * that the shell expanded.
		return cli.WithAdvice(
			cli.Usagef("cannot copy folder %s along with other sources: the folder name would be lost", from.redacted()),
			"To keep folder names, use a quoted wildcard such as 'dir/*', or copy each folder "+
				"to DST/NAME. To merge their contents into DST, add a trailing slash to each.")
	}
	return sf.addFolder(ctx, all, arg, nil)
}

// isFolder reports whether a source of a recursive copy is a folder. A missing source is treated as a folder if it is
// the only source.
func (sf *sourceFinder) isFolder(ctx context.Context, s *session.Session, all *sources, from operand) (bool, error) {
	if from.IsFolder() || from.Scheme().TakesHTTPOptions() {
		return true, nil
	}
	if info, err := os.Stat(from.URL()); err == nil && sf.local() {
		return info.IsDir(), nil
	}
	from, err := sf.locator.locateFolder(from.typed, "SRC")
	if err != nil {
		return false, err
	}
	listing, err := sf.requests.listing(from.at(from.URL()+"/"), all.to, false)
	if err != nil {
		return false, err
	}
	err = sf.probeWithRetries(ctx, s, listing, len(all.failures) > 0)
	refusal, refused := errors.AsType[*client.Error](err)
	switch {
	case err == nil:
		return true, nil
	case ctx.Err() != nil:
		return false, context.Cause(ctx)
	case refused && submit.WorthRetrying(refusal):
		if sf.Detached() || sf.retryFor > 0 || !s.Embedded() { // a service may have a default for --retry-for
			return !all.several, nil // the job waits for the source
		}
		return false, undecidedError{cli.WithLocation(err, from.redacted())}
	}
	listing.Place.Url = strings.TrimSuffix(listing.GetPlace().GetUrl(), "/")
	_, err = inspect(ctx, s, listing.GetPlace())
	return err != nil && !all.several, nil // the copy reports the error
}

// probeWithRetries is like [probe], but retries an unavailable source unless the command is detached or an earlier
// source already used up the retries.
func (sf *sourceFinder) probeWithRetries(ctx context.Context, s *session.Session, listing *pb.ListEntriesRequest, spent bool) error {
	ctx = client.WithRetryUnavailable(ctx, false) // retry here instead
	policy := retry.Policy{Retryable: isTransient, Waiting: sf.retryPrinter()}
	if sf.retriesUnavailable() && !spent {
		policy.Retries = int(sf.retries)
	}
	return retry.Do(ctx, policy, func() error { return probe(ctx, s, listing) })
}

func (sf *sourceFinder) addFolder(ctx context.Context, all *sources, folder string, w *address.Wildcard, exclude ...string) error {
	if err := sf.checkRoute(folders); err != nil {
		return err
	}
	want, err := sf.syncs.singleRun(ctx, folder, all.to.typed, w)
	if err != nil {
		return err
	}
	want.Filter.Exclude = append(want.Filter.Exclude, exclude...)
	all.folders = append(all.folders, want)
	return nil
}

// literalPattern escapes a path for a filter.
var literalPattern = strings.NewReplacer(`\`, `\\`, "*", "[*]", "?", `\?`, "[", `\[`, "]", `\]`, "{", `\{`, "}", `\}`)

// addMatches adds the files that match a wildcard, excluding DST. Matches keep their paths relative to the wildcard's
// folder.
func (sf *sourceFinder) addMatches(ctx context.Context, s *session.Session, all *sources, w *address.Wildcard) error {
	folder, err := sf.locator.locateFolder(w.Folder, "SRC")
	if err != nil {
		return err
	}
	inside := sf.pathInside(folder, all.to)
	switch {
	case sf.recursive && inside != "":
		return sf.addFolder(ctx, all, w.Folder, w, "./"+literalPattern.Replace(inside))
	case sf.recursive:
		return sf.addFolder(ctx, all, w.Folder, w)
	}
	listing, err := sf.matchListing(w, all.to)
	if err != nil {
		return err
	}
	files := w.Filter(false).Compile()
	withFolders := w.Filter(true).Compile()
	markers := newMarkerFinder()
	for entry, err := range sf.wildcards.recall(ctx, s, listing) {
		name := client.EntryPath(entry)
		markers.observe(name)
		switch {
		case err != nil:
			return err
		case inside != "" && strings.HasPrefix(name, inside):
		case !selects(&files, entry):
			if skipped := matchingFolder(&withFolders, name); skipped != "" {
				sf.wildcards.warnOfFolder(skipped)
			}
		case entry.GetLink() && sf.links == "skip":
		case entry.GetLink() && entry.GetError() != nil:
			all.failures = append(all.failures, &cli.Error{Code: cli.CodeSomeFailed, Message: entryError(entry).Error()})
		case entry.GetError() != nil:
			return entryError(entry)
		case entry.GetLink() && sf.moves:
			sf.wildcards.warnOfLink(name)
		case entry.GetLink() && strings.HasPrefix(sf.links, "follow"):
			broken := "could not follow " + cli.Printable(name) + ": the symlink is broken or loops"
			all.failures = append(all.failures, &cli.Error{Code: cli.CodeSomeFailed, Message: broken})
		case entry.GetSpecial(), entry.GetLink():
			sf.warn("skipping %s: not a regular file", cli.Printable(name))
		case len(all.files) >= maxMatches:
			return cli.Usagef("more than %d files match; use -r", maxMatches)
		default:
			match := &file{operands: &operands{from: folder.at(urlIn(folder.URL(), name)), to: all.to, nameInFolder: name}}
			all.files = append(all.files, match)
			if entry.Size != nil && entry.GetSize() == 0 {
				markers.addEmpty(match, marker{listing.GetPlace(), entry})
			}
		}
	}
	all.files = markers.omit(all.files)
	all.markers = append(all.markers, markers.found...)
	return nil
}

// matchListing returns the request that lists the candidates for a wildcard without -r. Each match becomes a transfer, which
// can neither preserve a symlink nor move its target.
func (sf *sourceFinder) matchListing(w *address.Wildcard, to operand) (*pb.ListEntriesRequest, error) {
	needsSync := sf.links == "keep" || (sf.moves && sf.links != "skip")
	if needsSync && sf.isTyped("links") {
		return nil, cli.Usagef("--links %s requires -r", sf.links)
	}
	sf.expandedWildcard = true
	listing, err := sf.wildcards.listing(w, to)
	if err != nil {
		return nil, err
	}
	listing.FollowLinks = !sf.moves && sf.links != "skip"
	listing.FollowOutside = !sf.moves && sf.links == "follow-all"
	return listing, nil
}

// pathInside returns the destination's path relative to folder, with a trailing slash, or "" if it is not inside
// folder.
func (sf *sourceFinder) pathInside(folder, to operand) string {
	to, err := sf.locator.locateFolder(to.typed, "DST")
	outer := place.Of(urlIn(folder.URL(), ""))
	inner := place.Of(urlIn(to.URL(), ""))
	sameStore := to.remote == folder.remote && sf.places.Endpoint+sf.places.Profile == ""
	if err != nil || !sameStore || !outer.Contains(inner) {
		return ""
	}
	return strings.TrimPrefix(inner.Path(), outer.Path())
}

// matchingFolder returns the topmost folder in path that itself matches the filter, or "" if there is none.
func matchingFolder(selection *filter.Selection, path string) string {
	for i := range len(path) {
		if path[i] == '/' && selection.SelectsPath(path[:i+1]) {
			return path[:i+1]
		}
	}
	return ""
}

// urlIn joins path to a folder URL, which may or may not end with a slash.
func urlIn(folder, path string) string {
	return place.BelowURL(strings.TrimSuffix(folder, "/")+"/", path)
}

func entryError(entry *pb.Entry) error {
	return &cli.Error{
		Code:    entry.GetError().GetCode(),
		Message: cli.ShownPath(client.EntryPath(entry)) + ": " + cli.Printable(entry.GetError().GetMessage()),
	}
}

// checkTargets returns an error if two sources would be written to the same path in DST. It also drops duplicate files.
func (sf *sourceFinder) checkTargets(ctx context.Context, s *session.Session, all *sources) error {
	if len(all.files)+len(all.folders) < 2 {
		return nil
	}
	taken := targets{}
	spellings := sf.newSpellingCheck(s)
	writers := map[string]*pb.Sync{}
	claim := func(name string, m *pb.Sync) {
		all.overlap = all.overlap || cmp.Or(writers[name], m) != m
		writers[name] = m
	}
	for _, m := range all.folders {
		from := m.GetTemplate().GetSource()
		claim(resolvedFolder(from), m) // a repeated argument is the same sync
		all.overlap = all.overlap || strings.HasPrefix(resolvedFolder(from), resolvedFolder(m.GetTemplate().GetDestination()))
		for name, err := range sf.writtenPaths(ctx, s, m) {
			if err != nil {
				return err
			}
			top, _, _ := strings.Cut(name, "/")
			claim(filter.Fold(top), m)
			if _, err := taken.add(name, origin{urlIn(from.GetUrl(), name), from.GetRemote()}); err != nil {
				return err
			}
			if err := spellings.add(ctx, urlIn(m.GetTemplate().GetDestination().GetUrl(), name), m.GetTemplate()); err != nil {
				return err
			}
		}
	}
	var distinct []*file
	for _, f := range all.files {
		name, err := f.targetName()
		if err != nil {
			return err
		}
		repeated := false
		if !f.nameless { // server-chosen names are compared in inspectSources
			if repeated, err = taken.add(name, origin{f.request.Source, f.from.remote}); err != nil {
				return err
			}
		}
		if !repeated {
			distinct = append(distinct, f)
		}
	}
	all.files = distinct
	if len(all.folders) > 0 { // fileCopier compares the individual files with each other
		if err := spellings.addFiles(ctx, distinct); err != nil {
			return err
		}
	}
	return sf.checkChains(ctx, s, distinct)
}

// writtenPaths yields the paths that a sync run would write to an empty destination. Entries that cannot be listed are
// skipped; the run reports them.
func (sf *sourceFinder) writtenPaths(ctx context.Context, s *session.Session, m *pb.Sync) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		// Ignore the minimum age. Folders are copied one after another, so a file that is too new now may be old enough
		// by the time its folder is copied, and would then overwrite a file from another source.
		if sf.ifExists == "overwrite" && m.GetFilter().GetMinAge() != nil {
			m = proto.CloneOf(m)
			m.Filter.MinAge = nil
		}
		rules, e := translate.ToSyncRules(m)
		if e != nil {
			yield("", e)
			return
		}
		listing := &pb.ListEntriesRequest{
			Place:         m.GetTemplate().GetSource(),
			Recursive:     true,
			SortFirst:     m.GetSortFirst(),
			AnyIndex:      m.GetAnyIndex(),
			FollowLinks:   rules.Links.Follows(),
			FollowOutside: m.GetLinks() == pb.Sync_FOLLOW_ALL,
		}
		for entry, err := range sf.wildcards.candidates(ctx, s, listing) {
			if err != nil {
				if client.CodeOf(err) != string(errcode.SourceMissing) {
					yield("", err)
				}
				return
			}
			info := translate.ToInfo(entry)
			if entry.GetError() == nil && rules.Writes(info.Path, new(info.Version())) && !yield(info.Path, nil) {
				return
			}
		}
	}
}

// targets maps each path in the destination folder to its source.
type targets map[string]origin

type origin struct{ url, remote string }

// add records the source of a path. It fails if the path already has a different source.
func (t targets) add(path string, from origin) (repeated bool, err error) {
	first, repeated := t[path]
	switch {
	case repeated && first != from:
		return false, cli.Usagef("%s and %s have the same destination %s; copy one of them under a different name",
			operandAt(first.url).redacted(), operandAt(from.url).redacted(), cli.ShownPath(path))
	case len(t) >= maxTargets:
		return false, errTooManyTargets()
	}
	t[path] = from
	return repeated, nil
}

func errTooManyTargets() error {
	return cli.Usagef("too many source files (more than %d); copy one folder at a time with 'godwit cp -r'", maxTargets)
}
