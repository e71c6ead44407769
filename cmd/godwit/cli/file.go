package cli

import (
	"io"
	"math"
	"os"

	"godwit/internal/textfile"
)

// File is a file that a flag names. Its errors name the flag, and never quote the content.
type File struct {
	Flag, Name string
	// Stdin is read if the name is "-". If Stdin is nil, "-" is a name like any other.
	Stdin io.Reader
	// MaxSize is the size in bytes above which the file is refused; 0 means no limit.
	MaxSize int64
}

// Text returns the text of the file, whatever its encoding and line endings; see [textfile.Decode].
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

// Bytes returns the content unchanged. It is for content that is sent, or that has its own format.
func (f File) Bytes() ([]byte, error) {
	if f.MaxSize == 0 {
		return f.Head(math.MaxInt64)
	}
	content, err := f.Head(f.MaxSize + 1)
	if int64(len(content)) > f.MaxSize {
		return nil, Usagef("%s: the file has more than %s", f.Flag, HumanBytes(f.MaxSize))
	}
	return content, err
}

// Head returns the first n bytes of the file, or all bytes of a shorter file.
func (f File) Head(n int64) ([]byte, error) {
	in := f.Stdin
	if in == nil || f.Name != "-" {
		file, err := os.Open(f.Name)
		if err != nil {
			return nil, Unreadable(f.Flag, err)
		}
		defer file.Close()
		in = file
	}
	content, err := io.ReadAll(io.LimitReader(in, n))
	if err != nil {
		return nil, Unreadable(f.Flag, err)
	}
	return content, nil
}
