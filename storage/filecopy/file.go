package filecopy

import (
	"context"
	"errors"

	"github.com/minio/crc64nvme"

	"godwit/storage"
)

// Memory provides the buffers that hold small files. Its methods match [godwit/storage/backend.BufferPool].
type Memory interface {
	Get(ctx context.Context, n int) ([]byte, error)
	Put(buffer []byte)
}

// ErrTooLarge is returned by [Load] for a file that cannot be kept in memory.
var ErrTooLarge = errors.New("file exceeds the memory budget")

// File is the complete, verified content of a small file.
type File struct {
	memory Memory
	data   []byte
	crc    uint64
	// hasChecksum is set if the content was compared with an expected checksum.
	hasChecksum bool
}

// Load waits for a buffer and reads a file into it. The caller must release the file. Load returns [ErrTooLarge]
// without reading if the size is unknown or exceeds the largest possible buffer.
func Load(ctx context.Context, memory Memory, r *Reader) (*File, error) {
	if r.size < 0 {
		return nil, ErrTooLarge
	}
	buffer, err := memory.Get(ctx, max(int(r.size), 1)) // backends distinguish nil from an empty file
	if errors.Is(err, storage.ErrInvalid) {
		return nil, ErrTooLarge
	}
	if err != nil {
		return nil, err
	}
	for err == nil && r.read < r.size {
		_, err = r.Read(buffer[r.read:r.size])
	}
	for err == nil { // the checks complete only at EOF
		_, err = r.Read(make([]byte, 1))
	}
	if !isEnd(err) {
		memory.Put(buffer)
		return nil, err
	}
	return &File{memory: memory, data: buffer[:r.size], crc: r.CRC64(), hasChecksum: len(r.checks) > 0}, nil
}

// FileOf returns a File backed by data, which remains owned by the caller. The File must not be released.
func FileOf(data []byte) *File { return &File{data: data, crc: crc64nvme.Checksum(data)} }

// CRC64 returns the CRC-64/NVME of the content.
func (f *File) CRC64() uint64 { return f.crc }

// Bytes returns the content, which is valid until the file is released.
func (f *File) Bytes() []byte { return f.data }

// Release frees the file's buffer. It is safe to call repeatedly or on a nil file.
func (f *File) Release() {
	if f != nil && f.data != nil {
		f.memory.Put(f.data)
		f.data = nil
	}
}
