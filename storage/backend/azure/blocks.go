package azure

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

const (
	maxBlock = 4000 << 20
	// maxParts is limited to a fifth of Azure's maximum, because every part is listed in the transfer's record.
	maxParts = 10000
	// preferredBlock is the preferred block size. It is small because an interruption loses one in-flight block per
	// connection.
	preferredBlock = 5 << 20
)

// Limits implements [backend.PartWriter].
func (*Backend) Limits() backend.Limits {
	return backend.Limits{
		MinPart:    64 << 10,
		MaxPart:    maxBlock,
		Preferred:  preferredBlock,
		MaxParts:   maxParts,
		MaxPut:     preferredBlock,
		Buffered:   true,
		Fenced:     true,
		Checkpoint: 10 * time.Second,
	}
}

// Begin implements [backend.PartWriter]. Azure needs no request to start an upload, so Begin only chooses the block IDs
// and changes nothing on the server.
func (b *Backend) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (_ backend.Upload, err error) {
	defer backend.Convert(&err)
	ctx, o, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Upload{}, err
	}
	ids, err := o.newIDs(ctx, opts.Token, opts.Inherited.Key)
	if err != nil {
		return backend.Upload{}, err
	}
	if !ids.suffice(opts.Size) {
		return backend.Upload{}, o.blockedError(ctx)
	}
	return backend.Upload{Name: o.name, ID: ids.uploadID()}, nil
}

// newIDs returns the block ID generator for an attempt. If the blob already has uncommitted blocks, it adopts their ID
// length.
func (o object) newIDs(ctx context.Context, token, scope string) (blockIDs, error) {
	ids := blockIDs{token: token, length: idLength, scope: scope}
	list, err := o.blocks(ctx, blockblob.BlockListTypeUncommitted)
	switch {
	case errors.Is(err, backend.ErrNotPermitted): // the credentials may be write-only
	case err != nil:
		return ids, explainArchived(err)
	case len(list.UncommittedBlocks) > 0:
		ids.length = len(rawID(list.UncommittedBlocks[0]))
	}
	return ids, nil
}

// blockedError returns the error for a blob that has uncommitted blocks whose IDs are too short for godwit to use. The
// user must discard them, because doing so deletes the blob or creates an empty one.
func (o object) blockedError(ctx context.Context) error {
	advice := "use another name, or rename the existing blob first"
	switch _, err := o.head(ctx); {
	case isAbsent(err):
		advice = "to discard that upload, upload an empty file with the same name, then retry with --if-exists overwrite"
	case err != nil:
		return err
	}
	return objstore.Invalid("begin", o.name, "blob has an unfinished upload from another program; "+advice)
}

// discardAdvice tells the user how to discard a blob's uncommitted blocks.
const discardAdvice = "use another name, or discard the blocks: upload an empty file (this replaces any " +
	"existing blob) and then retry, both with --if-exists overwrite"

// explainOtherBlocks turns a rejected block ID into a permanent error if the credentials cannot list the existing
// blocks, because a retry could not match their ID length.
func (o object) explainOtherBlocks(ctx context.Context, err error) error {
	if !errors.Is(err, backend.ErrNoUpload) {
		return err
	}
	if _, listErr := o.blocks(ctx, blockblob.BlockListTypeUncommitted); !errors.Is(listErr, backend.ErrNotPermitted) {
		return err
	}
	return objstore.Invalid("put part", o.name,
		"blob has uncommitted blocks from another program; grant read permission (r), "+discardAdvice)
}

// explainArchived rewords the error returned when writing blocks to an archived blob.
func explainArchived(err error) error {
	if e, ok := errors.AsType[*responseError](err); ok && errors.Is(e, backend.ErrArchived) {
		e.meaning = notPermitted("cannot overwrite an archived blob; remove it or move it to another tier")
	}
	return err
}

// blocks returns the blob's block list. The list is empty if the blob does not exist.
func (o object) blocks(ctx context.Context, which blockblob.BlockListType) (list blockblob.GetBlockListResponse, err error) {
	_, err = retry(ctx, "list parts", o.name, requestTimeout, func(ctx context.Context) (err error) {
		list, err = o.api.GetBlockList(ctx, which, nil)
		return err
	})
	if isAbsent(err) {
		return list, nil
	}
	return list, err
}

// permitUpload is like permit, but takes an upload and also returns its block IDs.
func (b *Backend) permitUpload(ctx context.Context, use backend.Access, up backend.Upload) (context.Context, object, blockIDs, error) {
	ctx, o, err := b.permit(ctx, use, urlPrefix+up.Name)
	if err != nil {
		return ctx, o, blockIDs{}, err
	}
	ids, err := idsOf(up)
	return ctx, o, ids, err
}

// OpenPart implements [backend.PartWriter].
func (b *Backend) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (_ backend.PartSink, err error) {
	defer backend.Convert(&err)
	if _, _, _, err := b.permitUpload(ctx, backend.Stage, up); err != nil {
		return nil, err
	}
	validNumber := 1 <= number && number <= maxParts
	validSize := 0 <= size && size <= maxBlock
	if !validNumber || !validSize || offset < 0 {
		return nil, objstore.Invalid("open part", up.Name, fmt.Sprintf("part %d has invalid size %d", number, size))
	}
	store := func(ctx context.Context, part backend.Part, data []byte) (string, error) {
		return b.storePart(ctx, up, part, data)
	}
	return objstore.NewSink(ctx, b.pool, up.Name, backend.Part{Number: number, Offset: offset, Size: size}, store)
}

// storePart uploads a part as one block, with a checksum for the server to verify. Empty parts are not sent.
func (b *Backend) storePart(ctx context.Context, up backend.Upload, part backend.Part, data []byte) (etag string, err error) {
	part.ETag = sentTag(part.CRC64)
	ctx, o, ids, err := b.permitUpload(ctx, backend.Stage, up)
	if err != nil || len(data) == 0 {
		return part.ETag, err
	}
	stage := func(validation blob.TransferValidationType) (header http.Header, err error) {
		opts := &blockblob.StageBlockOptions{TransactionalValidation: validation, CPKScopeInfo: scopeNamed(ids.scope)}
		err = objstore.Retry(ctx, func() error {
			ctx, payload, end := objstore.NewUpload(ctx, data, nil)
			defer end()
			header, err = attempt(ctx, "put part", o.name, payload, func(ctx context.Context) error {
				return errorOf(o.api.StageBlock(ctx, ids.of(part), streaming.NopCloser(bytes.NewReader(data)), opts))
			})
			return err
		})
		return header, o.explainOtherBlocks(ctx, explainArchived(err))
	}
	if !o.ignoresCRC.Load() {
		header, err := stage(blob.TransferValidationTypeCRC64(part.CRC64))
		if err != nil || header.Get("X-Ms-Content-Crc64") != "" {
			return part.ETag, err
		}
		o.ignoresCRC.Store(true)
	}
	sum := md5.Sum(data)
	_, err = stage(blob.TransferValidationTypeMD5(sum[:]))
	return part.ETag, err
}

// ListParts implements [backend.PartWriter]. It returns no parts if the upload's blocks were discarded. A part that was
// stored more than once with different contents is omitted, because the block list does not show which version is
// newest.
func (b *Backend) ListParts(ctx context.Context, up backend.Upload) (parts []backend.Part, err error) {
	defer backend.Convert(&err)
	ctx, o, ids, err := b.permitUpload(ctx, backend.Read, up)
	if err != nil {
		return nil, err
	}
	if ids.length < idLength {
		return nil, &storage.Error{Op: "list parts", Name: o.name, Kind: storage.ErrUnsupported}
	}
	list, err := o.blocks(ctx, blockblob.BlockListTypeUncommitted)
	if err != nil {
		return nil, explainArchived(err)
	}
	versions := map[int]int{}
	for _, block := range list.UncommittedBlocks {
		if part, ours := ids.parse(block); ours {
			parts = append(parts, part)
			versions[part.Number]++
		}
	}
	slices.SortFunc(parts, func(a, b backend.Part) int { return a.Number - b.Number })
	return slices.DeleteFunc(parts, func(part backend.Part) bool { return versions[part.Number] > 1 }), nil
}

// Abort implements [backend.PartWriter]. It does not delete the blocks; Azure discards them after a week or when the
// blob is next written. Any request that discards them sooner could destroy another writer's data.
func (b *Backend) Abort(ctx context.Context, up backend.Upload) error {
	return b.Permits(ctx, backend.CleanUp, backend.At(urlPrefix+up.Name))
}
