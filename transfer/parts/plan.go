package parts

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Part size parameters, in bytes.
const (
	mebibyte = 1 << 20
	// minUnknownPart is the minimum size of the first part when the content size is unknown and the store has a minimum
	// part size. Part sizes grow from there, and with a smaller start, 10,000 parts could not hold the largest possible
	// object.
	minUnknownPart = 6 * mebibyte
	// maxGrownPart is the size at which parts stop growing: S3's maximum part size.
	maxGrownPart = 5 << 30
	// maxPlannedPart bounds every part, so that no offset overflows.
	maxPlannedPart = 1 << 40
	// Content that is smaller than fineParts parts of the preferred size is split into parts of half that size, so that
	// connections finish at about the same time. For larger content, the time lost waiting for the last connection is
	// negligible.
	fineParts = 256
	// growAfter is the number of parts after which the part size doubles.
	growAfter = 1000
)

// Limits are a store's limits for the parts of an object.
type Limits struct {
	// MinPart, MaxPart and PreferredPart are in bytes.
	MinPart, MaxPart, PreferredPart int64
	MaxParts                        int
}

// Plan divides content into numbered parts without gaps or overlaps. Parts are numbered from 1, and all but the last
// have the planned size.
type Plan struct {
	// Size is the content size in bytes, or content.UnknownSize.
	Size int64 `record:"size,size"`
	// PartSize is the size of the first part in bytes.
	PartSize int64 `record:"part_size"`
	// Growing is set if the part size doubles every thousand parts. It is set for content of unknown size and stays set
	// when the size becomes known.
	Growing bool `record:"growing"`
}

// MakePlan plans parts for size bytes (or content.UnknownSize) in a store with the given limits.
// Wanted is the part size in bytes that a user requested, or 0.
//
// An automatic part size grows until the content fits in the store's maximum number of parts. A
// requested size fails with part_size.invalid if the store does not accept it, and with
// size.too_many_parts if it results in too many parts. Content of unknown size gets parts of at
// least 6 MiB in stores with a minimum.
func MakePlan(size, wanted int64, l Limits) (Plan, *errcode.Error) {
	if size < content.UnknownSize {
		return Plan{}, errcode.Invalid(errcode.SizeInvalid, "size", "size must not be negative, got %d", size)
	}
	minPart, maxPart := partBounds(l)
	if wanted != 0 && (wanted < minPart || wanted > maxPart) {
		return Plan{}, errcode.Invalid(errcode.PartSize, "part_size",
			"part size must be between %d and %d bytes for this destination, got %d", minPart, maxPart, wanted)
	}
	if size == content.UnknownSize {
		return unknownPlan(wanted, minPart, maxPart, l), nil
	}
	need := leastPart(size, l.MaxParts)
	if need > maxPart {
		return Plan{}, errcode.Errorf(errcode.TooManyParts,
			"%d bytes do not fit in %d parts of at most %d bytes", size, l.MaxParts, maxPart)
	}
	if wanted == 0 {
		if isFine(size, l) {
			l.PreferredPart /= 2
		}
		return Plan{Size: size, PartSize: chosenPart(need, minPart, maxPart, l)}, nil
	}
	if wanted < need {
		return Plan{}, errcode.Invalid(errcode.TooManyParts, "part_size",
			"cannot split %d bytes into %d-byte parts: more than %d parts; use a part size of at least %d",
			size, wanted, l.MaxParts, need)
	}
	return Plan{Size: size, PartSize: wanted}, nil
}

func partBounds(l Limits) (minPart, maxPart int64) {
	minPart = max(l.MinPart, 1)
	maxPart = l.MaxPart
	if maxPart <= 0 || maxPart > maxPlannedPart {
		maxPart = maxPlannedPart
	}
	return minPart, maxPart
}

// leastPart returns the smallest part size that cuts size bytes into at most maxParts parts. A
// maxParts of 0 means no limit.
func leastPart(size int64, maxParts int) int64 {
	if maxParts <= 0 || size == 0 {
		return 1
	}
	return (size-1)/int64(maxParts) + 1
}

// isFine reports whether content should be split into parts of half the preferred size; see fineParts. It returns false
// if the store has a minimum part size, since each part then costs a request. It also returns false if the content fits
// in one part, or if the parts would be under 1 MiB, where the overhead outweighs the benefit.
func isFine(size int64, l Limits) bool {
	allowsFine := l.MinPart <= 1 && l.PreferredPart >= 2*mebibyte
	hasFewParts := size > l.PreferredPart && size/fineParts < l.PreferredPart
	return allowsFine && hasFewParts
}

func chosenPart(need, minPart, maxPart int64, l Limits) int64 {
	p := max(l.PreferredPart, minPart)
	if need > p {
		p = (need + mebibyte - 1) / mebibyte * mebibyte
	}
	return min(p, maxPart)
}

func unknownPlan(wanted, minPart, maxPart int64, l Limits) Plan {
	p := wanted
	if p == 0 {
		p = chosenPart(1, minPart, maxPart, l)
	}
	if l.MinPart > 1 {
		p = min(max(p, minUnknownPart), maxPart)
	}
	return Plan{Size: content.UnknownSize, PartSize: p, Growing: true}
}

// Count returns the number of parts, or 0 if the content is empty or its size is unknown.
func (p Plan) Count() int {
	if p.Size <= 0 || p.PartSize <= 0 {
		return 0
	}
	if !p.Growing {
		return int((p.Size-1)/p.PartSize + 1)
	}
	count := 0
	left := p.Size
	for band := 0; ; band++ {
		size := p.bandSize(band)
		n := (left-1)/size + 1
		if n <= growAfter {
			return count + int(n)
		}
		count += growAfter
		left -= growAfter * size
	}
}

// Part returns the offset and size of part n in bytes. The size is 0 for parts past the end.
func (p Plan) Part(n int) (offset, size int64) {
	if n < 1 {
		return 0, 0
	}
	offset, size = p.uncut(n)
	if p.Size == content.UnknownSize {
		return offset, size
	}
	offset = min(offset, p.Size)
	return offset, min(size, p.Size-offset)
}

// End returns the offset of the first byte after part n.
func (p Plan) End(n int) int64 {
	offset, size := p.Part(n)
	return offset + size
}

// uncut is like Part, but does not cut the part off at the end of the content.
func (p Plan) uncut(n int) (offset, size int64) {
	if !p.Growing && p.Size != content.UnknownSize {
		return p.steps(int64(n-1), p.PartSize), p.PartSize
	}
	bands := (n - 1) / growAfter
	rest := (n - 1) % growAfter
	for band := range bands {
		offset += growAfter * p.bandSize(band)
	}
	size = p.bandSize(bands)
	return offset + int64(rest)*size, size
}

// steps returns the total size of n parts of the given size, capped at the size of the content so that it cannot
// overflow.
func (p Plan) steps(n, size int64) int64 {
	if size > 0 && n > p.Size/size {
		return p.Size
	}
	return n * size
}

// bandSize returns the part size in the given band. A band is a thousand consecutive parts of the
// same size.
func (p Plan) bandSize(band int) int64 {
	size := p.PartSize
	for ; band > 0 && size<<1 <= maxGrownPart; band-- {
		size <<= 1
	}
	return size
}
