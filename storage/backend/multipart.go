package backend

import (
	"cmp"
	"context"
	"io"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

// abortTimeout is the timeout for aborting a failed upload.
const abortTimeout = 30 * time.Second

// Multipart uploads a file in sequential parts and publishes it. Unlike a transfer, it has no persistent state and
// never resumes, so it aborts the upload on any failure, including cancellation.
type Multipart struct {
	Store PartWriter
	At    Location
	// Options describe the file. Size may be UnknownSize, and CRC64 is computed from the parts.
	Options CompleteOptions
	// Retry has the same meaning as [BeginOptions.Retry].
	Retry bool
	// PartSize, if nonzero, overrides the store's preferred part size in bytes.
	PartSize int64
	// Abort, if not nil, is called instead of Store.Abort.
	Abort func(context.Context, Upload)
}

// StorePartFunc stores a part with the given number, offset and size. It signals the end of the file by returning a
// shorter part.
type StorePartFunc func(up Upload, planned Part) (Part, error)

// PublishFrom uploads and publishes the content of r. Errors from r are returned unchanged.
func (m Multipart) PublishFrom(ctx context.Context, r io.Reader) (Info, error) {
	return m.Publish(ctx, func(up Upload, planned Part) (Part, error) {
		sink, err := m.Store.OpenPart(ctx, up, planned.Number, planned.Offset, planned.Size)
		if err != nil {
			return Part{}, err
		}
		defer sink.Discard()
		if sparse, ok := sink.(SparseSink); ok && m.Options.Metadata.Sparse {
			sparse.UseHoles()
		}
		if _, err := sink.ReadFrom(r); err != nil || sink.Len() == 0 {
			return Part{}, err
		}
		return sink.Commit(ctx)
	})
}

// Publish calls store for each part in order, and publishes the file.
func (m Multipart) Publish(ctx context.Context, store StorePartFunc) (Info, error) {
	limits := m.Store.Limits().ForPlan()
	limits.PreferredPart = cmp.Or(m.PartSize, limits.PreferredPart)
	plan, tooLarge := parts.MakePlan(m.Options.Size, 0, limits)
	if tooLarge != nil {
		return Info{}, tooLarge
	}
	up, err := m.Store.Begin(ctx, m.At, BeginOptions{
		Token:     m.Options.Token,
		Size:      m.Options.Size,
		Retry:     m.Retry,
		Replace:   m.Options.Replace,
		Metadata:  m.Options.Metadata,
		Inherited: m.Options.Inherited,
		Header:    m.Options.Header,
		NoCRC64:   m.Options.NoCRC64,
	})
	if err != nil {
		return Info{}, err
	}
	var info Info
	stored, err := m.storeParts(up, plan, store)
	if err == nil {
		info, err = m.complete(ctx, up, stored)
	}
	if err != nil {
		m.abort(ctx, up)
		return Info{}, err
	}
	return info, nil
}

func (m Multipart) storeParts(up Upload, plan parts.Plan, store StorePartFunc) ([]Part, error) {
	var stored []Part
	for number := 1; ; number++ {
		offset, size := plan.Part(number)
		if size == 0 {
			return stored, nil
		}
		if number > m.Store.Limits().MaxParts {
			return nil, errcode.Errorf(errcode.TooManyParts, "file exceeds the store's limit of %d bytes", offset)
		}
		part, err := store(up, Part{Number: number, Offset: offset, Size: size})
		if err != nil {
			return nil, err
		}
		if part.Size > 0 {
			stored = append(stored, part)
		}
		if part.Size < size {
			return stored, nil
		}
	}
}

// complete publishes the parts. If the size was known in advance, the store rejects parts that do not add up to it.
func (m Multipart) complete(ctx context.Context, up Upload, stored []Part) (Info, error) {
	var size int64
	var crc uint64
	for _, part := range stored {
		size += part.Size
		crc = CombineCRC64(crc, part.CRC64, part.Size)
	}
	opts := m.Options
	opts.CRC64 = crc
	if opts.Size == UnknownSize {
		opts.Size = size
	}
	info, err := m.Store.Complete(ctx, up, stored, opts)
	info.Size = opts.Size
	return info, err
}

func (m Multipart) abort(ctx context.Context, up Upload) {
	ctx, cancel := hostgate.ForCleanup(ctx, abortTimeout)
	defer cancel()
	if m.Abort != nil {
		m.Abort(ctx, up)
		return
	}
	_ = m.Store.Abort(ctx, up) // the caller reports the original error
}
