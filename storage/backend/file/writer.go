package file

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

// minWriteback is the minimum size in bytes of a part that is written to the disk immediately.
// Smaller files are synced soon anyway.
const minWriteback = 1 << 20

// maxWrite is the maximum size in bytes of a single write. Larger writes make Linux allocate larger contiguous blocks
// of page cache, which are scarce and which a virtual machine may have returned to its host. When that happens, 256 KiB
// writes use 2.6 times as much CPU time, and 1 MiB writes four times as much.
const maxWrite = 64 << 10

// partWriter streams a part into the partial file through a single buffer. It updates the checksum after each read,
// while the data is still in the CPU cache, and writes to the file when the buffer is full.
type partWriter struct {
	o    *Backend
	p    *objectFolder
	file *os.File
	up   backend.Upload
	// writing serializes writes to the file. This is only to save CPU time: Linux allows one write per file at a time
	// and makes other writers spin.
	writing *sync.Mutex
	// number and offset give the position of the part, and size is its maximum length.
	number       int
	offset, size int64
	// sparse is true if the part lies within a sparse file, so zeros need not be written.
	sparse bool
	// cloned is true if the file already has the whole part; see Clone.
	cloned bool

	// buf comes from the pool; buf[:buffered] is not yet written. It is nil after Commit or
	// Discard.
	buf      []byte
	buffered int
	// length counts all bytes, including a previously committed prefix and the bytes in buf. crc is
	// their checksum.
	length int64
	crc    uint64
	// part describes the written part. It is valid after a successful Commit.
	part      backend.Part
	committed bool
	// lost is the error from a failed close. If it is set, the part cannot be committed.
	lost error
}

// OpenPart implements [backend.PartWriter].
func (o *Backend) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	return o.ContinuePart(ctx, up, backend.Part{Number: number, Offset: offset}, size)
}

// ContinuePart implements [backend.PartWriter].
func (o *Backend) ContinuePart(ctx context.Context, up backend.Upload, beginning backend.Part, size int64) (_ backend.PartSink, err error) {
	const op = "open part"
	defer o.convert(up.Name, &err)
	ctx, err = o.permit(ctx, backend.Stage, place.FileURL(up.Name))
	if err != nil {
		return nil, err
	}
	if reason := checkPart(beginning.Number, beginning.Offset, size); reason != "" {
		return nil, disk.Invalid(op, up.Name, reason)
	}
	if beginning.Size < 0 || beginning.Size > size {
		return nil, disk.Invalid(op, up.Name, "resume offset is outside the part")
	}
	p, file, err := o.openPartial(ctx, op, up, os.O_WRONLY)
	if err != nil {
		return nil, err
	}
	if err := o.reserveAgain(p, op, up, file, beginning.Offset+size); err != nil {
		_ = file.Close()
		_ = p.Close()
		return nil, err
	}
	buf, err := o.buffers.Get(ctx, backend.StreamBuffer)
	if err != nil {
		_ = file.Close()
		_ = p.Close()
		return nil, disk.Error(op, up.Name, storage.ErrUnavailable, err)
	}
	writing := p.uploadBegun(up.ID) // the folder may have been reopened since Begin
	return &partWriter{
		o:       o,
		p:       p,
		file:    file,
		up:      up,
		writing: writing,
		buf:     buf,
		number:  beginning.Number,
		offset:  beginning.Offset,
		size:    size,
		length:  beginning.Size,
		crc:     beginning.CRC64,
	}, nil
}

// UseHoles implements [backend.SparseSink]. It has no effect beyond the end of the file, because punching a hole does not
// extend a file.
func (w *partWriter) UseHoles() {
	info, err := w.file.Stat()
	w.sparse = err == nil && w.offset+w.size <= info.Size()
	// See makeZero. Other parts are opened write-only, because some FUSE file systems allow nothing else.
	if readable, err := w.p.openFile(w.up.ID, os.O_RDWR, 0); err == nil {
		_ = w.file.Close() // nothing was written yet
		w.file = readable
	}
}

// Clone implements [backend.CloningSink].
func (w *partWriter) Clone(source *os.File) {
	if w.length == 0 && w.size > 0 { // a size of 0 would clone the rest of the file
		w.cloned = cloneRange(w.file, source, w.offset, w.size)
	}
}

// ReadFrom implements [backend.PartSink].
func (w *partWriter) ReadFrom(r io.Reader) (int64, error) {
	before := w.length
	for w.length < w.size {
		if w.buffered == len(w.buf) {
			if err := w.flush("write part"); err != nil {
				return w.length - before, err
			}
		}
		room := min(int64(len(w.buf)-w.buffered), w.size-w.length)
		n, err := r.Read(w.buf[w.buffered : w.buffered+int(room)])
		w.crc = crc64nvme.Update(w.crc, w.buf[w.buffered:w.buffered+n])
		w.buffered += n
		w.length += int64(n)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return w.length - before, err
		}
	}
	return w.length - before, nil
}

// flush writes the buffer. After an error the buffer keeps its content.
func (w *partWriter) flush(op string) (err error) {
	defer w.o.convert(w.up.Name, &err)
	w.writing.Lock()
	defer w.writing.Unlock()
	if !w.cloned {
		err = writeAt(w.file, w.buf[:w.buffered], w.offset+w.length-int64(w.buffered), w.sparse)
	}
	if errors.Is(err, syscall.EPERM) {
		return disk.Invalid(op, w.up.Name, "file system supports only sequential writes; for an rclone mount, use --vfs-cache-mode writes")
	}
	if err != nil {
		return disk.Error(op, w.up.Name, storage.ErrUnavailable, err)
	}
	w.buffered = 0
	return nil
}

// Flush implements [backend.PartSink].
func (w *partWriter) Flush() error { return w.flush("write part") }

// Len implements [backend.PartSink].
func (w *partWriter) Len() int64 { return w.length }

// Bytes implements [backend.PartSink]. It returns nil, because the data is not kept in memory.
func (w *partWriter) Bytes() []byte { return nil }

// Commit implements [backend.PartSink]. After an error it may be called
// again.
func (w *partWriter) Commit(ctx context.Context) (_ backend.Part, err error) {
	const op = "commit part"
	defer w.o.convert(w.up.Name, &err)
	if w.committed || w.lost != nil {
		return w.part, w.lost
	}
	if err := ctx.Err(); err != nil {
		return backend.Part{}, disk.Error(op, w.up.Name, storage.ErrUnavailable, err)
	}
	if err := w.flush(op); err != nil {
		return backend.Part{}, err
	}
	part := backend.Part{Number: w.number, Offset: w.offset, Size: w.length, ETag: partETag(w.crc), CRC64: w.crc}
	if err := w.o.addEntry(w.p, w.file, w.up.ID, part); err != nil {
		return backend.Part{}, noUpload(op, w.up, err)
	}
	if w.length >= minWriteback {
		startWriteback(w.file, w.offset, w.length)
	}
	if err := w.file.Close(); err != nil { // NFS and FUSE may not report write errors until close
		w.lost = w.o.discardParts(w.p, op, w.up, err)
		return backend.Part{}, w.lost
	}
	w.part = part
	w.committed = true
	w.release()
	return part, nil
}

// Discard implements [backend.PartSink].
func (w *partWriter) Discard() { w.release() }

func (w *partWriter) release() {
	if w.buf == nil {
		return
	}
	w.o.buffers.Put(w.buf)
	w.buf = nil
	w.buffered = 0
	_ = w.file.Close()
	_ = w.p.Close()
}
