// Package check compares two files or folders for godwit check, and changes nothing. It selects the files that a
// sync would copy.
package check

import (
	"cmp"
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/filetree"
	"godwit/storage/filework"
	"godwit/storage/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// chunkSize is how many paths a comparison holds at a time.
const chunkSize = 1000

// Finding is the result of comparing one path. If Err is set, Result is unknown.
type Finding struct {
	Path   string
	Result syncs.ComparisonResult
	Err    *errcode.Error
}

// Compare compares two files or folders with the filter and the options of spec, and changes nothing. It
// passes the findings to report, many at a time. A missing destination counts as empty.
func Compare(ctx context.Context, backends *backend.Resolver, from, to backend.Location, spec syncs.Spec, report func([]Finding) error) error {
	opts := backend.ListOptions{AnyIndex: spec.AnyIndex}
	source, err := walk.Describe(ctx, backends, from, opts)
	if err != nil {
		return atPlace(false, from, err)
	}
	destination, err := walk.Describe(ctx, backends, to, opts)
	if err == nil && destination.Dir && !source.Dir {
		to.Place = filetree.AsFolder(to).Below(source.Path)
		destination, err = walk.Describe(ctx, backends, to, opts)
	}
	exists := err == nil
	switch {
	case !exists && !filetree.IsMissing(err):
		return atPlace(true, to, err)
	case exists && source.Dir != destination.Dir:
		e := errcode.Errorf(errcode.PathInvalid, "the source is a file, but the destination is a folder")
		if source.Dir {
			e.Message = "the source is a folder, but the destination is a file"
		}
		return report([]Finding{{Path: cmp.Or(source.Path, destination.Path), Err: e}})
	case source.Dir:
		c, err := newChecker(backends, filetree.AsFolder(from), filetree.AsFolder(to), spec)
		if err != nil {
			return err
		}
		return c.compareFolders(ctx, report)
	case spec.Filter.Restricts():
		return errcode.Invalid(errcode.Filter, "filter", "a filter selects among the files of a folder, but the source is a file")
	case !exists:
		return report([]Finding{{Path: source.Path, Result: syncs.OnlyAtSource}})
	}
	c, err := newChecker(backends, from, to, spec)
	if err != nil {
		return err
	}
	pair := syncs.Entry{Source: new(c.source.Version(source)), Destination: new(c.destination.Version(destination))}
	found, err := c.compareFiles(ctx, []syncs.Entry{pair})
	if err != nil {
		return err
	}
	found[0].Path = source.Path
	return report(found)
}

// checker compares two trees.
type checker struct {
	source, destination *filetree.Tree
	spec                *syncs.Spec
	rules               *syncs.Rules
	pool                *filework.Pool
}

// newChecker applies the access rules to two locations.
func newChecker(backends *backend.Resolver, from, to backend.Location, spec syncs.Spec) (*checker, error) {
	spec.Template.Source = from.End
	spec.Template.Destination = to.End
	rules := spec.Rules(1, time.Now())
	if e := rules.Filter.Err(); e != nil {
		return nil, e
	}
	opts := filetree.Options{
		Follow:      spec.Links == syncs.LinksFollow || !from.IsFolder(),
		AnyIndex:    spec.AnyIndex,
		SortFirst:   spec.SortFirst,
		Connections: spec.Template.Connections,
	}
	source, err := filetree.New(backends, from, opts)
	if err != nil {
		return nil, err
	}
	destination, err := filetree.New(backends, to, opts)
	if err != nil {
		return nil, err
	}
	pool := &filework.Pool{Trees: []*filetree.Tree{source, destination}, Connections: opts.Connections}
	pool.LoggedIn.Store(true) // both places are listed before any file is read
	return &checker{source: source, destination: destination, spec: &spec, rules: rules, pool: pool}, nil
}

func (c *checker) compareFolders(ctx context.Context, report func([]Finding) error) (failure error) {
	var entries []syncs.Entry
	flush := func() {
		var found []Finding
		if failure == nil {
			found, failure = c.compareFiles(ctx, entries)
		}
		if failure == nil {
			failure = report(found)
		}
		entries = entries[:0]
	}
	add := func(e syncs.Entry) {
		entries = append(entries, e)
		if len(entries) == chunkSize {
			flush()
		}
	}
	onFolderError := func(folderErr syncs.FolderError) {
		switch {
		case folderErr.Folder != "":
			add(syncs.Entry{Path: folderErr.Folder, Err: atEnd(folderErr.AtDestination, folderErr.Err)})
		case failure != nil:
		case folderErr.AtDestination:
			failure = atPlace(true, c.destination.Root, folderErr.Err)
		default:
			failure = atPlace(false, c.source.Root, folderErr.Err)
		}
	}
	lister := syncio.NewLister(c.source, c.destination, c.rules)
	for e := range c.rules.Pairs(lister.ListSource(ctx, ""), lister.ListDestination(ctx, ""), lister.SourceFolders(ctx), onFolderError) {
		add(e)
		if failure != nil {
			break
		}
	}
	flush()
	return failure
}

// compareFiles returns a finding for each entry.
func (c *checker) compareFiles(ctx context.Context, entries []syncs.Entry) ([]Finding, error) {
	found := make([]Finding, len(entries))
	paths := make([]string, len(entries))
	for i, e := range entries {
		paths[i] = e.Path
	}
	failures, err := c.pool.Each(ctx, paths, func(ctx context.Context, it *filework.Item) (err error) {
		if e := &entries[it.Index]; e.Err == nil {
			found[it.Index].Result, err = c.judge(it.Share(ctx, e), it, e)
		}
		return err
	})
	for i, e := range entries {
		found[i].Path = e.Path
		found[i].Err = cmp.Or(e.Err, failures[i])
	}
	return found, err
}
