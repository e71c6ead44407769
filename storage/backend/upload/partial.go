package upload

import (
	"net/url"
	"path"
	"strings"
	"unicode/utf8"

	"godwit/transfer/errcode"
)

const (
	// partSuffix is the suffix of a temporary file. oldSuffix, which is shorter, is the suffix of a
	// file that is moved aside to be replaced.
	partSuffix = ".godwit-part"
	oldSuffix  = ".godwit-old"
	// maxName is the limit for a file name, in bytes.
	maxName = 255
)

// PartialURL returns the URL of a temporary file next to destination. It serves as the session URL for an upload to a
// file server. The short token distinguishes it from other uploads' temporary files.
func PartialURL(destination *url.URL, token string) string {
	folder, name := path.Split(destination.Path)
	end := "." + token + partSuffix
	for len(name) > maxName-len(".")-len(end) {
		_, last := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-last]
	}
	partial := url.URL{Scheme: destination.Scheme, Host: destination.Host, Path: folder + "." + name + end}
	return partial.String()
}

// BackupName returns the name under which an existing destination is kept while the temporary file named by partial
// replaces it.
func BackupName(partial string) string { return strings.TrimSuffix(partial, partSuffix) + oldSuffix }

// Vanished returns the error for a complete file that can no longer be found under either its
// temporary or its final name.
func Vanished() error {
	return errcode.Errorf(errcode.MaybeDuplicate,
		"file was fully uploaded but is no longer on the server; the server may have processed it")
}
