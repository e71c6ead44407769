package recordlog

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"

	"github.com/cespare/xxhash/v2"
	"github.com/minio/crc64nvme"

	"godwit/storage"
)

// The log consists of two copies of the header, followed by entries. Integers are little-endian, and checksums are
// CRC-64/NVME.
//
//	header: magic [8] | generation u64 | base u64 | length u64 |
//	        marks [16] | checksum u64
//	entry:  mark [8] | kind u8 | 0 u8 | key length u16 | body length u32 |
//	        sequence u64 | random u64 | durable u64 | body checksum u64 |
//	        checksum of the preceding fields and the key u64 | key | body | footer
//	footer: mark [8] | key hash u64 | sequence u64 | entry length u32 | 0 u32 |
//	        checksum u64
//
// The marks are random bytes chosen per store, so that a body cannot be mistaken for an entry. If an entry's header is
// damaged, its footer still identifies the key.
const (
	logMagic   = "godwitr1"
	headerSize = 56
	logStart   = 2 * headerSize

	markSize     = 8
	entryHead    = 56
	entryFoot    = 40
	entryFixed   = entryHead + entryFoot
	maxEntrySize = entryFixed + storage.MaxKey + storage.MaxRecordSize
)

// entryKind is the type of a log entry.
type entryKind byte

const (
	// entryPut stores a new body for a key.
	entryPut entryKind = 1
	// entryDelete deletes the key.
	entryDelete entryKind = 2
	// entryDamaged is written by a compaction for a key whose record was damaged.
	// Its body is the key's hash. The key is empty if only the hash is known.
	entryDamaged entryKind = 3
)

var (
	errBadHeader = &storage.Error{Op: "read header", Name: logName, Kind: storage.ErrCorrupt}
	errBadEntry  = errors.New("record log is corrupt at this record")
	errShortLog  = errors.New("record log is truncated; if it was restored from a backup, also restore " +
		lockName + " from that backup, or delete that file to roll back to the backup")
)

// logHeader is the header of a log file.
type logHeader struct {
	// generation is incremented by each compaction.
	generation uint64
	// base is the highest sequence number that had been synced when this file was renamed into place.
	base uint64
	// length is the size of the file in bytes when it was renamed into place.
	length int64
	marks  logMarks
}

// logMarks holds the random byte sequences that mark the start of each entry and each footer. They are unique to the
// store.
type logMarks struct {
	entry, foot [markSize]byte
}

func newMarks() (m logMarks) {
	rand.Read(m.entry[:])
	rand.Read(m.foot[:])
	return m
}

// encode returns the header as it is stored at the beginning of the file.
func (h logHeader) encode() []byte {
	b := make([]byte, 0, logStart)
	b = append(b, logMagic...)
	b = binary.LittleEndian.AppendUint64(b, h.generation)
	b = binary.LittleEndian.AppendUint64(b, h.base)
	b = binary.LittleEndian.AppendUint64(b, uint64(h.length))
	b = append(b, h.marks.entry[:]...)
	b = append(b, h.marks.foot[:]...)
	b = binary.LittleEndian.AppendUint64(b, crc64nvme.Checksum(b))
	return append(b, b...)
}

// decodeLogHeader decodes the header from a file's first logStart bytes, using whichever copy is intact.
func decodeLogHeader(b []byte) (logHeader, error) {
	for ; len(b) >= headerSize; b = b[headerSize:] {
		sum := binary.LittleEndian.Uint64(b[headerSize-8:])
		if string(b[:8]) != logMagic || crc64nvme.Checksum(b[:headerSize-8]) != sum {
			continue
		}
		h := logHeader{
			generation: binary.LittleEndian.Uint64(b[8:]),
			base:       binary.LittleEndian.Uint64(b[16:]),
			length:     int64(binary.LittleEndian.Uint64(b[24:])),
		}
		copy(h.marks.entry[:], b[32:])
		copy(h.marks.foot[:], b[40:])
		return h, nil
	}
	return logHeader{}, errBadHeader
}

// entryHeader is an entry's fixed-size header, excluding the key.
type entryHeader struct {
	kind         entryKind
	keyLen       int
	bodyLen      int
	seq          uint64
	random       uint64
	durable      uint64
	bodyChecksum uint64
}

// size is the length of the whole entry in bytes.
func (h entryHeader) size() int { return entryFixed + h.keyLen + h.bodyLen }

// version returns the version of a record. The random bytes distinguish entries if a sequence
// number is reused after a power loss.
func version(seq, random uint64) storage.Version {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], seq)
	binary.BigEndian.PutUint64(b[8:], random)
	return storage.Version(hex.EncodeToString(b[:]))
}

// appendEntry appends an entry to b. It computes the lengths and body checksum itself, ignoring those in h.
func appendEntry(b []byte, m logMarks, h entryHeader, key string, body []byte) []byte {
	start := len(b)
	b = append(b, m.entry[:]...)
	b = append(b, byte(h.kind), 0)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(key)))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(body)))
	b = binary.LittleEndian.AppendUint64(b, h.seq)
	b = binary.LittleEndian.AppendUint64(b, h.random)
	b = binary.LittleEndian.AppendUint64(b, h.durable)
	b = binary.LittleEndian.AppendUint64(b, crc64nvme.Checksum(body))
	b = append(b, make([]byte, 8)...)
	b = append(b, key...)
	binary.LittleEndian.PutUint64(b[start+entryHead-8:], headChecksum(b[start:]))
	b = append(b, body...)
	return appendFooter(b, m, footer{hash: hashKey(key), seq: h.seq, size: len(b) - start + entryFoot})
}

// headChecksum returns the checksum of an entry's header and key. The key must be at the end of b.
func headChecksum(b []byte) uint64 {
	return crc64nvme.Update(crc64nvme.Checksum(b[:entryHead-8]), b[entryHead:])
}

// decodeHead decodes the entry header at the start of b. need is the number of bytes required; if b is shorter, ok is
// false.
func decodeHead(b []byte, m logMarks) (h entryHeader, need int, ok bool) {
	if len(b) < entryHead {
		return h, entryHead, false
	}
	h = entryHeader{
		kind:         entryKind(b[8]),
		keyLen:       int(binary.LittleEndian.Uint16(b[10:])),
		bodyLen:      int(binary.LittleEndian.Uint32(b[12:])),
		seq:          binary.LittleEndian.Uint64(b[16:]),
		random:       binary.LittleEndian.Uint64(b[24:]),
		durable:      binary.LittleEndian.Uint64(b[32:]),
		bodyChecksum: binary.LittleEndian.Uint64(b[40:]),
	}
	validKind := entryPut <= h.kind && h.kind <= entryDamaged
	validLengths := h.keyLen <= storage.MaxKey && h.bodyLen <= storage.MaxRecordSize
	if !bytes.Equal(b[:markSize], m.entry[:]) || !validKind || !validLengths {
		return h, entryHead, false
	}
	need = entryHead + h.keyLen
	if len(b) < need {
		return h, need, false
	}
	return h, need, headChecksum(b[:need]) == binary.LittleEndian.Uint64(b[entryHead-8:])
}

// footer is the trailer of an entry.
type footer struct {
	hash uint64
	seq  uint64
	// size is the length of the whole entry in bytes.
	size int
}

func appendFooter(b []byte, m logMarks, f footer) []byte {
	start := len(b)
	b = append(b, m.foot[:]...)
	b = binary.LittleEndian.AppendUint64(b, f.hash)
	b = binary.LittleEndian.AppendUint64(b, f.seq)
	b = binary.LittleEndian.AppendUint64(b, uint64(f.size))
	return binary.LittleEndian.AppendUint64(b, crc64nvme.Checksum(b[start:]))
}

// decodeFooter decodes the footer at the start of b.
func decodeFooter(b []byte, m logMarks) (footer, bool) {
	if len(b) < entryFoot || !bytes.Equal(b[:markSize], m.foot[:]) ||
		crc64nvme.Checksum(b[:entryFoot-8]) != binary.LittleEndian.Uint64(b[entryFoot-8:]) {
		return footer{}, false
	}
	size := binary.LittleEndian.Uint64(b[24:])
	if size < entryFixed || size > maxEntrySize {
		return footer{}, false
	}
	return footer{
		hash: binary.LittleEndian.Uint64(b[8:]),
		seq:  binary.LittleEndian.Uint64(b[16:]),
		size: int(size),
	}, true
}

// hashKey returns the hash that identifies a key in entry footers.
func hashKey(key string) uint64 { return xxhash.Sum64String(key) }
