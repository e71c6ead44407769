package cli

import (
	"strings"

	"godwit/internal/textfile"
)

// maxSecretFile is the maximum number of bytes read from a secret file.
const maxSecretFile = 64 << 10

// ReadSecret returns the first secret from a file that contains one secret per line. It returns "" if there is none.
func ReadSecret(flag, name string) (string, error) {
	content, err := File{Flag: flag, Name: name}.Head(maxSecretFile)
	if err != nil {
		return "", err
	}
	lines, err := textfile.Lines(content)
	if err != nil {
		return "", Unreadable(flag, err)
	}
	return strings.Join(lines[:min(len(lines), 1)], ""), nil
}

// ReadWebhookSecret reads the file given by --webhook-secret-file. It returns "" if name is empty. An empty file is an
// error, because the server would generate a secret, which is not what the user asked for.
func ReadWebhookSecret(name string) (string, error) {
	if name == "" {
		return "", nil
	}
	secret, err := ReadSecret("--webhook-secret-file", name)
	if err == nil && secret == "" {
		return "", Usagef("--webhook-secret-file: file is empty")
	}
	return secret, err
}
