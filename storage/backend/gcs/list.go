package gcs

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// listResponse is one page of an object or bucket listing.
type listResponse struct {
	Kind          string
	NextPageToken string
	Prefixes      []string
	Items         []object
}

// valid checks Kind so that another service's response is not mistaken for an empty bucket.
func (r *listResponse) valid() bool {
	return r.Kind == "storage#objects" || r.Kind == "storage#buckets"
}

// pages yields the pages of a listing, any of which may be empty. Only the timeout and retry settings of q are used.
func (c *client) pages(ctx context.Context, r *request, q objstore.KeyQuery) iter.Seq2[*listResponse, error] {
	return func(yield func(*listResponse, error) bool) {
		r.query.Set("prettyPrint", "false")
		var progress walk.Progress
		for {
			var p listResponse
			err := q.RequestPage(ctx, r.query.Has("pageToken"), func() error {
				_, err := c.call(ctx, r, cmp.Or(q.Timeout, requestTimeout), &p)
				return err
			})
			if err == nil && p.NextPageToken != "" && p.NextPageToken == r.query.Get("pageToken") {
				err = errcode.Errorf(errcode.ListFailed, "server returned the same listing page twice")
			}
			if err == nil {
				err = p.checkProgress(&progress)
			}
			if !yield(&p, err) || err != nil || p.NextPageToken == "" {
				return
			}
			r.query.Set("pageToken", p.NextPageToken)
		}
	}
}

// checkProgress records the page, and fails if the listing repeats itself.
func (r *listResponse) checkProgress(progress *walk.Progress) error {
	e := progress.Page()
	for _, o := range r.Items {
		e = cmp.Or(e, progress.Entry(o.Name))
	}
	for _, prefix := range r.Prefixes {
		e = cmp.Or(e, progress.Entry(prefix))
	}
	if e != nil {
		return e
	}
	return nil
}

// keys merges the page's objects and prefixes into one sorted list.
func (r *listResponse) keys() []objstore.Key {
	keys := make([]objstore.Key, 0, len(r.Items)+len(r.Prefixes))
	for _, o := range r.Items {
		keys = append(keys, objstore.Key{Name: o.Name, Size: o.Size, ModTime: o.uploaded(), ETag: o.Generation})
	}
	if len(r.Prefixes) == 0 {
		return keys // keep the server's order so that callers can check it
	}
	for _, prefix := range r.Prefixes {
		keys = append(keys, objstore.Key{Name: prefix, Prefix: true, Size: content.UnknownSize})
	}
	slices.SortFunc(keys, func(a, b objstore.Key) int { return strings.Compare(a.Name, b.Name) })
	return keys
}

// keys implements [objstore.Keys]. Google lists in byte order, so q.Ahead can be ignored.
func (c *client) keys(ctx context.Context, q objstore.KeyQuery) iter.Seq2[objstore.Key, error] {
	return func(yield func(objstore.Key, error) bool) {
		r := &request{op: "list", name: q.Bucket + "/" + q.Prefix, method: http.MethodGet, path: apiPath + objectsPath(q.Bucket)}
		r.query = url.Values{"fields": {"kind,nextPageToken,prefixes,items(name,size,generation,timeCreated,updated)"}}
		for name, value := range map[string]string{"prefix": q.Prefix, "delimiter": q.Delimiter, "startOffset": q.After} {
			if value != "" {
				r.query.Set(name, value)
			}
		}
		for p, err := range c.pages(ctx, r, q) {
			if errors.Is(err, storage.ErrNotFound) {
				err = backend.MissingSource(backend.ErrNoBucket)
			}
			if err != nil {
				backend.Convert(&err)
				yield(objstore.Key{}, err)
				return
			}
			for _, key := range p.keys() {
				if !strings.HasPrefix(key.Name, q.Prefix) {
					yield(key, errcode.Errorf(errcode.ListFailed, "server listed a key outside the folder"))
					return
				}
				if !yield(key, nil) {
					return
				}
			}
		}
	}
}

// List implements [backend.Lister].
func (b *Backend) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		ctx, c, err := b.account.Permit(ctx, backend.Read, at.URL())
		if err != nil {
			yield(backend.Info{}, err)
			return
		}
		objstore.Keys(c.keys).List(ctx, at, opts)(yield)
	}
}

// ListBuckets implements [backend.BucketLister]. It lists the buckets in the account's project.
func (b *Backend) ListBuckets(ctx context.Context, at backend.Location) (buckets []backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.account.Permit(ctx, backend.Read, at.URL())
	if err != nil {
		return nil, err
	}
	_, project, err := c.identity(ctx)
	if err != nil {
		return nil, err
	}
	r := &request{op: "list", name: "the buckets", method: http.MethodGet, path: apiPath + "/b"}
	r.query = url.Values{"project": {project}, "fields": {"kind,nextPageToken,items(name,timeCreated)"}}
	for p, err := range c.pages(ctx, r, objstore.KeyQuery{}) {
		if project == "" && statusOf(err) == http.StatusBadRequest { // emulators need no project
			return nil, r.fail(storage.ErrInvalid, errNoProject)
		}
		if err != nil {
			return nil, err
		}
		for _, item := range p.Items {
			buckets = append(buckets, backend.Info{Path: item.Name + "/", Dir: true, Size: content.UnknownSize, ModTime: item.TimeCreated})
		}
	}
	return buckets, nil
}

// MarkFolder implements [backend.FolderMarker].
func (b *Backend) MarkFolder(ctx context.Context, at backend.Location, opts backend.CompleteOptions) error {
	return objstore.PutMarker(ctx, b, at, opts)
}

// RemoveFolder implements [backend.FolderRemover]. It removes the folder marker if no other key has the folder's
// prefix.
func (b *Backend) RemoveFolder(ctx context.Context, at backend.Location) (err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(at.Name(), "/") + "/"
	bucket, prefix, _ := strings.Cut(name, "/")
	marker, err := objstore.OnlyMarker(c.keys(ctx, objstore.KeyQuery{Bucket: bucket, Prefix: prefix}), prefix)
	if err != nil || marker.ETag == "" {
		return err
	}
	return c.remove(ctx, name, marker.ETag)
}
