package cli

import (
	"io"
	"os"
	"strings"

	"godwit/internal/textfile"
)

// maxSecretFile is how much of a file with secrets is read, in bytes.
const maxSecretFile = 64 << 10

// ReadSecret reads the first secret of a file with one secret per line. It returns "" if there is none.
func ReadSecret(flag, name string) (string, error) {
	file, err := os.Open(name)
	if err != nil {
		return "", Unreadable(flag, err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxSecretFile))
	if err != nil {
		return "", Unreadable(flag, err)
	}
	lines, err := textfile.Lines(content)
	if err != nil {
		return "", Unreadable(flag, err)
	}
	return strings.Join(lines[:min(len(lines), 1)], ""), nil
}
