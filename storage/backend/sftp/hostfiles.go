package sftp

import (
	"bytes"
	"errors"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"godwit/internal/openssh"
	"godwit/internal/textfile"
)

// hostFile is a known_hosts file, with its text in UTF-8.
type hostFile struct {
	name string
	text []byte
}

// isAuthority reports whether the given line is a @cert-authority line. The knownhosts package does not expose this.
func (f hostFile) isAuthority(line int) bool {
	lines := strings.Split(string(f.text), "\n")
	return line <= len(lines) && strings.HasPrefix(strings.TrimSpace(lines[line-1]), "@cert-authority")
}

// parseHostFiles parses the known_hosts files that exist. It returns them keyed by the paths that the callback reports.
// The knownhosts package reads only from files, so a file that has a byte order mark or is in UTF-16 is converted to a
// temporary copy.
func parseHostFiles(names []string) (ssh.HostKeyCallback, map[string]hostFile, error) {
	sources := map[string]hostFile{}
	var paths, renames []string
	for _, name := range names {
		if _, err := os.Stat(name); err != nil {
			continue
		}
		raw, err := textfile.ReadFile(name)
		if err != nil {
			return nil, nil, err
		}
		text := openssh.NormalizeKnownHosts(raw)
		path := name
		if !bytes.Equal(text, bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n"))) {
			if path, err = writeTemporary(text); err != nil {
				return nil, nil, err
			}
			defer os.Remove(path) //nolint:errcheck // the copy has no secrets
			renames = append(renames, path, name)
		}
		paths = append(paths, path)
		sources[path] = hostFile{name: name, text: text}
	}
	check, err := knownhosts.New(paths...)
	if err != nil {
		return nil, nil, errors.New(strings.NewReplacer(renames...).Replace(err.Error()))
	}
	return check, sources, nil
}

// writeTemporary writes text to a temporary file and returns its path. The caller must remove the file.
func writeTemporary(text []byte) (string, error) {
	file, err := os.CreateTemp("", "godwit-known-hosts-")
	if err != nil {
		return "", err
	}
	_, err = file.Write(text)
	if err := errors.Join(err, file.Close()); err != nil {
		return "", errors.Join(err, os.Remove(file.Name()))
	}
	return file.Name(), nil
}
