package manifest

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"godwit/internal/textfile"
	"godwit/transfer/errcode"
)

// maxEntry is the maximum size in bytes of a line or of a single entry in a document.
const maxEntry = 16 << 20

// gzipOverhead is the number of bytes by which compressed data may exceed the limit for its text.
const gzipOverhead = 64 << 10

// ErrDecompress is the error for damaged gzip data.
var ErrDecompress = errors.New("cannot decompress file")

// errOverlong is returned for a line or entry longer than maxEntry.
func errOverlong(what string) error {
	return errcode.Errorf(errcode.URLTooLong, "%s must be at most %d bytes", what, maxEntry)
}

func isCompressed(saved []byte) bool { return bytes.HasPrefix(saved, []byte("\x1f\x8b")) }

// Read is like [textfile.ReadAll], but decompresses gzip. The limit applies before and after decompression.
func Read(saved io.Reader, size, limit int64, reserve func(bytes int) error) ([]byte, error) {
	in := bufio.NewReader(io.MultiReader(saved)) // a terminal reports EOF only once
	magic, err := in.Peek(2)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if !isCompressed(magic) {
		return textfile.ReadAll(in, size, limit, reserve)
	}
	// Measure the text before keeping it, so that a small file cannot use much memory only to be refused.
	var packed bytes.Buffer
	limited := &io.LimitedReader{R: in, N: limit + gzipOverhead}
	text, err := gzip.NewReader(io.TeeReader(limited, &packed))
	if err == nil {
		size, err = io.Copy(io.Discard, io.LimitReader(text, limit+1))
	}
	if size > limit || limited.N == 0 {
		return nil, textfile.ErrTooLarge
	}
	if err == nil {
		err = text.Reset(&packed)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDecompress, err)
	}
	return textfile.ReadAll(text, size, limit, reserve)
}

// decode decompresses a list to at most limit bytes if necessary, and converts it to UTF-8.
func decode(saved []byte, limit int64) (_ []byte, err error) {
	if isCompressed(saved) {
		saved, err = Read(bytes.NewReader(saved), 0, limit, nil)
	}
	switch {
	case errors.Is(err, textfile.ErrTooLarge):
		return nil, fmt.Errorf("text exceeds %d bytes", limit)
	case err != nil:
		return nil, err
	}
	return textfile.Decode(saved)
}
