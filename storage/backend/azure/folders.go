package azure

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/errcode"
)

// namespaceKind indicates whether an account has real folders, as in Data Lake Storage.
type namespaceKind int

const (
	// unknownNamespace is used when the credentials cannot query the account information.
	unknownNamespace namespaceKind = iota
	flat
	hierarchical
)

// namespaceOf returns the account's namespace kind and caches it. It queries the container of name, because a SAS may
// be limited to that container.
func (c *client) namespaceOf(ctx context.Context, name string) (namespaceKind, error) {
	kind, known := c.namespace.Load().(namespaceKind)
	if known {
		return kind, nil
	}
	containerName, _, _ := strings.Cut(name, "/")
	api, err := c.container(containerName)
	if err != nil {
		return kind, err
	}
	header, err := retry(ctx, "list", containerName, requestTimeout, func(ctx context.Context) error {
		return errorOf(api.GetAccountInfo(ctx, nil))
	})
	switch {
	case errors.Is(err, storage.ErrUnavailable):
		return kind, err
	case err != nil:
		return unknownNamespace, nil
	case header.Get("X-Ms-Is-Hns-Enabled") == "true":
		kind = hierarchical
	default:
		kind = flat
	}
	c.namespace.Store(kind)
	return kind, nil
}

// KeepsFolders implements [backend.FolderRetainer].
func (b *Backend) KeepsFolders(ctx context.Context, at backend.Location) bool {
	ctx, c, err := b.account.Permit(ctx, backend.Read, at.URL())
	if err != nil {
		return false
	}
	kind, err := c.namespaceOf(ctx, at.Name())
	return err == nil && kind != flat
}

// folderTag returns the ETag of the folder marker blob with the given name, or "" if there is none or it is not
// accessible.
func (c *client) folderTag(ctx context.Context, name string) (string, error) {
	o, err := c.object(name)
	var header http.Header
	if err == nil {
		header, err = o.head(ctx)
	}
	switch {
	case errors.Is(err, storage.ErrUnavailable):
		return "", err
	case err == nil && errors.Is(errorOf(parseInfo(name, header)), backend.ErrFolder):
		return etagOf(header), nil
	}
	return "", nil
}

// MarkFolder implements [backend.FolderMarker]. In a hierarchical namespace, the marker becomes a real folder.
func (b *Backend) MarkFolder(ctx context.Context, at backend.Location, _ backend.CompleteOptions) (err error) {
	defer backend.Convert(&err)
	ctx, o, err := b.permit(ctx, backend.Change, strings.TrimSuffix(at.URL(), "/"))
	if err != nil {
		return err
	}
	marker := &blockblob.UploadOptions{
		Metadata:         map[string]*string{folderKey: new("true")},
		AccessConditions: conditionOf(backend.CompleteOptions{}),
	}
	_, err = retry(ctx, "create folder", o.name, requestTimeout, func(ctx context.Context) error {
		return errorOf(o.api.Upload(ctx, streaming.NopCloser(strings.NewReader("")), marker))
	})
	if err == nil {
		return nil
	}
	if etag, _ := o.folderTag(ctx, o.name); etag != "" { // if no marker is found, return the upload error
		return nil
	}
	return err
}

// RemoveFolder implements [backend.FolderRemover]. It removes real folders in a hierarchical namespace, as well as
// marker blobs with or without a trailing slash.
func (b *Backend) RemoveFolder(ctx context.Context, at backend.Location) (err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.account.Permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	folder, err := c.object(strings.TrimSuffix(at.Name(), "/"))
	if err != nil {
		return err
	}
	var q objstore.KeyQuery
	q.Bucket, q.Prefix, _ = strings.Cut(folder.name+"/", "/")
	markers := map[string]string{} // ETags by name
	for e, err := range c.entries(ctx, q, 2) {
		if err != nil {
			return err
		}
		if e.Name != q.Prefix || e.Size > 0 {
			return errcode.Errorf(errcode.DestExists, "folder is not empty")
		}
		markers[folder.name+"/"] = e.ETag
	}
	if markers[folder.name], err = c.folderTag(ctx, folder.name); err != nil {
		return err
	}
	for name, etag := range markers {
		marker, err := c.object(name)
		if err == nil && etag != "" {
			err = marker.remove(ctx, etag)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
