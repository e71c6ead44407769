package file

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
)

// A partial file's journal has one entry per committed part, newest last:
//
//	magic uint32 | number uint32 | offset | size | CRC-64 of the part | CRC-64 of the entry
//
// Fields are little endian, and 64 bits wide unless stated otherwise. The journal is append-only, with one write per
// entry, and any number of processes may append. A reader skips an entry torn by a power loss by scanning byte by byte
// for the next one. An entry of size 0 marks the part as damaged, so that older entries are not trusted.
//
// An object no larger than the preferred part size starts without a journal. The entry for part 1 is kept in an
// extended attribute of the partial file, which avoids creating and removing a second file. Entries that do not fit
// there still go to a journal, and are newer than the attribute.
const (
	entryMagic = 0x314a5747 // "GWJ1"
	entrySize  = 40
	// maxJournal is the maximum number of bytes read from a journal. It allows 100 entries for each possible part.
	maxJournal = 100 * maxParts * entrySize
)

func encodeEntry(part backend.Part) []byte {
	entry := make([]byte, entrySize)
	binary.LittleEndian.PutUint32(entry, entryMagic)
	binary.LittleEndian.PutUint32(entry[4:], uint32(part.Number))
	binary.LittleEndian.PutUint64(entry[8:], uint64(part.Offset))
	binary.LittleEndian.PutUint64(entry[16:], uint64(part.Size))
	binary.LittleEndian.PutUint64(entry[24:], part.CRC64)
	binary.LittleEndian.PutUint64(entry[32:], crc64nvme.Checksum(entry[:32]))
	return entry
}

// decodeJournal returns the parts of all valid entries, oldest first.
func decodeJournal(journal []byte) []backend.Part {
	var parts []backend.Part
	for len(journal) >= entrySize {
		part, ok := decodeEntry(journal[:entrySize])
		if !ok {
			journal = journal[1:]
			continue
		}
		parts = append(parts, part)
		journal = journal[entrySize:]
	}
	return parts
}

func decodeEntry(entry []byte) (backend.Part, bool) {
	if binary.LittleEndian.Uint32(entry) != entryMagic ||
		binary.LittleEndian.Uint64(entry[32:]) != crc64nvme.Checksum(entry[:32]) {
		return backend.Part{}, false
	}
	part := backend.Part{
		Number: int(binary.LittleEndian.Uint32(entry[4:])),
		Offset: int64(binary.LittleEndian.Uint64(entry[8:])),
		Size:   int64(binary.LittleEndian.Uint64(entry[16:])),
		CRC64:  binary.LittleEndian.Uint64(entry[24:]),
	}
	part.ETag = partETag(part.CRC64)
	return part, checkPart(part.Number, part.Offset, part.Size) == ""
}

// partETag returns the checksum as text.
func partETag(crc uint64) string { return fmt.Sprintf("%016x", crc) }

// addEntry records a part that was written to the partial file.
func (o *Backend) addEntry(p *objectFolder, partial *os.File, id string, part backend.Part) error {
	err := p.appendJournal(id, part, 0)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// Check that the partial file still exists. Another process may have published or removed it while this process was
	// suspended, and a journal created after that would never be cleaned up.
	opened, openedErr := partial.Stat()
	named, namedErr := p.Lstat(id)
	if err := cmp.Or(openedErr, namedErr); err != nil {
		return err
	}
	if !os.SameFile(opened, named) {
		return fs.ErrNotExist
	}
	if part.Number == 1 && o.setLabel(partial, partAttr, string(encodeEntry(part))) {
		return nil
	}
	return p.appendJournal(id, part, os.O_CREATE)
}

// appendJournal appends an entry to an upload's journal, which must exist unless flag is os.O_CREATE.
func (p *objectFolder) appendJournal(id string, part backend.Part, flag int) error {
	f, err := p.openFile(journalName(id), os.O_WRONLY|os.O_APPEND|flag, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(encodeEntry(part))
	return cmp.Or(err, f.Close())
}

// journalState holds the journal entries of a partial file, oldest first. The entries in durable describe parts that
// are known to be intact on disk, and those in newer were added after them. noJournal is set if there is no journal
// file, in which case the only entry comes from an extended attribute of the partial file.
type journalState struct {
	durable, newer []backend.Part
	noJournal      bool
	// durableBytes is the length of the journal prefix that describes durable parts. remounted is true if, since that
	// length was recorded, the file system was remounted or another machine wrote to the file.
	durableBytes int
	remounted    bool
}

func (r *journalState) all() []backend.Part { return slices.Concat(r.durable, r.newer) }

// durableParts returns the newest entry for each durable part, keyed by part number.
func (r *journalState) durableParts() map[int]backend.Part {
	parts := make(map[int]backend.Part, len(r.durable))
	for _, part := range r.durable {
		parts[part.Number] = part
	}
	for _, part := range r.newer {
		delete(parts, part.Number)
	}
	return parts
}

// readJournal reads and decodes a partial file's journal.
func (o *Backend) readJournal(p *objectFolder, partial *os.File, id string) (*journalState, error) {
	label, _ := o.label(partial, partAttr)
	f, err := p.openFile(journalName(id), os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return &journalState{newer: decodeJournal([]byte(label)), noJournal: true}, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	journal, err := io.ReadAll(io.LimitReader(f, maxJournal))
	if err != nil {
		return nil, err
	}
	edge, moved := o.durableSize(partial, len(journal))
	return &journalState{
		durable:      decodeJournal(append([]byte(label), journal[:edge]...)),
		newer:        decodeJournal(journal[edge:]),
		durableBytes: edge,
		remounted:    moved,
	}, nil
}

// forgetParts removes all journal entries. It is used when the written parts can't be trusted.
func (o *Backend) forgetParts(p *objectFolder, id string) error {
	if partial, err := p.openFile(id, os.O_RDONLY, 0); err == nil {
		o.removeLabel(partial, partAttr)
		o.removeLabel(partial, syncedAttr)
		_ = partial.Close()
	}
	f, err := p.openFile(journalName(id), os.O_WRONLY|os.O_TRUNC, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return f.Close()
}
