package azure

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/service"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
)

// pageSize is the maximum number of entries per listing page.
const pageSize = 5000

// List implements [backend.Lister]. Azure sorts by UTF-16 code units. A hierarchical namespace also sorts the slash
// before other characters, so its listings are read in full and then sorted.
func (b *Backend) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		ctx, c, err := b.account.Permit(ctx, backend.Read, at.URL())
		if err != nil {
			yield(backend.Info{}, err)
			return
		}
		kind, err := c.namespaceOf(ctx, at.Name())
		if err != nil {
			yield(backend.Info{}, readError(err))
			return
		}
		opts.SortFirst = opts.SortFirst || kind != flat
		opts.Concurrency = 1 // no parallel ranges: a listing cannot start at a given key
		keys := objstore.Keys(c.keys).Below(at, opts)
		keys.FromUTF16().List(ctx, opts)(yield)
	}
}

// keys implements [objstore.Keys].
func (c *client) keys(ctx context.Context, q objstore.KeyQuery) iter.Seq2[objstore.Key, error] {
	return func(yield func(objstore.Key, error) bool) {
		if err := c.yieldKeys(ctx, q, yield); err != nil {
			yield(objstore.Key{}, readError(err))
		}
	}
}

// yieldKeys yields the keys matching q, appending a slash to folder names. Because "a/" sorts after "a.txt", folders
// are buffered until their position in the sort order is reached.
func (c *client) yieldKeys(ctx context.Context, q objstore.KeyQuery, yield func(objstore.Key, error) bool) error {
	var waiting []objstore.Key // stack of buffered folders
	empty := true
	for e, err := range c.entries(ctx, q, pageSize) {
		if err != nil {
			return err
		}
		empty = false
		for last := len(waiting) - 1; last >= 0 && waiting[last].Name <= e.Name; last-- {
			if !yield(waiting[last], nil) {
				return nil
			}
			waiting = waiting[:last]
		}
		if e.folder && !strings.HasSuffix(e.Name, "/") {
			e.Name += "/"
			waiting = append(waiting, e.Key)
		} else if !yield(e.Key, nil) {
			return nil
		}
	}
	for _, folder := range slices.Backward(waiting) {
		if !yield(folder, nil) {
			return nil
		}
	}
	if !empty {
		return nil
	}
	etag, err := c.folderTag(ctx, q.Bucket+"/"+strings.TrimSuffix(q.Prefix, "/"))
	if etag != "" {
		yield(objstore.Key{Name: q.Prefix}, nil) // the listed folder exists
	}
	return err
}

// entry is a blob or a common prefix in a listing.
type entry struct {
	objstore.Key
	folder bool
}

func (e entry) name() string { return e.Name }

// entries yields a listing, fetching up to limit entries per request. It ignores q.After, because older versions of the
// API have no StartFrom option.
func (c *client) entries(ctx context.Context, q objstore.KeyQuery, limit int32) iter.Seq2[entry, error] {
	return pages(ctx, q.Bucket+"/"+q.Prefix, q, entry.name, func(ctx context.Context, marker *string) ([]entry, *string, error) {
		api := c.service.NewContainerClient(q.Bucket)
		opts := container.ListBlobsFlatOptions{
			Include:    container.ListBlobsInclude{Metadata: true, Copy: true},
			Prefix:     optional(q.Prefix),
			Marker:     marker,
			MaxResults: &limit,
		}
		if q.Delimiter == "" {
			page, err := api.NewListBlobsFlatPager(&opts).NextPage(ctx)
			return entriesOf(value(page.Segment).BlobItems, nil), page.NextMarker, err
		}
		page, err := api.NewListBlobsHierarchyPager(q.Delimiter, new(container.ListBlobsHierarchyOptions(opts))).NextPage(ctx)
		segment := value(page.Segment)
		return entriesOf(segment.BlobItems, segment.BlobPrefixes), page.NextMarker, err
	})
}

// entriesOf returns the entries of a page, sorted by name.
func entriesOf(blobs []*container.BlobItem, prefixes []*container.BlobPrefix) (entries []entry) {
	for _, item := range blobs {
		p := value(item.Properties)
		key := objstore.Key{
			Name:    value(item.Name),
			Size:    value(p.ContentLength),
			ModTime: value(p.LastModified).UTC(),
			ETag:    content.BareTag(string(value(p.ETag))),
		}
		if (copyState{status: value(p.CopyStatus), kind: value(p.BlobType), size: key.Size}).unfinished() {
			key.Size = content.UnknownSize
		}
		entries = append(entries, entry{Key: key, folder: isFolder(key.Size, item.Metadata)})
	}
	for _, prefix := range prefixes {
		entries = append(entries, entry{Key: objstore.Key{Name: value(prefix.Name), Prefix: true}})
	}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.Name, b.Name) })
	return entries
}

// pages yields the items from every page of a listing. Any page may be empty; only an empty marker ends the listing.
// Only the timeout and retry settings of q are used.
func pages[T any](
	ctx context.Context, name string, q objstore.KeyQuery, nameOf func(T) string,
	get func(ctx context.Context, marker *string) (items []T, next *string, err error),
) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var none T
		var marker *string
		var progress walk.Progress
		for {
			if e := progress.Page(); e != nil {
				yield(none, e)
				return
			}
			var items []T
			var next *string
			err := q.RequestPage(ctx, marker != nil, func() error {
				_, err := retry(ctx, "list", name, cmp.Or(q.Timeout, requestTimeout), func(ctx context.Context) (err error) {
					items, next, err = get(ctx, marker)
					return err
				})
				return err
			})
			if err == nil && (next == nil || (marker != nil && *next == *marker)) {
				err = &storage.Error{Op: "list", Name: name, Kind: storage.ErrInvalid, Err: errNotAzure}
			}
			if err != nil {
				yield(none, err)
				return
			}
			for _, item := range items {
				if e := progress.Entry(nameOf(item)); e != nil {
					yield(none, e)
					return
				}
				if !yield(item, nil) {
					return
				}
			}
			if *next == "" {
				return
			}
			marker = next
		}
	}
}

// ListBuckets implements [backend.BucketLister].
func (b *Backend) ListBuckets(ctx context.Context, at backend.Location) (containers []backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.account.Permit(ctx, backend.Read, at.URL())
	if err != nil {
		return nil, err
	}
	get := func(ctx context.Context, marker *string) ([]*service.ContainerItem, *string, error) {
		page, err := c.service.NewListContainersPager(&service.ListContainersOptions{Marker: marker}).NextPage(ctx)
		return page.ContainerItems, page.NextMarker, err
	}
	nameOf := func(item *service.ContainerItem) string { return value(item.Name) }
	for item, err := range pages(ctx, "the containers", objstore.KeyQuery{}, nameOf, get) {
		if err != nil {
			return nil, err
		}
		modified := value(value(item.Properties).LastModified)
		containers = append(containers, backend.Info{Path: value(item.Name) + "/", Dir: true, Size: content.UnknownSize, ModTime: modified})
	}
	return containers, nil
}
