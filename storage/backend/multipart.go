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

// abortTimeout bounds the removal of an upload that has failed.
const abortTimeout = 30 * time.Second

// Multipart publishes a file from parts that are stored one after the other. Unlike a transfer it has no record and
// never resumes, so it aborts its upload after any failure, including a cancellation.
type Multipart struct {
	Store PartWriter
	At    Location
	// Options describe the file. Size may be UnknownSize, and CRC64 is computed from the parts.
	Options CompleteOptions
	// Retry is the same as in BeginOptions.
	Retry bool
	// PartSize, if not 0, replaces the preferred size of the store, in bytes.
	PartSize int64
	// Abort, if not nil, is called instead of Store.Abort.
	Abort func(context.Context, Upload)
}

// StorePartFunc stores the part with a planned number, offset and size. A shorter result ends the file.
type StorePartFunc func(up Upload, planned Part) (Part, error)

// PublishFrom publishes the content of r. Errors of r are returned as they are.
func (m Multipart) PublishFrom(ctx context.Context, r io.Reader) (Info, error) {
	return m.Publish(ctx, func(up Upload, planned Part) (Part, error) {
		sink, err := m.Store.OpenPart(ctx, up, planned.Number, planned.Offset, planned.Size)
		if err != nil {
			return Part{}, err
		}
		defer sink.Discard()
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

// complete publishes the parts. The store refuses them unless they add up to a size that was known beforehand.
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
	_ = m.Store.Abort(ctx, up) // the first error is the cause
}
