package s3

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
)

// ListParts implements [backend.PartWriter]. If the server does not know a part's checksum, CRC64
// is 0 even for a nonempty part. Only a caller that has recorded the checksum under the same ETag
// may rely on such a part.
//
// S3 does not store offsets. Up to the first missing part number, the offsets are derived from the
// sizes. After that, they are computed on the assumption that all parts have the same size, so a
// caller that plans parts of different sizes must check them against its plan. Parts that
// contradict the assumption are omitted.
func (s *Backend) ListParts(ctx context.Context, up backend.Upload) (_ []backend.Part, err error) {
	const op = "list parts"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Read, s.prefix+up.Name)
	if err != nil {
		return nil, err
	}
	parts, err := s.storedParts(ctx, op, up)
	if err != nil {
		return nil, err
	}
	return assignOffsets(convertParts(parts), s.layouts.get(up.ID)), nil
}

// storedParts lists all of an upload's parts, following pagination.
func (s *Backend) storedParts(ctx context.Context, op string, up backend.Upload) ([]minio.ObjectPart, error) {
	bucket, key, err := s.split(op, up.Name)
	if err != nil {
		return nil, err
	}
	id, _ := uploadID(up)
	var parts []minio.ObjectPart
	for marker := 0; ; {
		var page minio.ListObjectPartsResult
		err := s.retryRead(ctx, op, up.Name, func(ctx context.Context, _ *exchange) (err error) {
			page, err = s.core.ListObjectParts(ctx, bucket, key, id, marker, maxPage)
			return err
		})
		if err != nil {
			return nil, uploadGone(err)
		}
		parts = append(parts, page.ObjectParts...)
		if !page.IsTruncated || page.NextPartNumberMarker <= marker {
			return parts, nil
		}
		marker = page.NextPartNumberMarker
	}
}

// uploadGone converts a generic 404 for an upload to ErrNoUpload.
func uploadGone(err error) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && e.Kind == storage.ErrNotFound {
		e.Kind = backend.ErrNoUpload
	}
	return err
}

func convertParts(listed []minio.ObjectPart) []backend.Part {
	var parts []backend.Part
	for _, p := range listed {
		crc, _ := decodeCRC(p.ChecksumCRC64NVME)
		parts = append(parts, backend.Part{
			Number: p.PartNumber,
			Size:   p.Size,
			ETag:   strings.Trim(p.ETag, `"`),
			CRC64:  crc,
		})
	}
	return parts
}

// assignOffsets sorts the parts and computes their offsets, which S3 does not report. It drops parts whose offset
// cannot be determined. The equal argument is the size of every part but the last, the constant unequal if the sizes
// vary, or 0 if that is unknown.
func assignOffsets(parts []backend.Part, equal int64) []backend.Part {
	slices.SortFunc(parts, func(a, b backend.Part) int { return a.Number - b.Number })
	if equal == 0 {
		equal = equalSize(parts)
	}
	placed := parts[:0]
	next := 1
	end := int64(0)
	for _, p := range parts {
		switch {
		case p.Number == next:
			p.Offset = end
		case equal != unequal && p.Size <= equal:
			p.Offset = int64(p.Number-1) * equal
		default:
			continue
		}
		placed = append(placed, p)
		next = p.Number + 1
		end = p.Offset + p.Size
	}
	return placed
}

// equalSize returns the size shared by all parts except the last, or the constant unequal. A part
// is known not to be the last only if another part follows it.
func equalSize(parts []backend.Part) int64 {
	if len(parts) < 2 {
		return unequal
	}
	size := parts[0].Size
	for i, p := range parts {
		isShort := p.Size < size && i < len(parts)-1 // the last part may be smaller
		if p.Size > size || isShort {
			return unequal
		}
	}
	return size
}

// unequal is used in place of a part size if the parts have different sizes.
const unequal int64 = -1

// maxLayouts is the maximum number of uploads whose layouts are kept.
const maxLayouts = 4096

// layouts records the part sizes of the uploads that this process is writing, so that assignOffsets does not have to
// guess them.
type layouts struct {
	mu sync.Mutex
	// size maps each Upload.ID to the size shared by all parts except the last, or to the constant
	// unequal. It is guarded by mu.
	size map[string]int64
}

// add records the part size implied by a part's number and offset. Part 1 is ignored, because if it is the only part,
// it may be shorter than its declared size.
func (l *layouts) add(id string, number int, offset, size int64) {
	if number == 1 {
		return
	}
	equal := offset / int64(number-1)
	if offset%int64(number-1) != 0 || size > equal {
		equal = unequal
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if known, ok := l.size[id]; ok && known != equal {
		l.size[id] = unequal
		return
	}
	if l.size == nil || len(l.size) >= maxLayouts {
		l.size = make(map[string]int64)
	}
	l.size[id] = equal
}

// get returns the recorded size, or 0.
func (l *layouts) get(id string) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.size[id]
}

// forget removes a completed or aborted upload.
func (l *layouts) forget(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.size, id)
}
