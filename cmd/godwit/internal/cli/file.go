package cli

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"strings"

	"godwit/internal/textfile"
)

// Limits on the size of a file, in bytes. They keep a command from reading an archive that was named by
// mistake.
const (
	maxFile = 16 << 20
	// MaxList is the limit for a list of transfers or of checksums, also after decompression.
	MaxList = 256 << 20
)

// File is a file that a flag names. Its errors name the flag, and never quote the content.
type File struct {
	Flag, Name string
	// Stdin is read if the name is "-". If Stdin is nil, "-" is a name like any other.
	Stdin io.Reader
	// MaxSize is the size in bytes above which the file is refused; 0 means 16 MiB.
	MaxSize int64
	// Read, if not nil, returns the content in place of its plain bytes. size is their number, or 0 if that is unknown.
	Read func(in io.Reader, size int64) ([]byte, error)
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

// Names returns the lines of a list of file names; see [textfile.Names].
func (f File) Names() ([]string, error) {
	content, err := f.Bytes()
	return textfile.Names(content), err
}

// Lines returns the lines of [File.Text], without their endings.
func (f File) Lines() ([]string, error) {
	text, err := f.Text()
	return strings.Split(text, "\n"), err
}

// ZeroSeparated returns the items of a list as "find -print0" writes it, without the empty ones.
func (f File) ZeroSeparated() ([]string, error) {
	content, err := f.Bytes()
	return strings.FieldsFunc(string(content), func(r rune) bool { return r == 0 }), err
}

// Bytes returns the content unchanged. It is for content that is sent, or that has its own format.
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
	content := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead)) // growing would take several times the memory
	if _, err := content.ReadFrom(in); err != nil {
		return nil, Unreadable(f.Flag, err)
	}
	return content.Bytes(), nil
}
