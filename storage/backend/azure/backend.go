// Package azure implements the Azure Blob Storage backend (az://). It reads all blob types and writes block blobs.
//
// Internally, blobs are named "container/key" and errors are of type *storage.Error. The methods of [Backend]
// convert errors before returning them.
package azure

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

// Provider describes Azure Blob Storage.
var Provider = account.Provider{
	Scheme:          scheme,
	FromEnvironment: fromEnvironment,
	Variables:       []string{"AZURE_"},
	SecretFiles:     secretFiles,
	Complete:        complete,
	FindToken:       findToken,
	Driver: func(cfg account.Config) backend.Driver {
		return account.Driver(cfg, newClient, func(b account.Binding[*client]) backend.Backend {
			return &Backend{account: b, pool: cfg.Pool}
		})
	},
}

func secretFiles(home string) []string {
	return []string{
		os.Getenv("AZURE_CLIENT_CERTIFICATE_PATH"),
		os.Getenv("AZURE_FEDERATED_TOKEN_FILE"),
		cmp.Or(os.Getenv("AZURE_CONFIG_DIR"), filepath.Join(home, ".azure")),
		cmp.Or(os.Getenv("AZD_CONFIG_DIR"), filepath.Join(home, ".azd")),
	}
}

const (
	scheme = "az"
	// urlPrefix is prepended to a blob name to form its URL.
	urlPrefix = scheme + "://"
)

// Backend reads, writes and removes the blobs of one storage account.
type Backend struct {
	objstore.WholeParts
	account account.Binding[*client]
	pool    *backend.BufferPool
}

var _ interface {
	backend.PartWriter
	backend.Lister
	backend.BucketLister
	backend.Copier
	backend.TimeSetter
	backend.VersionRemover
	backend.FolderRetainer
	backend.FolderMarker
	backend.ObjectDescriber
	backend.Guarded
} = (*Backend)(nil)

// permit checks access with the guard and returns a handle for the blob at url.
func (b *Backend) permit(ctx context.Context, use backend.Access, url string) (context.Context, object, error) {
	ctx, c, err := b.account.Permit(ctx, use, url)
	if err != nil {
		return ctx, object{}, err
	}
	o, err := c.object(place.NameInStore(url))
	backend.Convert(&err)
	return ctx, o, err
}

// Permits implements [backend.Guarded].
func (b *Backend) Permits(ctx context.Context, use backend.Access, at backend.Location) error {
	_, _, err := b.account.Permit(ctx, use, at.URL())
	return err
}

// Site implements [backend.PartWriter]. It returns "", because package account tracks which server a transfer uses.
func (*Backend) Site() string { return "" }
