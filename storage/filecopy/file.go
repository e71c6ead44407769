package filecopy

import (
	"context"
	"errors"

	"github.com/minio/crc64nvme"

	"godwit/storage"
)

// Memory lends the buffers that hold small files. Its methods are those of
// [godwit/storage/backend.BufferPool].
type Memory interface {
	Get(ctx context.Context, n int) ([]byte, error)
	Put(buffer []byte)
}

// ErrTooLarge is the error of [Load] for a file that cannot be kept in memory.
var ErrTooLarge = errors.New("file exceeds the memory budget")

// File is the whole and checked content of a small file.
type File struct {
	memory Memory
	data   []byte
	crc    uint64
}

// Load waits for memory and reads a file into it. The caller must release the file. Load reads nothing
// and returns [ErrTooLarge] if the size is unknown, or if the memory never lends so much.
func Load(ctx context.Context, memory Memory, r *Reader) (*File, error) {
	if r.size < 0 {
		return nil, ErrTooLarge
	}
	buffer, err := memory.Get(ctx, max(int(r.size), 1)) // to a backend, nil is not an empty file
	if errors.Is(err, storage.ErrInvalid) {
		return nil, ErrTooLarge
	}
	if err != nil {
		return nil, err
	}
	for err == nil && r.read < r.size {
		_, err = r.Read(buffer[r.read:r.size])
	}
	for err == nil { // only the end of the body completes the checks
		_, err = r.Read(make([]byte, 1))
	}
	if !isEnd(err) {
		memory.Put(buffer)
		return nil, err
	}
	return &File{memory: memory, data: buffer[:r.size], crc: r.CRC64()}, nil
}

// FileOf returns a file with content that the caller owns. It must not be released.
func FileOf(data []byte) *File { return &File{data: data, crc: crc64nvme.Checksum(data)} }

// CRC64 returns the CRC-64/NVME of the content.
func (f *File) CRC64() uint64 { return f.crc }

// Bytes returns the content, which is valid until the file is released.
func (f *File) Bytes() []byte { return f.data }

// Release returns the memory of the file. It does nothing for a nil file, or when it is called again.
func (f *File) Release() {
	if f != nil && f.data != nil {
		f.memory.Put(f.data)
		f.data = nil
	}
}
