package openssh

import (
	"bytes"

	"godwit/internal/textfile"
)

// NormalizeKnownHosts returns the content of a known_hosts file in UTF-8, with LF line endings and without byte
// order marks. Concatenated files have such marks on later lines too.
func NormalizeKnownHosts(content []byte) []byte {
	return bytes.ReplaceAll(textfile.Normalize(content), []byte("\n\ufeff"), []byte("\n"))
}
