package walk

import (
	"context"
	"errors"
	"iter"
	"net/http"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Place lists a folder as [backend.Lister] does. If the URL does not end in a slash and names a
// file, the listing consists of that file. A URL without a bucket lists the buckets.
func Place(ctx context.Context, backends *backend.Resolver, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	if at.IsAllBuckets() {
		return buckets(ctx, backends, at, opts)
	}
	return listPlace(ctx, backends, at, opts, new(bool))
}

// Describe returns information about the file that [Place] would list, with its name as the path. For a folder it sets
// only Dir. A URL that ends in a slash is assumed to be a folder, without a request.
func Describe(ctx context.Context, backends *backend.Resolver, at backend.Location, opts backend.ListOptions) (backend.Info, error) {
	if !at.IsFolder() {
		isFile := false
		for first, err := range listPlace(ctx, backends, at, opts, &isFile) {
			if isFile || first.Path == "" {
				return first, err
			}
			break
		}
	}
	return backend.Info{Dir: true}, nil
}

// listPlace implements [Place]. If the URL refers to a file, it sets isFile before yielding that file.
func listPlace(ctx context.Context, backends *backend.Resolver, at backend.Location, opts backend.ListOptions, isFile *bool) iter.Seq2[backend.Info, error] {
	where, e := place.ParseFolder(at.URL(), "url")
	if e != nil {
		return Fail(e)
	}
	folder := at
	folder.Place = where
	b, err := backends.Resolve(folder)
	if err != nil {
		return Fail(err)
	}
	lister, ok := b.(backend.Lister)
	if !ok {
		return Fail(errcode.Errorf(errcode.URLScheme, "cannot list %s:// URLs", where.Scheme().Name))
	}
	return func(yield func(backend.Info, error) bool) {
		var failure error
		begun := false
		for entry, err := range lister.List(ctx, folder, opts) {
			cannotOpen := !begun && entry.Path == "" && concernsFolder(err)
			if cannotOpen && ctx.Err() == nil && !at.IsFolder() {
				failure = err
				break
			}
			begun = true
			if !yield(entry, err) {
				return
			}
		}
		if failure == nil {
			return
		}
		switch file, err := statFile(ctx, backends, at, where, failure); {
		case err != nil:
			yield(backend.Info{}, err)
		case file.Path > opts.After:
			*isFile = true
			yield(file, nil)
		}
	}
}

// statFile describes the file at a URL that could not be listed as a folder. The argument failure
// is the listing's error, which statFile returns if there is no such file.
func statFile(ctx context.Context, backends *backend.Resolver, at backend.Location, place place.Place, failure error) (backend.Info, error) {
	name := path.Base(place.Path())
	code := backend.AsError(failure).Code
	if !slices.Contains(refusalsOfFiles, code) || !safeName(name) {
		return backend.Info{}, failure
	}
	b, err := backends.Resolve(at)
	if err != nil {
		return backend.Info{}, err
	}
	var file backend.Info
	if place.Scheme().TakesHTTPOptions() {
		file, err = statPage(ctx, b, at, code != errcode.SourceMissing && path.Ext(name) == "")
	} else if file, err = b.Stat(ctx, at); err == nil && file.Size < 0 && file.ModTime.IsZero() {
		return file, failure // the server did not confirm that the file exists
	}
	if errors.Is(err, backend.ErrNotPermitted) && errors.Is(failure, backend.ErrNoKeys) {
		file, err = findInParent(ctx, b.(backend.Lister), at, name)
	}
	switch {
	case errors.Is(err, storage.ErrNotFolder):
		return file, errcode.Errorf(errcode.SourceMissing, "no such file or folder")
	case err != nil && (code == errcode.NotFolder || !concernsFolder(err)):
		return file, err
	case errcode.IsMissing(failure) && isDenied(err): // the listing only showed that there is no such folder
		return file, err
	case err != nil, file.Dir:
		return file, failure
	}
	file.Path = name
	return file, nil
}

// findInParent looks up an object by listing its parent, for credentials that may list objects but not stat them.
func findInParent(ctx context.Context, lister backend.Lister, at backend.Location, name string) (backend.Info, error) {
	parent, _ := place.ParentURL(at.URL())
	at.Place = place.Of(parent)
	_, lastRune := utf8.DecodeLastRuneInString(name)
	for entry, err := range lister.List(ctx, at, backend.ListOptions{After: name[:len(name)-lastRune]}) {
		if entry.Path == name || entry.Path == "" {
			return entry, err
		}
		if entry.Path > name {
			break
		}
	}
	return backend.Info{}, backend.MissingSource(nil)
}

// isDenied reports whether err is an "access denied" error. It returns false for nil.
func isDenied(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	if ok && e.Code == errcode.Status && !errors.Is(err, backend.ErrFolder) { // SFTP and FTP have no HTTP status
		return slices.Contains([]int{0, http.StatusUnauthorized, http.StatusForbidden}, e.Status)
	}
	return ok && e.Code.Info().WebStatus == "FORBIDDEN"
}

// refusalsOfFiles lists the error codes that may result from trying to list a file as if it were a folder.
var refusalsOfFiles = []errcode.Code{
	errcode.SourceMissing, errcode.NotFolder, errcode.ListDenied, errcode.ListFailed, errcode.StoreDenied, errcode.Status,
}

// statPage returns information about a URL on a web server. The URL is treated as a folder if it redirects to a URL
// with a trailing slash or, when htmlIsFolder is set, if it returns an HTML page.
func statPage(ctx context.Context, b backend.Backend, at backend.Location, htmlIsFolder bool) (backend.Info, error) {
	req := at.Request()
	req.Whole = true
	r, err := b.Open(ctx, req)
	if err != nil {
		return backend.Info{}, err
	}
	_ = r.Body.Close() // only the headers are needed
	info := r.Info()
	isIndexPage := htmlIsFolder && strings.HasPrefix(r.ContentType, "text/html")
	info.Dir = place.NamesFolder(r.Redacted.ActualURL) || isIndexPage
	return info, nil
}

// buckets lists the account's buckets, omitting those that the access rules deny.
func buckets(ctx context.Context, backends *backend.Resolver, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	b, err := backends.Resolve(at)
	if err != nil {
		return Fail(err)
	}
	lister, lists := b.(backend.BucketLister)
	switch {
	case !lists:
		return Fail(errcode.Errorf(errcode.URLInvalid, "cannot list buckets of %s; specify a bucket", at.URL()))
	case opts.Recursive:
		return Fail(errcode.Errorf(errcode.URLInvalid, "recursive listing requires a bucket; specify one"))
	}
	all, err := lister.ListBuckets(ctx, at)
	if err != nil {
		return Fail(err)
	}
	slices.SortFunc(all, func(a, b backend.Info) int { return strings.Compare(a.Path, b.Path) })
	return func(yield func(backend.Info, error) bool) {
		for _, bucket := range all {
			allowed := backends.Rules == nil || backends.Rules(at.URL()+bucket.Path) == nil
			if allowed && bucket.Path > opts.After && !yield(bucket, nil) {
				return
			}
		}
	}
}
