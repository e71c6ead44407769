package file

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"godwit/storage"
	"godwit/storage/backend"
)

// Another program can write to a partial file at any time, so a checksum that was computed earlier says nothing about
// the file. The last step before the rename therefore compares the file with the CRCs of the bytes that were received.
// It follows the sync, which can take much longer than reading from the page cache.

const (
	// maxRereads limits how often a file is read if its times keep changing, as they can on network and FUSE mounts.
	maxRereads = 3
	// rereadBuffer is the size of a read. The buffer is not taken from the pool, because the files that wait for the
	// same sync round may hold all of the pool's memory.
	rereadBuffer = 64 << 10
)

// check verifies the partial file of Complete, and returns ErrPartLost if it was modified.
func (c *publisher) check(ctx context.Context) error {
	if !c.opts.Check && len(c.unverified) == 0 {
		return nil
	}
	damaged, err := c.reread(ctx, c.file, c.unverified)
	for _, part := range damaged {
		// Mark the part as damaged in the journal. Otherwise a later sync would mark it as durable.
		err = errors.Join(err, c.o.addEntry(c.objectFolder, c.file, c.up.ID, backend.Part{Number: part.Number, Offset: part.Offset}))
	}
	return err
}

// checkWhole verifies the closed partial file of Put, and returns ErrPartLost if it was modified.
func (c *publisher) checkWhole(ctx context.Context) error {
	f, err := c.openFile(c.up.ID, os.O_RDONLY|nonBlock, 0)
	if errors.Is(err, fs.ErrPermission) {
		return nil // the file's mode, or a write-only share, does not allow reading
	}
	if err != nil {
		return diskError(c.op, c.up.Name, err)
	}
	defer f.Close()
	_, err = c.reread(ctx, f, []backend.Part{{Size: c.opts.Size, CRC64: c.opts.CRC64}})
	return err
}

// reread returns ErrPartLost and the damaged parts unless f is the partial file, has the final size and contains parts.
//
// A write during the read could change bytes that were already compared, so the file is read again if its times changed.
func (c *publisher) reread(ctx context.Context, f *os.File, parts []backend.Part) ([]backend.Part, error) {
	for range maxRereads {
		before, statErr := f.Stat()
		damaged, readErr := damagedParts(ctx, f, parts)
		after, err := c.Lstat(c.up.ID)
		if err := cmp.Or(statErr, readErr, err); err != nil {
			return nil, diskError(c.op, c.up.Name, err)
		}
		if len(damaged) > 0 || after.Size() != c.opts.Size || !os.SameFile(before, after) {
			modified := errors.New("partial file was modified after it was written")
			return damaged, &storage.Error{Op: c.op, Name: c.up.Name, Kind: backend.ErrPartLost, Err: modified}
		}
		if etagOf(before) == etagOf(after) {
			break
		}
	}
	return nil, nil
}

// damagedParts returns the parts whose bytes in r do not have their CRC.
func damagedParts(ctx context.Context, r io.ReaderAt, parts []backend.Part) (damaged []backend.Part, _ error) {
	buf := make([]byte, rereadBuffer)
	for _, part := range parts {
		sum, err := checksum(ctx, io.NewSectionReader(r, part.Offset, part.Size), buf)
		if err != nil {
			return nil, err
		}
		if sum != (contentSum{part.Size, part.CRC64}) {
			damaged = append(damaged, part)
		}
	}
	return damaged, nil
}
