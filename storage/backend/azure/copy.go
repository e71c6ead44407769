package azure

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

const (
	// maxCopy is the size in bytes of the largest blob that Duplicate copies as one block.
	maxCopy = 256 << 20
	// slowestCopy is the rate, in bytes per second, below which a copy times out.
	slowestCopy = 1 << 20
	// signatureLifetime is how long the SAS for a copy's source stays valid. It leaves a margin for clock skew.
	signatureLifetime = 2 * time.Hour
)

// CopyFile implements [backend.Copier]. It copies the source as one block and commits it, because Copy Blob would
// expose an incomplete blob. The server verifies the source's MD5, which is also stored with the copy.
func (b *Backend) CopyFile(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "copy"
	defer backend.Convert(&err)
	ctx, o, err := b.permit(ctx, backend.Change, to.URL())
	if err != nil {
		return backend.Info{}, err
	}
	_, source, err := b.permit(ctx, backend.Read, from.URL)
	if err != nil {
		return backend.Info{}, err
	}
	header, err := source.head(ctx)
	switch {
	case err != nil:
		return backend.Info{}, err
	case etagOf(header) != from.ETag:
		return backend.Info{}, &storage.Error{Op: op, Name: source.name, Kind: storage.ErrMismatch}
	case header.Get("X-Ms-Access-Tier") == string(blob.AccessTierArchive):
		return backend.Info{}, &storage.Error{Op: op, Name: source.name, Kind: storage.ErrDenied, Err: backend.ErrArchived}
	case opts.Size == 0:
		return b.Put(ctx, to, []byte{}, opts)
	}
	ids := blockIDs{token: opts.Token, length: idLength, scope: opts.Inherited.Key}
	part := backend.Part{Number: 1, Size: opts.Size, ETag: copiedTag(from)}
	sum := storedMD5(header)
	err = o.copyBlock(ctx, source, from.ETag, ids, part, sum)
	if errors.Is(err, backend.ErrNoUpload) || errors.Is(err, storage.ErrCorrupt) {
		// Make the caller fall back to another copy method, which can handle another tool's leftover blocks or report
		// the MD5 mismatch.
		err = objstore.Invalid(op, o.name, "server rejected copying the blob as a single block")
	}
	if err != nil {
		return backend.Info{}, err
	}
	return o.commit(ctx, ids, []backend.Part{part}, opts, sum)
}

// CopyPart implements [backend.Copier].
func (b *Backend) CopyPart(ctx context.Context, from backend.CopySource, up backend.Upload, part backend.Part) (etag string, err error) {
	defer backend.Convert(&err)
	ctx, o, ids, err := b.permitUpload(ctx, backend.Change, up)
	if err != nil {
		return "", err
	}
	_, source, err := b.permit(ctx, backend.Read, from.URL)
	if err != nil {
		return "", err
	}
	part.ETag = copiedTag(from)
	return part.ETag, o.copyBlock(ctx, source, from.ETag, ids, part, nil)
}

// Duplicate implements [backend.Copier].
func (b *Backend) Duplicate(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (err error) {
	defer backend.Convert(&err)
	_, o, err := b.permit(ctx, backend.Change, to.URL())
	if err != nil {
		return err
	}
	d := objstore.Duplicator{Store: b, MaxCopy: maxCopy, Relays: o.relays, StorePart: b.storePart}
	return d.Duplicate(ctx, from, to, opts)
}

// copyBlock copies a byte range from the given version of source into a block. md5Sum is the MD5 of the range, or nil.
func (o object) copyBlock(ctx context.Context, source object, etag string, ids blockIDs, part backend.Part, md5Sum []byte) error {
	opts := &blockblob.StageBlockFromURLOptions{
		Range:                          blob.HTTPRange{Offset: part.Offset, Count: part.Size},
		CPKScopeInfo:                   scopeNamed(ids.scope),
		SourceModifiedAccessConditions: &blob.SourceModifiedAccessConditions{SourceIfMatch: quoted(etag)},
	}
	if md5Sum != nil {
		opts.SourceContentValidation = blob.SourceContentValidationTypeMD5(md5Sum)
	}
	timeout := requestTimeout + time.Duration(part.Size/slowestCopy)*time.Second
	_, err := retry(ctx, "copy", o.name, timeout, func(ctx context.Context) error {
		address, authorization, err := source.grantRead(ctx)
		if err != nil {
			return err
		}
		opts.CopySourceAuthorization = optional(authorization)
		return errorOf(o.api.StageBlockFromURL(ctx, ids.of(part), address, opts))
	})
	return explainArchived(err)
}

// grantRead returns a URL and an authorization value that let the server read the blob as a copy source. Azure requires
// this even within one account.
func (o object) grantRead(ctx context.Context) (address, authorization string, err error) {
	switch {
	case o.tokens != nil:
		token, err := o.tokens.Get(ctx)
		return o.api.URL(), "Bearer " + token.Value, err
	case o.key != nil:
		grant := sas.BlobSignatureValues{Version: o.version.name(), Permissions: "r", ExpiryTime: time.Now().Add(signatureLifetime).UTC()}
		grant.ContainerName, grant.BlobName, _ = strings.Cut(o.name, "/")
		query, err := grant.SignWithSharedKey(o.key)
		return o.api.URL() + "?" + query.Encode(), "", err
	}
	return o.api.URL(), "", nil // the URL already includes the login's SAS
}
