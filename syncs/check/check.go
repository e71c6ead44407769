// Package check implements godwit check, a read-only comparison of two files or folders. It selects the same
// files as a sync.
package check

import (
	"cmp"
	"context"
	"slices"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// chunkSize is the number of paths that a comparison buffers at a time.
const chunkSize = 1000

// Spec holds the settings of a comparison.
type Spec struct {
	plan.Spec
	// OneWay ignores files and folders that exist only at the destination.
	OneWay bool
}

// Finding is the result of comparing one path. If Err is set, Result is unknown.
type Finding struct {
	Path   string
	Result plan.ComparisonResult
	Err    *errcode.Error
	// Link is true if the source is a symlink.
	Link bool
}

// Compare compares two files or folders using the filter and options in spec, without changing anything. It passes the
// findings to report in chunks. A missing destination counts as empty. The busy policy selects the errors to retry.
func Compare(
	ctx context.Context, backends *backend.Resolver, from, to backend.Location, spec Spec, busy retry.Policy, report func([]Finding) error,
) error {
	opts := backend.ListOptions{AnyIndex: spec.AnyIndex}
	describe := func(at backend.Location) (backend.Info, error) {
		return retry.Get(ctx, busy, func() (backend.Info, error) { return walk.Describe(ctx, backends, at, opts) })
	}
	source, err := describe(from)
	if err != nil {
		return atPlace(false, from, err)
	}
	destination, err := describe(to)
	if err == nil && destination.Dir && !source.Dir {
		to.Place = filetree.AsFolder(to).Below(source.Path)
		destination, err = describe(to)
	}
	exists := err == nil
	switch {
	case !exists && !backend.IsMissing(err):
		return atPlace(true, to, err)
	case exists && source.Dir != destination.Dir:
		e := errcode.Errorf(errcode.PathInvalid, "the source is a file, but the destination is a folder")
		if source.Dir {
			e.Message = "the source is a folder, but the destination is a file"
		}
		return report([]Finding{{Path: cmp.Or(source.Path, destination.Path), Err: e}})
	case source.Dir:
		c, err := newChecker(backends, filetree.AsFolder(from), filetree.AsFolder(to), spec, busy)
		if err != nil {
			return err
		}
		return c.compareFolders(ctx, report)
	case spec.Filter.Restricts():
		return errcode.Invalid(errcode.Filter, "filter", "filters cannot be used when the source is a single file")
	case !exists:
		return report([]Finding{{Path: source.Path, Result: plan.OnlyAtSource}})
	}
	c, err := newChecker(backends, from, to, spec, busy)
	if err != nil {
		return err
	}
	pair := plan.Entry{Source: new(c.source.Version(source)), Destination: new(c.destination.Version(destination))}
	found, err := c.compareFiles(ctx, []plan.Entry{pair})
	if err != nil {
		return err
	}
	found[0].Path = source.Path
	return report(found)
}

// checker compares two trees.
type checker struct {
	source, destination *filetree.Tree
	spec                *Spec
	rules               *plan.Rules
	pool                *filework.Pool
	busy                retry.Policy
}

// newChecker returns a checker for two locations, after applying the access rules to them.
func newChecker(backends *backend.Resolver, from, to backend.Location, spec Spec, busy retry.Policy) (*checker, error) {
	spec.Template.Source = from.End
	spec.Template.Destination = to.End
	rules := spec.Rules(1, time.Now())
	rules.OneWay = spec.OneWay
	if e := rules.Filter.Err(); e != nil {
		return nil, e
	}
	opts := filetree.SourceOptions(rules)
	opts.Follow = opts.Follow || !from.IsFolder()
	opts.Connections = spec.Template.Connections
	source, err := filetree.New(backends, from, opts)
	if err != nil {
		return nil, err
	}
	destination, err := filetree.New(backends, to, opts)
	if err != nil {
		return nil, err
	}
	source.Avoid(destination)
	source.Lister = filetree.Resuming(source.Lister, busy)
	destination.Lister = filetree.Resuming(destination.Lister, busy)
	pool := &filework.Pool{Trees: []*filetree.Tree{source, destination}, Connections: opts.Connections}
	pool.LoggedIn.Store(true) // both sides are listed before any file is read
	return &checker{source: source, destination: destination, spec: &spec, rules: rules, pool: pool, busy: busy}, nil
}

func (c *checker) compareFolders(ctx context.Context, report func([]Finding) error) (failure error) {
	var entries []plan.Entry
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
	add := func(e plan.Entry) {
		entries = append(entries, e)
		if len(entries) == chunkSize {
			flush()
		}
	}
	onFolderError := func(folderErr plan.FolderError) {
		switch {
		case folderErr.Folder != "":
			add(plan.Entry{Path: folderErr.Folder, Err: atEnd(folderErr.AtDestination, folderErr.Err)})
		case failure != nil:
		case folderErr.AtDestination:
			failure = atPlace(true, c.destination.Root, folderErr.Err)
		default:
			failure = atPlace(false, c.source.Root, folderErr.Err)
		}
	}
	lister := syncio.NewLister(c.source, c.destination, c.rules)
	lister.Folders = c.rules.EmptyDirs
	for e := range c.rules.Pairs(lister.ListSource(ctx, ""), lister.ListDestination(ctx, ""), lister.SourceFolders(ctx), onFolderError) {
		add(e)
		if failure != nil {
			break
		}
	}
	flush()
	return failure
}

// compareFiles returns a finding for each entry. It retries failed files according to the retry policy.
func (c *checker) compareFiles(ctx context.Context, entries []plan.Entry) ([]Finding, error) {
	found := make([]Finding, len(entries))
	var pending []int
	for i, e := range entries {
		found[i] = Finding{Path: e.Path, Err: e.Err, Link: e.Source != nil && e.Source.Kind == content.Link}
		if e.Err == nil {
			pending = append(pending, i)
		}
	}
	var attempted int
	var stopped error
	policy := c.busy
	policy.Progressed = func() bool { return len(pending) < attempted }
	mayRetry := backend.IsBusy
	if policy.Retryable != nil {
		mayRetry = policy.Retryable
	}
	_ = retry.Do(ctx, policy, func() error { // the error is in stopped or in a finding
		attempted = len(pending)
		stopped = c.judgeAll(ctx, entries, found, pending)
		pending = slices.DeleteFunc(pending, func(i int) bool { return found[i].Err == nil || !mayRetry(found[i].Err) })
		if stopped != nil || len(pending) == 0 {
			return stopped
		}
		return found[pending[0]].Err
	})
	return found, cmp.Or(stopped, context.Cause(ctx))
}

// judgeAll fills in the findings at the given indexes. A returned error applies to all files.
func (c *checker) judgeAll(ctx context.Context, entries []plan.Entry, found []Finding, indexes []int) error {
	paths := make([]string, len(indexes))
	for n, i := range indexes {
		paths[n] = entries[i].Path
	}
	failures, err := c.pool.Each(ctx, paths, func(ctx context.Context, it *filework.Item) (err error) {
		i := indexes[it.Index]
		found[i].Result, err = c.judge(it.Share(ctx, &entries[i]), it, &entries[i])
		return err
	})
	for n, i := range indexes {
		found[i].Err = failures[n]
	}
	return err
}

// atEnd annotates an error to show whether it came from the source or the destination.
func atEnd(destination bool, err error) *errcode.Error {
	e := *backend.AsError(err)
	if destination {
		e.Message = "destination: " + e.Message
	} else {
		e.Message = errcode.AboutSource(e.Message)
	}
	return &e
}

// atPlace is like atEnd for an error about a whole location, and also includes that location.
func atPlace(destination bool, at backend.Location, err error) *errcode.Error {
	shown := at.Redacted()
	if at.Scheme().IsLocal() {
		shown = chars.EscapeInvalid(at.Path())
	}
	e := *backend.AsError(err)
	e.Message = shown + ": " + e.Message
	return atEnd(destination, &e)
}
