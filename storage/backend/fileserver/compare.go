package fileserver

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"net/http"
)

// compareSize is how many bytes are compared at a time.
const compareSize = 64 << 10

// compareResult is the outcome of comparing a file with the source.
type compareResult int

const (
	unreadable compareResult = iota // the server denied read access
	absent                          // the file does not exist
	matches                         // the whole range equals the source
	short                           // the file ends within the range
	differs                         // the file has a different byte, or is longer than the source
)

// comparison is the result of reading back an uploaded file and comparing it with the source.
type comparison struct {
	result compareResult
	// equal is the end offset of the data that matches the source.
	equal int64
}

// isPrefix reports whether everything that was read matches the source, even if the file ended before the end of the
// range.
func (c comparison) isPrefix() bool { return c.result == matches || c.result == short }

// contradicts reports whether the file is known to differ from the source or to be too short.
func (c comparison) contradicts() bool { return c.result == differs || c.result == short }

// readBack compares the range [from, to) of a file with the source. If the range reaches the end of
// the source, the file must end there too.
func (a *attempt) readBack(name string, from, to int64) (comparison, error) {
	result := comparison{equal: from}
	// Open the source before the remote file, because the server may time out if we don't start reading promptly.
	var source io.ReadCloser = http.NoBody
	if from < to {
		var err error
		source, err = a.upload.Reread(a.ctx, from, to-from)
		if err != nil {
			return result, err
		}
	}
	defer source.Close() //nolint:errcheck // it was only read

	file, err := a.conn.Read(name, from, to)
	if isRefusal(err) {
		if errors.Is(err, fs.ErrNotExist) {
			result.result = absent
		}
		return result, nil
	}
	if err != nil {
		return result, err
	}
	result, err = compare(file, source, from, to, to == a.upload.Size)
	return result, cmp.Or(err, file.Close())
}

// compare compares two readers positioned at offset from. If last is set, it also reads one byte past the range to
// check that the file ends there.
func compare(file, source io.Reader, from, to int64, last bool) (comparison, error) {
	end := to
	if last {
		end++
	}
	theirs := make([]byte, min(compareSize, end-from))
	ours := make([]byte, len(theirs))
	at := from
	for at < end {
		n, readErr := file.Read(theirs[:min(compareSize, end-at)])
		wanted := min(int64(n), to-at)
		if _, err := io.ReadFull(source, ours[:wanted]); err != nil {
			return comparison{}, err
		}
		same := commonPrefix(ours[:wanted], theirs[:wanted])
		at += int64(same)
		switch {
		case same < n:
			return comparison{differs, at}, nil
		case readErr == nil:
		case isRefusal(readErr):
			return comparison{unreadable, at}, nil
		case readErr != io.EOF: //nolint:errorlint // a wrapped io.EOF is a lost connection
			return comparison{}, readErr
		case at < to:
			return comparison{short, at}, nil
		default:
			return comparison{matches, at}, nil
		}
	}
	return comparison{matches, at}, nil
}

// commonPrefix returns the length of the common prefix of two slices of the same length.
func commonPrefix(a, b []byte) int {
	if bytes.Equal(a, b) {
		return len(a)
	}
	n := 0
	for a[n] == b[n] {
		n++
	}
	return n
}
