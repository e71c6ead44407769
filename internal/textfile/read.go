package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

const (
	// maxFile is the size limit in bytes for [ReadFile]. It leaves room for the known_hosts file of a large site.
	maxFile = 64 << 20
	// maxChunk is the maximum number of bytes that [ReadAll] allocates at a time for input of unknown size.
	maxChunk = 4 << 20
)

// ErrTooLarge is the error for input that exceeds its size limit.
var ErrTooLarge = errors.New("file is too large")

// ReadFile is like [os.ReadFile], but fails for more than 64 MiB, and if [Check] does. Use it for a text file that the
// user names, which may be a large archive or a device by mistake.
func ReadFile(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := ReadAll(file, 0, maxFile, nil)
	if errors.Is(err, ErrTooLarge) {
		return nil, &fs.PathError{Op: "read", Path: name, Err: fmt.Errorf("%w (more than %d MiB)", err, maxFile>>20)}
	}
	if err := Check(content); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return content, err
}

// ReadAll reads r to its end. It returns [ErrTooLarge] as soon as there are more than limit bytes, without using more
// memory than that. size is the expected number of bytes, or 0. If reserve is not nil, it is called before each large
// allocation, and can stop the read by returning an error.
func ReadAll(r io.Reader, size, limit int64, reserve func(bytes int) error) ([]byte, error) {
	if size > limit {
		return nil, ErrTooLarge
	}
	check := func(n int64) error {
		if reserve == nil || n < maxChunk {
			return nil
		}
		return reserve(int(n))
	}
	var chunks [][]byte // a single growing buffer would need three times the memory
	var total int64
	for next := max(size+1, 4<<10); ; next = min(total, maxChunk, limit+1-total) {
		if err := check(next); err != nil {
			return nil, err
		}
		chunk := bytes.NewBuffer(make([]byte, 0, next+bytes.MinRead))
		n, err := chunk.ReadFrom(io.LimitReader(r, next))
		chunks = append(chunks, chunk.Bytes())
		total += n
		switch {
		case err != nil:
			return nil, err
		case total > limit:
			return nil, ErrTooLarge
		case n == next:
		case len(chunks) == 1:
			return chunks[0], nil
		default:
			if err := check(total); err != nil {
				return nil, err
			}
			return bytes.Join(chunks, nil), nil
		}
	}
}
