package walk

import (
	"context"
	"iter"
	"path"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// Place lists a folder as [backend.Lister] does. If the URL does not end in a slash and names a file,
// the listing has that file.
func Place(ctx context.Context, backends *backend.Resolver, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	place, e := locator.ParseFolder(at.URL, "url")
	if e != nil {
		return Fail(e)
	}
	folder := at
	folder.URL = place.String()
	b, err := backends.Resolve(folder)
	if err != nil {
		return Fail(err)
	}
	lister, ok := b.(backend.Lister)
	if !ok {
		return Fail(errcode.Errorf(errcode.URLScheme, "%s:// URLs cannot be listed", place.Scheme.Name))
	}
	return func(yield func(backend.Info, error) bool) {
		var failure error
		begun := false
		for entry, err := range lister.List(ctx, folder, opts) {
			if !begun && entry.Path == "" && concernsFolder(err) && ctx.Err() == nil && !locator.NamesFolder(at.URL) {
				failure = err
				break
			}
			if begun = true; !yield(entry, err) {
				return
			}
		}
		if failure == nil {
			return
		}
		switch file, err := statFile(ctx, backends, at, place, failure); {
		case err != nil:
			yield(backend.Info{}, err)
		case file.Path > opts.After:
			yield(file, nil)
		}
	}
}

// statFile describes the file at a URL that could not be listed as a folder because of failure.
func statFile(ctx context.Context, backends *backend.Resolver, at backend.Location, place locator.Location, failure error) (backend.Info, error) {
	name, e := path.Base(place.Path), backend.AsError(failure)
	switch e.Code {
	case errcode.SourceMissing, errcode.NotFolder:
	case errcode.ListDenied, errcode.ListFailed, errcode.StoreDenied, errcode.Status:
		// Some servers refuse a file in this way. But a web server also responds to the URL of a
		// folder, with a page that must not pass for a file.
		if place.Scheme.TakesHTTPOptions() && path.Ext(name) == "" {
			return backend.Info{}, failure
		}
	default:
		return backend.Info{}, failure
	}
	b, err := backends.Resolve(at)
	if err != nil {
		return backend.Info{}, err
	}
	file, err := b.Stat(ctx, at)
	switch {
	case err != nil && backend.AsError(err).Code.Retryable():
		return file, err
	case err != nil && e.Code == errcode.NotFolder && backend.AsError(err).Code != errcode.SourceMissing:
		return file, err
	case err != nil && e.Code == errcode.NotFolder:
		return file, errcode.Errorf(errcode.SourceMissing, "there is no such file or folder")
	case err != nil, file.Dir, !safeName(name):
		return file, failure
	case file.Size < 0 && file.ModTime.IsZero() && !place.Scheme.TakesHTTPOptions():
		return file, failure // the server has confirmed nothing
	}
	file.Path = name
	return file, nil
}
