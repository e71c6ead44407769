package upload

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/url"
	"path"
	"strings"
	"unicode/utf8"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// An upload to a file server writes a temporary file beside the destination and renames that file
// when it is complete. The URL of the temporary file serves as the session URL. An in-place upload
// writes the destination directly. It has no session URL, so discarding the upload never removes
// the destination.

const (
	// partSuffix is the suffix of a temporary file. oldSuffix, which is shorter, is the suffix of a
	// file that is moved aside to be replaced.
	partSuffix = ".godwit-part"
	oldSuffix  = ".godwit-old"
	// maxName is the limit for a file name, in bytes.
	maxName = 255
)

// PartialURL returns the URL of a new temporary file beside a destination.
func PartialURL(destination *url.URL) string {
	return PartialURLWith(destination, strings.ToLower(rand.Text()[:12]))
}

// PartialURLWith is like [PartialURL], but derives the name from a short token.
func PartialURLWith(destination *url.URL, token string) string {
	folder, name := path.Split(destination.Path)
	end := "." + token + partSuffix
	for len(name) > maxName-len(".")-len(end) {
		_, last := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-last]
	}
	partial := url.URL{Scheme: destination.Scheme, Host: destination.Host, Path: folder + "." + name + end}
	return partial.String()
}

// BackupName returns the name to which a destination is moved while the temporary file partial
// replaces it.
func BackupName(partial string) string { return strings.TrimSuffix(partial, partSuffix) + oldSuffix }

// FileAnswer returns the result of a complete upload to a file server.
func FileAnswer(d *Upload) *Answer {
	return &Answer{Shown: content.Response{ActualURL: place.RedactURL(d.URL)}}
}

// StartOver returns the error that makes an upload start again with a new temporary file.
func StartOver(format string, args ...any) error {
	return &errcode.Error{Code: errcode.SessionLost, Message: fmt.Sprintf(format, args...)}
}

// FileTaken returns the error for a temporary file that disappeared from the server after it was
// closed. The error's code prevents the content from being sent again.
func FileTaken() error {
	return errcode.Errorf(errcode.MaybeDuplicate,
		"the server took the temporary file away as soon as it was closed; use --inplace to write under the final name")
}

// FileVanished returns the error for a complete file that can no longer be found under either its
// temporary or its final name.
func FileVanished() error {
	return errcode.Errorf(errcode.MaybeDuplicate,
		"the complete file was sent and is not on the server any more; the server may have processed it")
}

// Interrupted returns the error for an interrupted in-place upload whose file is gone or
// unreadable, so that the server may have processed it already.
func Interrupted() error {
	return errcode.Errorf(errcode.MaybeDuplicate,
		"the upload was interrupted and its file is gone or unreadable; the server may have processed the file or a part of it")
}

// Incomplete returns the error for an in-place upload that may have left an incomplete or wrong
// file at the destination.
func Incomplete(cause string) error {
	return errcode.Errorf(errcode.UploadIncomplete, "%s; the file may be incomplete: remove it, or upload again with --if-exists overwrite", cause)
}

// CommonPrefix reads up to len(want) bytes from r, using buf as a buffer, and returns the length of
// the prefix that matches want.
func CommonPrefix(r io.Reader, want, buf []byte) (n int, err error) {
	for n < len(want) {
		got := buf[:min(len(buf), len(want)-n)]
		if _, err := io.ReadFull(r, got); err != nil {
			return n, err
		}
		if !bytes.HasPrefix(want[n:], got) {
			for i := 0; got[i] == want[n]; i++ {
				n++
			}
			break
		}
		n += len(got)
	}
	return n, nil
}
