package azure

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"net/http"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

// commitTimeout is the timeout for committing a block list.
const commitTimeout = 5 * time.Minute

// Put implements [backend.PartWriter]. The server verifies the MD5 of the content, and stores it.
func (b *Backend) Put(ctx context.Context, at backend.Location, data []byte, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "put"
	defer backend.Convert(&err)
	ctx, o, err := b.permit(ctx, backend.Change, at.URL())
	switch {
	case err != nil:
		return backend.Info{}, err
	case data == nil:
		return o.confirm(ctx, opts, nil, &storage.Error{Op: op, Name: o.name, Kind: backend.ErrNoUpload})
	case int64(len(data)) != opts.Size || crc64nvme.Checksum(data) != opts.CRC64:
		return backend.Info{}, &storage.Error{Op: op, Name: o.name, Kind: storage.ErrCorrupt}
	}
	sum := md5.Sum(data)
	p := propertiesOf(o.name, opts, sum[:])
	upload := &blockblob.UploadOptions{
		HTTPHeaders:             p.headers,
		Metadata:                p.metadata,
		Tier:                    p.tier,
		Tags:                    p.tags,
		CPKScopeInfo:            p.scope,
		AccessConditions:        conditionOf(opts),
		TransactionalValidation: blob.TransferValidationTypeMD5(sum[:]),
	}
	info, err := o.publish(ctx, opts, sum[:], func() (http.Header, error) {
		ctx, payload, end := objstore.NewUpload(ctx, data, opts.BeforeEnd)
		defer end()
		return attempt(ctx, op, o.name, payload, func(ctx context.Context) error {
			return errorOf(o.api.Upload(ctx, streaming.NopCloser(bytes.NewReader(data)), upload))
		})
	})
	if errors.Is(err, storage.ErrConflict) {
		return b.putAsBlock(ctx, o, data, opts, sum[:])
	}
	return info, err
}

// putAsBlock uploads data as a single block. Put falls back to it if the name has uncommitted blocks, which the Azurite
// emulator mistakes for an existing blob. A block ID of any length will do, because the blob has only one block and is
// verified by its MD5.
func (b *Backend) putAsBlock(ctx context.Context, o object, data []byte, opts backend.CompleteOptions, md5Sum []byte) (backend.Info, error) {
	ids, err := o.newIDs(ctx, opts.Token, opts.Inherited.Key)
	if err != nil {
		return backend.Info{}, err
	}
	up := backend.Upload{Name: o.name, ID: ids.uploadID()}
	part := backend.Part{Number: 1, Size: opts.Size, CRC64: opts.CRC64}
	if part.ETag, err = b.storePart(ctx, up, part, data); err != nil {
		return backend.Info{}, err
	}
	if opts.BeforeEnd != nil {
		if err := opts.BeforeEnd(); err != nil {
			return backend.Info{}, &storage.Error{Op: "put", Name: o.name, Kind: storage.ErrUnavailable, Err: err}
		}
	}
	return o.commit(ctx, ids, []backend.Part{part}, opts, md5Sum)
}

// Complete implements [backend.PartWriter]. Azure discards either all blocks or none, so a missing part is reported as
// ErrNoUpload.
func (b *Backend) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (_ backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, o, ids, err := b.permitUpload(ctx, backend.Change, up)
	if err != nil {
		return backend.Info{}, err
	}
	if err := objstore.CheckParts(o.name, parts, opts, 0); err != nil {
		return backend.Info{}, err
	}
	if len(parts) > 1 && ids.length < minIDLength { // IDs this short could collide
		return backend.Info{}, o.blockedError(ctx)
	}
	// An earlier attempt may have committed the blob already. Check first, because the server would accept the same
	// block list again and create a new version. Without a checksum, the only evidence is a matching upload token,
	// which is trusted only if the caller is resuming (opts.Check).
	if opts.Replace && (opts.Check || !opts.NoCRC64) {
		if info, err := o.confirm(ctx, opts, nil, backend.ErrNoUpload); err == nil {
			return info, nil
		}
	}
	return o.commit(ctx, ids, parts, opts, nil)
}

// commit commits the blocks of parts to create the blob. md5Sum is the MD5 of the whole content, or nil.
func (o object) commit(ctx context.Context, ids blockIDs, parts []backend.Part, opts backend.CompleteOptions, md5Sum []byte) (backend.Info, error) {
	var list []string
	for _, part := range parts {
		if part.Size > 0 {
			list = append(list, ids.of(part))
		}
	}
	p := propertiesOf(o.name, opts, md5Sum)
	commit := &blockblob.CommitBlockListOptions{
		HTTPHeaders:      p.headers,
		Metadata:         p.metadata,
		Tier:             p.tier,
		Tags:             p.tags,
		CPKScopeInfo:     p.scope,
		AccessConditions: conditionOf(opts),
	}
	return o.publish(ctx, opts, md5Sum, func() (http.Header, error) {
		return once(ctx, "complete", o.name, commitTimeout, func(ctx context.Context) error {
			return errorOf(o.api.CommitBlockList(ctx, list, commit))
		})
	})
}

// conditionOf returns the precondition that restricts what a write may overwrite.
func conditionOf(opts backend.CompleteOptions) *blob.AccessConditions {
	if opts.Replace {
		return ifMatch(opts.ReplaceETag)
	}
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)}}
}

// ifMatch returns an If-Match precondition, or nil if etag is empty.
func ifMatch(etag string) *blob.AccessConditions {
	if etag == "" {
		return nil
	}
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfMatch: quoted(etag)}}
}

func quoted(etag string) *azcore.ETag { return new(azcore.ETag(`"` + etag + `"`)) }

// publish creates the blob by calling write, which sends a single request. It retries temporary failures and checks
// whether a write with an unknown outcome succeeded.
func (o object) publish(ctx context.Context, opts backend.CompleteOptions, md5Sum []byte, write func() (http.Header, error)) (info backend.Info, err error) {
	const op = "publish"
	if !objstore.IsToken(opts.Token) {
		return info, objstore.Invalid(op, o.name, "token must contain only [A-Za-z0-9._-]")
	}
	unknown := false // whether an attempt may have succeeded
	err = objstore.Retry(ctx, func() error {
		header, err := write()
		kind := storage.KindOf(err)
		switch {
		case err == nil:
			info = written(header, opts)
			return nil
		case kind == storage.ErrExists, kind == storage.ErrMismatch && !opts.Replace:
			err = &storage.Error{Op: op, Name: o.name, Kind: storage.ErrExists}
		case isAbsent(err) && opts.ReplaceETag != "":
			return &storage.Error{Op: op, Name: o.name, Kind: storage.ErrMismatch}
		case kind == storage.ErrUnknown:
			unknown = true
		case kind != backend.ErrNoUpload && !unknown:
			return err
		}
		info, err = o.confirm(ctx, opts, md5Sum, err)
		return err
	})
	if unknown && storage.KindOf(err) == storage.ErrUnavailable {
		err = &storage.Error{Op: op, Name: o.name, Kind: storage.ErrUnknown, Err: err}
	}
	return info, explainArchived(err)
}

// written returns the Info for a successful write.
func written(header http.Header, opts backend.CompleteOptions) backend.Info {
	modified, _ := http.ParseTime(header.Get("Last-Modified")) // zero if it is missing
	return backend.Info{
		Size:       opts.Size,
		ModTime:    modified,
		Precision:  time.Second,
		ETag:       etagOf(header),
		OpaqueETag: true,
		Token:      opts.Token,
		CRC64:      opts.CRC64,
		HasCRC64:   !opts.NoCRC64,
		Verified:   !opts.NoCRC64,
	}
}

// confirm checks whether a write that reported failure succeeded after all. It returns the blob's Info if the blob
// matches opts, and otherwise the write's error.
func (o object) confirm(ctx context.Context, opts backend.CompleteOptions, md5Sum []byte, failure error) (backend.Info, error) {
	info, err := o.stat(ctx)
	if err == nil && info.Token == opts.Token {
		err = o.addCRC(ctx, &info)
	}
	switch {
	case errors.Is(err, backend.ErrFolder) && errors.Is(failure, storage.ErrExists):
		return backend.Info{}, &storage.Error{Op: "publish", Name: o.name, Kind: storage.ErrInvalid, Err: backend.ErrPathTaken}
	case isAbsent(err) && errors.Is(failure, storage.ErrExists):
		return backend.Info{}, &storage.Error{Op: "publish", Name: o.name, Kind: storage.ErrConflict}
	case isAbsent(err), errors.Is(err, backend.ErrNotPermitted):
	case err != nil:
		return backend.Info{}, err
	case info.Token != opts.Token, info.Size != opts.Size:
	case opts.CRCDiffers(info):
	case md5Sum != nil && info.Checksum != md5Checksum(md5Sum):
	default:
		return info, nil
	}
	return backend.Info{}, failure
}
