package cli

import (
	"cmp"
	"errors"
	"io"
	"iter"
	"os"
	"strings"

	"godwit/internal/textfile"
)

// File size limits in bytes. They prevent a command from reading a large archive that was specified by mistake.
const (
	maxFile = 16 << 20
	// MaxList is the size limit for transfer and checksum lists. It also applies after decompression.
	MaxList = 256 << 20
)

// File is a file specified by a flag. Errors mention the flag but never include the file's content.
type File struct {
	Flag, Name string
	// Stdin is read if Name is "-". If Stdin is nil, "-" is an ordinary file name.
	Stdin io.Reader
	// MaxSize is the maximum file size in bytes. The default is 16 MiB.
	MaxSize int64
	// Read, if not nil, is used by [File.Bytes] instead of [textfile.ReadAll]. Its errors must be ready for display.
	Read func(in io.Reader, size int64) ([]byte, error)
}

// Text returns the file's content with its encoding and line endings normalized; see [textfile.Decode].
func (f File) Text() (string, error) {
	content, err := f.Bytes()
	if err != nil {
		return "", err
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return "", Unreadable(f.Flag, err)
	}
	return string(text), nil
}

// Names reads the file as a list of file names, one per line; see [textfile.Names].
func (f File) Names() (iter.Seq[string], error) {
	content, err := f.RawText()
	return textfile.Names(content), err
}

// RawText is like [File.Bytes], but fails if [textfile.Check] does. Use it for text that need not be valid UTF-8.
func (f File) RawText() ([]byte, error) {
	content, err := f.Bytes()
	if err := textfile.Check(content); err != nil {
		return nil, Unreadable(f.Flag, err)
	}
	return content, err
}

// Lines returns the lines of [File.Text], without their endings.
func (f File) Lines() (iter.Seq[string], error) {
	text, err := f.Text()
	return strings.SplitSeq(text, "\n"), err
}

// ZeroSeparated reads a NUL-separated list, as written by "find -print0". Empty items are dropped.
func (f File) ZeroSeparated() (iter.Seq[string], error) {
	content, err := f.Bytes()
	return strings.FieldsFuncSeq(string(content), func(r rune) bool { return r == 0 }), err
}

// Bytes returns the raw content. Use it for data that is sent as is or has its own format.
func (f File) Bytes() ([]byte, error) {
	if f.Read != nil {
		return f.read(f.Read)
	}
	return f.read(func(in io.Reader, size int64) ([]byte, error) {
		limit := cmp.Or(f.MaxSize, maxFile)
		content, err := textfile.ReadAll(in, size, limit, nil)
		return content, ReadError(f.Flag, limit, err)
	})
}

// Head returns the first n bytes of the file, or all bytes of a shorter file.
func (f File) Head(n int64) ([]byte, error) {
	return f.read(func(in io.Reader, _ int64) ([]byte, error) {
		content, err := io.ReadAll(io.LimitReader(in, n))
		return content, ReadError(f.Flag, n, err)
	})
}

// read opens the file and calls readAll with its size in bytes, or 0 if that is unknown.
func (f File) read(readAll func(in io.Reader, size int64) ([]byte, error)) ([]byte, error) {
	if f.Stdin != nil && f.Name == "-" {
		return readAll(f.Stdin, 0)
	}
	file, err := os.Open(f.Name)
	if err != nil {
		return nil, Unreadable(f.Flag, err)
	}
	defer file.Close()
	var size int64
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		size = info.Size()
	}
	return readAll(file, size)
}

// ReadError converts an error, which may be nil, from reading the file for a flag. limit is its size limit in bytes.
func ReadError(flag string, limit int64, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, textfile.ErrTooLarge):
		return Usagef("%s: file is larger than %s", flag, HumanBytes(limit))
	}
	return Unreadable(flag, err)
}
