package recordlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/minio/crc64nvme"
)

// foundKind is the result of reading the log at an offset.
type foundKind int

const (
	// foundNothing means that the log ends at this offset, or ends with an incomplete entry.
	foundNothing foundKind = iota
	// foundEntry is an intact entry.
	foundEntry
	// foundBadBody is an entry whose body is damaged.
	foundBadBody
	// foundBadHead is an entry whose header is damaged but whose footer is readable.
	foundBadHead
	// foundGap is a run of unreadable bytes, which may contain entries of unknown keys.
	foundGap
)

// scanned is the result of reading the log at an offset.
type scanned struct {
	kind foundKind
	off  int64
	// size is the length in bytes, or 0 for foundNothing.
	size int64
	// seq is the sequence number of the entry or, for a gap, of the following entry.
	seq uint64
	// head is the entry's header, if it is readable.
	head entryHeader
	key  string
	// hash is the hash of the key.
	hash uint64
	// raw is the whole entry, valid until the scanner's next read.
	raw []byte
}

// body returns the body of a valid put entry, and nil for other entries.
func (e *scanned) body() []byte {
	if e.kind != foundEntry || e.head.kind != entryPut {
		return nil
	}
	body := e.raw[entryHead+e.head.keyLen:]
	return body[:e.head.bodyLen:e.head.bodyLen]
}

// scanner reads a log. It cannot distinguish an entry that was never acknowledged from one that
// was damaged later.
type scanner struct {
	f     io.ReaderAt
	marks logMarks
	// size is the length of the log in bytes.
	size int64
	// buf holds the file's bytes starting at offset bufAt.
	buf   []byte
	bufAt int64
}

// scanChunk is the read size in bytes. It should fit in the CPU cache.
const scanChunk = 256 << 10

// bytes returns n bytes at offset off, or fewer if the log ends first. The result is valid until the next call.
func (s *scanner) bytes(off int64, n int) ([]byte, error) {
	n = int(min(int64(n), max(0, s.size-off)))
	if from := off - s.bufAt; from >= 0 && from+int64(n) <= int64(len(s.buf)) {
		return s.buf[from : from+int64(n)], nil
	}
	want := int(min(int64(max(n, scanChunk)), s.size-off))
	if cap(s.buf) < want {
		s.buf = make([]byte, want)
	}
	s.buf = s.buf[:want]
	s.bufAt = off
	got, err := s.f.ReadAt(s.buf, off)
	s.buf = s.buf[:got]
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return s.buf[:min(n, got)], nil
}

// at reads and classifies the data at offset off.
func (s *scanner) at(off int64) (scanned, error) {
	e, whole, err := s.entry(off)
	if err != nil || whole || (e.kind == foundNothing && e.head.kind != 0) {
		return e, err
	}
	foot, ok, err := s.footerOf(off)
	if err != nil {
		return scanned{}, err
	}
	if ok {
		return scanned{kind: foundBadHead, off: off, size: int64(foot.size), seq: foot.seq, hash: foot.hash}, nil
	}
	next, err := s.resync(off + 1)
	if err != nil || next.kind == foundNothing {
		return scanned{off: off}, err
	}
	return scanned{kind: foundGap, off: off, size: next.off - off, seq: next.seq}, nil
}

// entry reads the entry at off. whole is false if its header is unreadable or the entry is truncated. In the latter
// case, e.head is set.
func (s *scanner) entry(off int64) (e scanned, whole bool, err error) {
	b, err := s.bytes(off, entryHead)
	if err != nil {
		return scanned{}, false, err
	}
	h, need, ok := decodeHead(b, s.marks)
	if !ok && need > len(b) && len(b) == entryHead {
		if b, err = s.bytes(off, need); err != nil {
			return scanned{}, false, err
		}
		h, need, ok = decodeHead(b, s.marks)
	}
	if !ok {
		return scanned{off: off}, false, nil
	}
	if b, err = s.bytes(off, h.size()); err != nil {
		return scanned{}, false, err
	}
	if len(b) < h.size() {
		return scanned{off: off, head: h}, false, nil
	}
	key := b[entryHead:need]
	body := b[need : need+h.bodyLen]
	e = scanned{kind: foundEntry, off: off, size: int64(h.size()), seq: h.seq, head: h, key: string(key), raw: b}
	e.hash = hashKey(e.key)
	switch {
	case crc64nvme.Checksum(body) != h.bodyChecksum:
		e.kind = foundBadBody
	case h.kind == entryDamaged && h.bodyLen == 8:
		e.hash = binary.LittleEndian.Uint64(body)
	}
	return e, true, nil
}

// footerOf returns the footer of the entry that begins at off. If the first footer after off
// belongs to a different entry, the entry at off has no footer.
func (s *scanner) footerOf(off int64) (footer, bool, error) {
	limit := min(s.size, off+maxEntrySize)
	for from := off; ; {
		at, err := s.find(s.marks.foot[:], from, limit)
		if err != nil || at < 0 {
			return footer{}, false, err
		}
		b, err := s.bytes(at, entryFoot)
		if err != nil {
			return footer{}, false, err
		}
		if f, ok := decodeFooter(b, s.marks); ok {
			return f, at+entryFoot == off+int64(f.size), nil
		}
		from = at + 1
	}
}

// resync returns the first entry at or after off that has a readable header.
func (s *scanner) resync(off int64) (scanned, error) {
	for {
		at, err := s.find(s.marks.entry[:], off, s.size)
		if err != nil || at < 0 {
			return scanned{}, err
		}
		if e, whole, err := s.entry(at); err != nil || whole {
			return e, err
		}
		off = at + 1
	}
}

// find returns the first offset of mark in [from, to), or -1.
func (s *scanner) find(mark []byte, from, to int64) (int64, error) {
	for from+markSize <= to {
		b, err := s.bytes(from, int(min(scanChunk, to-from)))
		if err != nil {
			return -1, err
		}
		if i := bytes.Index(b, mark); i >= 0 {
			return from + int64(i), nil
		}
		if len(b) < markSize {
			break
		}
		from += int64(len(b)) - markSize + 1
	}
	return -1, nil
}

// confirmed reports whether the entries up to seq are known to have been synced. Each entry records the last sequence
// number that was synced when it was written, so confirmed looks for such a record in the entries after off.
func (s *scanner) confirmed(off int64, seq uint64) (bool, error) {
	for {
		e, err := s.resync(off)
		if err != nil || e.kind == foundNothing {
			return false, err
		}
		if e.head.durable >= seq {
			return true, nil
		}
		off = e.off + e.size
	}
}
