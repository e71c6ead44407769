package secret

import (
	"crypto/rand"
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

// KeyFile is the name of the key that a node creates in its data dir.
const KeyFile = "secrets.key"

// LoadSealer reads the secrets key from path. If path is empty, it uses the key in dataDir, which
// it creates at the first start.
func LoadSealer(path, dataDir string) (*Sealer, error) {
	key, err := loadKey(path, dataDir)
	if err != nil {
		return nil, err
	}
	return NewSealer(key)
}

func loadKey(path, dataDir string) ([]byte, error) {
	key, err := FindKey(path, dataDir)
	if key != nil || err != nil {
		return key, err
	}
	path = filepath.Join(dataDir, KeyFile)
	if err := makeKey(path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	// The key was created by this process, or by another process that was faster.
	return ReadKey(path)
}

// FindKey reads the secrets key as [LoadSealer] does, but returns nil instead of creating a key.
func FindKey(path, dataDir string) ([]byte, error) {
	if path != "" {
		return ReadKey(path)
	}
	key, err := ReadKey(filepath.Join(dataDir, KeyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return key, err
}

// ReadKey reads a key of 32 bytes from a file that only its owner may read.
func ReadKey(path string) ([]byte, error) {
	content, err := Read(path, GroupAndOtherBits)
	if err != nil {
		return nil, err
	}
	return parseKey(content)
}

// parseKey accepts 32 raw bytes, or a text file with their hexadecimal or Base64 form, which may be
// broken into lines. Content of 32 bytes is always used as is, because no text form of a key is
// that short.
func parseKey(content []byte) ([]byte, error) {
	if len(content) == KeySize {
		return content, nil
	}
	lines, err := textfile.Lines(content)
	text := strings.Join(lines, "")
	decoders := []func(string) ([]byte, error){
		hex.DecodeString,
		base64.StdEncoding.DecodeString, base64.RawStdEncoding.DecodeString,
		base64.URLEncoding.DecodeString, base64.RawURLEncoding.DecodeString,
	}
	for _, decode := range decoders {
		if key, bad := decode(text); err == nil && bad == nil && len(key) == KeySize {
			return key, nil
		}
	}
	return nil, fmt.Errorf("the file must hold %d bytes, raw or in hexadecimal or Base64", KeySize)
}

// makeKey writes a new key durably, because losing the key in a power loss would lose all sealed
// secrets. The file is created atomically.
func makeKey(path string) error {
	key := make([]byte, KeySize)
	_, _ = rand.Read(key)
	temp, err := os.CreateTemp(filepath.Dir(path), "."+KeyFile+"-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(temp.Name()) }()
	// CreateTemp makes files of mode 0600 with O_EXCL.
	_, err = temp.WriteString(hex.EncodeToString(key) + "\n")
	err = errors.Join(err, temp.Sync(), temp.Close())
	if err != nil {
		return err
	}
	// Unlike a rename, a link fails if another process has created the file.
	if err := os.Link(temp.Name(), path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}
