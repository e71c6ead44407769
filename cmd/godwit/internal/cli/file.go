package cli

import (
	"bytes"
	"cmp"
	"io"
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
	// Read, if not nil, replaces the default way of reading the content. size is the raw size in bytes, or 0 if
	// unknown.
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
func (f File) Names() ([]string, error) {
	content, err := f.Bytes()
	return textfile.Names(content), err
}

// Lines returns the lines of [File.Text], without their endings.
func (f File) Lines() ([]string, error) {
	text, err := f.Text()
	return strings.Split(text, "\n"), err
}

// ZeroSeparated reads a NUL-separated list, as written by "find -print0". Empty items are dropped.
func (f File) ZeroSeparated() ([]string, error) {
	content, err := f.Bytes()
	return strings.FieldsFunc(string(content), func(r rune) bool { return r == 0 }), err
}

// Bytes returns the raw content. Use it for data that is sent as is or has its own format.
func (f File) Bytes() ([]byte, error) {
	limit := cmp.Or(f.MaxSize, maxFile)
	tooLarge := Usagef("%s: file is larger than %s", f.Flag, HumanBytes(limit))
	if info, err := os.Stat(f.Name); !f.isStdin() && err == nil && info.Mode().IsRegular() && info.Size() > limit {
		return nil, tooLarge
	}
	content, err := f.Head(limit + 1)
	if int64(len(content)) > limit {
		return nil, tooLarge
	}
	return content, err
}

func (f File) isStdin() bool { return f.Stdin != nil && f.Name == "-" }

// Head returns the first n bytes of the file, or all bytes of a shorter file.
func (f File) Head(n int64) ([]byte, error) {
	var size int64
	in := f.Stdin
	if !f.isStdin() {
		file, err := os.Open(f.Name)
		if err != nil {
			return nil, Unreadable(f.Flag, err)
		}
		defer file.Close()
		in = file
		if info, err := file.Stat(); err == nil {
			size = min(info.Size(), n)
		}
	}
	in = io.LimitReader(in, n)
	if f.Read != nil {
		return f.Read(in, size)
	}
	content := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead)) // preallocate; growing would multiply memory use
	if _, err := content.ReadFrom(in); err != nil {
		return nil, Unreadable(f.Flag, err)
	}
	return content.Bytes(), nil
}
