package syncio

import (
	"cmp"
	"context"
	"io"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

const (
	// directPage is how many paths a comparison holds at a time.
	directPage = 1000
	// directRetries is how often a file is retried while a user waits for the result.
	directRetries = 3
)

// Finding is the result of comparing one path. If Err is set, Result is unknown.
type Finding struct {
	Path   string
	Result syncs.ComparisonResult
	Err    *errcode.Error
}

// newDirect returns a Syncer for work without a record, whose locations have yet to pass the access rules.
// If a location is a file, its path is "".
func newDirect(backends *backend.Resolver, from, to backend.Location, spec syncs.Spec) (*Syncer, error) {
	spec.Template.Source = from.End
	spec.Template.Destination = to.End
	spec.Template.Retries = directRetries
	spec.IfExists = request.IfExistsFail // so that files are compared even where a copy would be cheaper
	s := &Syncer{
		backends: backends,
		Backoff:  func(failures int) time.Duration { return time.Duration(failures) * time.Second },
		spec:     &spec,
		rules:    spec.Rules(1, time.Now()),
	}
	if e := s.rules.Filter.Err(); e != nil {
		return nil, e
	}
	follow := spec.Links == syncs.LinksFollow || !from.IsFolder()
	var err error
	if s.source, err = newEnd(backends, from, follow); err != nil {
		return nil, err
	}
	if s.destination, err = newEnd(backends, to, follow); err != nil {
		return nil, err
	}
	for _, x := range []*end{s.source, s.destination} {
		x.anyIndex = spec.AnyIndex
		x.sortFirst = spec.SortFirst
		x.connections = spec.Template.Connections
	}
	return s, nil
}

// asFolder returns a valid location with the URL of a folder.
func asFolder(at backend.Location) backend.Location {
	if folder, e := place.ParseFolder(at.URL(), "url"); e == nil {
		at.Place = folder
	}
	return at
}

// Compare compares two files or folders with the filter and the options of spec, and changes nothing. It
// passes the findings to report, a page at a time. A missing destination counts as empty.
func Compare(ctx context.Context, backends *backend.Resolver, from, to backend.Location, spec syncs.Spec, report func([]Finding) error) error {
	opts := backend.ListOptions{AnyIndex: spec.AnyIndex}
	source, err := walk.Describe(ctx, backends, from, opts)
	if err != nil {
		return atPlace(false, from, err)
	}
	destination, err := walk.Describe(ctx, backends, to, opts)
	if err == nil && destination.Dir && !source.Dir {
		to.Place = asFolder(to).Below(source.Path)
		destination, err = walk.Describe(ctx, backends, to, opts)
	}
	exists := err == nil
	switch {
	case !exists && !isMissing(err):
		return atPlace(true, to, err)
	case exists && source.Dir != destination.Dir:
		e := errcode.Errorf(errcode.PathInvalid, "the source is a file, but the destination is a folder")
		if source.Dir {
			e.Message = "the source is a folder, but the destination is a file"
		}
		return report([]Finding{{Path: cmp.Or(source.Path, destination.Path), Err: e}})
	case source.Dir:
		s, err := newDirect(backends, asFolder(from), asFolder(to), spec)
		if err != nil {
			return err
		}
		return s.compareFolders(ctx, report)
	case spec.Filter.Restricts():
		return errcode.Invalid(errcode.Filter, "filter", "a filter selects among the files of a folder, but the source is a file")
	case !exists:
		return report([]Finding{{Path: source.Path, Result: syncs.OnlyAtSource}})
	}
	s, err := newDirect(backends, from, to, spec)
	if err != nil {
		return err
	}
	pair := syncs.Entry{Source: new(s.source.version(source)), Destination: new(s.destination.version(destination))}
	found, err := s.comparePage(ctx, []syncs.Entry{pair})
	if err != nil {
		return err
	}
	found[0].Path = source.Path
	return report(found)
}

// atEnd adds to an error which of the two places it concerns.
func atEnd(destination bool, err error) *errcode.Error {
	e := *backend.AsError(err)
	if destination {
		e.Message = "destination: " + e.Message
	} else {
		e.Message = "source: " + e.Message
	}
	return &e
}

// atPlace is like atEnd for an error of a whole place, and also names that place.
func atPlace(destination bool, at backend.Location, err error) *errcode.Error {
	shown := at.Shown()
	if at.Scheme().IsLocal() {
		shown = chars.EscapeInvalid(at.Path())
	}
	e := *backend.AsError(err)
	e.Message = shown + ": " + e.Message
	return atEnd(destination, &e)
}

func (s *Syncer) compareFolders(ctx context.Context, report func([]Finding) error) (failure error) {
	var entries []syncs.Entry
	flush := func() {
		var found []Finding
		if failure == nil {
			found, failure = s.comparePage(ctx, entries)
		}
		if failure == nil {
			failure = report(found)
		}
		entries = entries[:0]
	}
	add := func(e syncs.Entry) {
		entries = append(entries, e)
		if len(entries) == directPage {
			flush()
		}
	}
	onFolderError := func(folderErr syncs.FolderError) {
		switch {
		case folderErr.Folder != "":
			add(syncs.Entry{Path: folderErr.Folder, Err: atEnd(folderErr.AtDestination, folderErr.Err)})
		case failure != nil:
		case folderErr.AtDestination:
			failure = atPlace(true, s.destination.folder, folderErr.Err)
		default:
			failure = atPlace(false, s.source.folder, folderErr.Err)
		}
	}
	for e := range s.rules.Pairs(s.ListSource(ctx, ""), s.ListDestination(ctx, ""), s.SourceFolders(ctx), onFolderError) {
		add(e)
		if failure != nil {
			break
		}
	}
	flush()
	return failure
}

// comparePage returns a finding for each entry.
func (s *Syncer) comparePage(ctx context.Context, entries []syncs.Entry) ([]Finding, error) {
	s.loggedIn.Store(true) // both ends have been listed
	found := make([]Finding, len(entries))
	readable := func(e *syncs.Entry) bool { return e.Err == nil }
	err := s.newPage(entries, Hooks{}).run(ctx, entries, readable, func(t *task, ctx context.Context) (err error) {
		found[t.index].Result, err = t.judge(ctx)
		return err
	})
	for i, e := range entries {
		found[i].Path = e.Path
		found[i].Err = e.Err
	}
	return found, err
}

// judge compares the two files of the entry.
func (t *task) judge(ctx context.Context) (_ syncs.ComparisonResult, err error) {
	if t.Path != "" {
		if e := syncs.CheckListed(t.source.scheme, t.Path); e != nil {
			return syncs.Undecided, e
		}
	}
	if err := t.connect(ctx); err != nil {
		return syncs.Undecided, err
	}
	if t.Source, err = t.source.refine(ctx, t.Path, t.listed); err != nil {
		return syncs.Undecided, atEnd(false, err)
	}
	if t.Destination, err = t.destination.refine(ctx, t.Path, t.listedDestination); err != nil {
		return syncs.Undecided, atEnd(true, err)
	}
	verdict, e := t.rules.Judge(t.Source, t.Destination)
	if e != nil {
		return verdict, e
	}
	if verdict != syncs.Undecided {
		return verdict, nil
	}

	t.listed = cmp.Or(t.listed, t.Source)
	c := t.newComparison(evidence.Likely)
	t.acceptTimes(c)
	if t.rules.Compare == syncs.CompareChecksum || t.Source.Size < 0 || t.Destination.Size < 0 {
		c.Need = evidence.Digest
	}
	switch verdict, err := c.Run(ctx); {
	case err != nil:
		return syncs.Undecided, atEnd(c.Copy.Failed, err)
	case verdict == evidence.Equal:
		return syncs.Equal, nil
	case verdict != evidence.EqualByTime:
		return syncs.Different, nil
	}
	// A time says nothing about a file that nobody can read.
	for _, x := range []*end{t.source, t.destination} {
		if err := x.checkReadable(ctx, t.Path, t.Source.Size); err != nil {
			return syncs.Undecided, atEnd(x == t.destination, err)
		}
	}
	return syncs.EqualByTime, nil
}

// refine returns the exact version of a listed file. If listed is nil, it looks for a file that the
// listing may have omitted.
func (x *end) refine(ctx context.Context, path string, listed *content.Version) (*content.Version, error) {
	rules := syncs.Rules{DestinationScheme: x.scheme}
	switch {
	case listed == nil && rules.MayHide(path) && x.hiddenPart(path) == "":
		return x.stat(ctx, path)
	case listed == nil, exact(listed), listed.Kind != content.Regular:
		return listed, nil
	}
	info, err := x.describe(ctx, path)
	if err != nil {
		return nil, err
	}
	return new(described(listed, x.version(info))), nil
}

// checkReadable reads one byte of a file.
func (x *end) checkReadable(ctx context.Context, path string, size int64) error {
	req := x.at(path).Request()
	switch {
	case size == 0:
	case x.scheme.OverHTTP(): // a web server may have no ranges
		req.Length = 1
	default: // an FTP connection is lost unless the file is read to its end
		req.Offset = size - 1
	}
	resp, err := x.backend.Open(ctx, req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, io.LimitReader(resp.Body, 2))
	return err
}
