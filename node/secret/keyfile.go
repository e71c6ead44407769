package secret

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"godwit/internal/textfile"
	"godwit/storage/disk"
)

// KeyFile is the name of the key file that a node creates in its data folder.
const KeyFile = "secrets.key"

// LoadSealer reads the secrets keys from path. If path is empty, it uses the file in dataDir, which
// it creates at the first start.
func LoadSealer(path, dataDir string) (*Sealer, error) {
	sealer, err := FindSealer(path, dataDir)
	if sealer != nil || err != nil {
		return sealer, err
	}
	path = filepath.Join(dataDir, KeyFile)
	if err := makeKey(path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	// The key file exists now, whether this process or a concurrent one created it.
	return FindSealer(path, "")
}

// FindSealer is like [LoadSealer], but returns nil instead of creating a key.
func FindSealer(path, dataDir string) (*Sealer, error) {
	if path == "" {
		removeGroupAccess(filepath.Join(dataDir, KeyFile))
	}
	content, err := Read(cmp.Or(path, filepath.Join(dataDir, KeyFile)), GroupAndOtherBits)
	if path == "" && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys, err := parseKeys(content)
	if err != nil {
		return nil, err
	}
	return NewSealer(keys...)
}

// removeGroupAccess removes group permissions from a generated key. Kubernetes gives the group access to all files in a
// volume before it starts a pod with an fsGroup. Symlinks, other users' files and world-accessible keys are left
// unchanged.
func removeGroupAccess(path string) {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || !ownedBy(info, os.Geteuid()) {
		return
	}
	if mode := info.Mode().Perm(); mode&GroupAndOtherBits != 0 && mode&OtherBits == 0 {
		_ = os.Chmod(path, mode&^GroupAndOtherBits) // Read reports the mode if it is still wrong
	}
}

// ReadKey reads a key of 32 bytes from a file that only its owner may read.
func ReadKey(path string) ([]byte, error) {
	content, err := Read(path, GroupAndOtherBits)
	if err != nil {
		return nil, err
	}
	return parseKey(content)
}

// parseKey parses a 32-byte key that is either raw or encoded as hexadecimal or Base64, possibly across several lines.
// Input of exactly 32 bytes is always treated as raw, because both encodings are longer.
func parseKey(content []byte) ([]byte, error) {
	if len(content) == KeySize {
		return content, nil
	}
	lines, _ := textfile.Lines(content) // binary content yields no lines
	if key := decodeKey(strings.Join(lines, "")); key != nil {
		return key, nil
	}
	return nil, fmt.Errorf("file must contain a %d-byte key (raw, hex or Base64)", KeySize)
}

// parseKeys accepts one key in any form that parseKey does, or a text file with one key per line.
func parseKeys(content []byte) ([][]byte, error) {
	single, notSingle := parseKey(content)
	if notSingle == nil {
		return [][]byte{single}, nil
	}
	lines, err := textfile.Lines(content)
	if err != nil {
		return nil, fmt.Errorf("%w; to store multiple keys in one file, encode raw keys with base64 first", notSingle)
	}
	var keys [][]byte
	for _, line := range lines {
		// Concatenated files may have a byte order mark in the middle.
		key := decodeKey(strings.TrimPrefix(line, "\ufeff"))
		if key == nil {
			return nil, fmt.Errorf("invalid key %d: expected %d bytes in hex or Base64; put each key on its own line", len(keys)+1, KeySize)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, notSingle
	}
	return keys, nil
}

// decodeKey returns nil if text is not a key.
func decodeKey(text string) []byte {
	decoders := []func(string) ([]byte, error){
		hex.DecodeString,
		base64.StdEncoding.DecodeString, base64.RawStdEncoding.DecodeString,
		base64.URLEncoding.DecodeString, base64.RawURLEncoding.DecodeString,
	}
	for _, decode := range decoders {
		if key, err := decode(text); err == nil && len(key) == KeySize {
			return key
		}
	}
	return nil
}

// makeKey writes a new key atomically and durably, because losing it in a power failure would make all encrypted
// secrets unreadable.
func makeKey(path string) error {
	temp, err := os.CreateTemp(filepath.Dir(path), "."+KeyFile+"-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(temp.Name()) }()
	// CreateTemp creates the file with mode 0600 and O_EXCL.
	_, err = temp.Write(sharedKey())
	err = errors.Join(err, temp.Sync(), temp.Close())
	if err != nil {
		return err
	}
	// Unlike a rename, a hard link fails if another process already created the file.
	if err := os.Link(temp.Name(), path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}
