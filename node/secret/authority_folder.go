package secret

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"godwit/internal/textfile"
	"godwit/storage/disk"
)

// Names of the files that InitAuthority, IssueNode and IssueClient create.
const (
	AuthorityCert = "ca.pem"
	GossipKey     = "gossip.key"
	SecretsKey    = "secrets.key"
	TokenFile     = "token"
	NodeCert      = "node.pem"
	NodeKey       = "node.key"
	ClientCert    = "client.pem"
	ClientKey     = "client.key"

	authorityKey = "ca.key"
)

// Permissions for the files and folders. A node rejects a key that other users can read.
const (
	publicMode  fs.FileMode = 0o644
	privateMode fs.FileMode = 0o600
	folderMode  fs.FileMode = 0o700
)

// BundleFile is one file of a bundle.
type BundleFile struct {
	// Name is relative to the folder. Description describes the file's content.
	Name        string `json:"name"`
	Description string `json:"holds"`
}

// Bundle is a folder with certificates and keys.
type Bundle struct {
	// Folder is an absolute path.
	Folder string `json:"folder"`
	// Name is the name of the node or client, or "" for a CA.
	Name string `json:"name,omitempty"`
	// Hosts are the hosts of a node's certificate.
	Hosts []string `json:"hosts,omitempty"`
	// NotAfter is the expiry of the certificate.
	NotAfter time.Time    `json:"notAfter"`
	Files    []BundleFile `json:"files"`
}

// Path returns the path of a file.
func (m Bundle) Path(name string) string { return filepath.Join(m.Folder, name) }

// content holds the name, mode and data of a file to be written.
type content struct {
	BundleFile
	mode fs.FileMode
	data []byte
}

// InitAuthority creates a CA in dir, with the keys that all nodes share and an API token. It creates dir if necessary.
// If any of the files already exists, it creates nothing and returns an error that wraps [fs.ErrExist].
func InitAuthority(dir string) (Bundle, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Bundle{}, fmt.Errorf("create CA in %s: %w", dir, err)
	}
	a, key, err := newAuthority(time.Now())
	if err != nil {
		return Bundle{}, err
	}
	files := []content{
		{BundleFile{AuthorityCert, "CA certificate"}, publicMode, a.certPEM},
		{BundleFile{authorityKey, "CA private key (do not copy to the nodes)"}, privateMode, key},
		{BundleFile{GossipKey, "gossip encryption key"}, privateMode, sharedKey()},
		{BundleFile{SecretsKey, "encryption key for stored secrets (keep a backup)"}, privateMode, sharedKey()},
		{BundleFile{TokenFile, "API token"}, privateMode, []byte(rand.Text() + "\n")},
	}
	if err := os.MkdirAll(dir, folderMode); err != nil {
		return Bundle{}, fmt.Errorf("make %s: %w", dir, err)
	}
	// Check that none of the files exists before writing any, so that running this twice on a folder changes nothing.
	for _, f := range files {
		if _, err := os.Lstat(filepath.Join(dir, f.Name)); err == nil {
			return Bundle{}, fmt.Errorf("make %s: %w", filepath.Join(dir, f.Name), fs.ErrExist)
		}
	}
	return writeFiles(Bundle{Folder: dir, NotAfter: a.cert.NotAfter}, files)
}

// CheckAuthority returns an error if any of the files that InitAuthority creates is missing from dir or unusable. The
// error wraps [ErrAuthority].
func CheckAuthority(dir string) error {
	_, err := loadAuthority(dir)
	for _, name := range []string{GossipKey, SecretsKey, TokenFile} {
		if err == nil {
			_, err = readShared(dir, name)
		}
	}
	return err
}

// readShared reads a key or token that all nodes share.
func readShared(dir, name string) ([]byte, error) {
	data, err := readPrivate(filepath.Join(dir, name))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAuthority, err)
	}
	return data, nil
}

// ChangedCopies returns the paths of token and key files in node folders that differ from, and are newer than, the
// originals in dir. This usually means that the originals are obsolete.
func ChangedCopies(dir string) (paths []string) {
	certificates, _ := fs.Glob(os.DirFS(dir), "*/"+NodeCert)
	for _, name := range []string{GossipKey, SecretsKey, TokenFile} {
		original, written := readWithTime(filepath.Join(dir, name))
		for _, certificate := range certificates {
			path := filepath.Join(dir, filepath.Dir(certificate), name)
			data, changed := readWithTime(path)
			differs := original != "" && data != original
			if differs && changed.After(written) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// readWithTime returns the content and the modification time of a file, or zero values.
func readWithTime(path string) (string, time.Time) {
	data, err := textfile.ReadFile(path)
	info, statErr := os.Stat(path)
	if err != nil || statErr != nil {
		return "", time.Time{}
	}
	return string(data), info.ModTime()
}

// sharedKey generates a key in the key file format.
func sharedKey() []byte {
	key := make([]byte, KeySize)
	// Read never returns an error; crypto/rand crashes the program instead.
	_, _ = rand.Read(key)
	return []byte(hex.EncodeToString(key) + "\n")
}

// IssueNode creates the folder dir/name for a node, using the CA that InitAuthority created. The folder has a
// certificate for the node's hosts and for loopback, and copies of the files that all nodes share. If hosts is empty,
// name is the host. The error wraps [ErrInvalidName] for an invalid name or host, and [fs.ErrExist] if the folder
// already exists. The folder is created atomically.
func IssueNode(dir, name string, hosts []string) (Bundle, error) {
	if len(hosts) == 0 {
		hosts = []string{name}
	}
	for _, host := range loopback {
		if !slices.Contains(hosts, host) {
			hosts = append(slices.Clip(hosts), host)
		}
	}
	if err := cmp.Or(checkName(name), checkHosts(hosts)); err != nil {
		return Bundle{}, err
	}
	return issue(dir, subject{name, hosts}, []content{
		{BundleFile{NodeCert, "node certificate"}, publicMode, nil},
		{BundleFile{NodeKey, "node private key"}, privateMode, nil},
	}, GossipKey, SecretsKey, TokenFile)
}

// loopback are the local hosts that every node's certificate includes.
var loopback = []string{"localhost", "127.0.0.1", "::1"}

// IssueClient creates the folder dir/name with a client's credentials: a client-only certificate and the token. It
// returns the same errors as IssueNode.
func IssueClient(dir, name string) (Bundle, error) {
	return issue(dir, subject{name, nil}, []content{
		{BundleFile{ClientCert, "client certificate"}, publicMode, nil},
		{BundleFile{ClientKey, "client private key"}, privateMode, nil},
	}, TokenFile)
}

// issue creates a folder with a new certificate and its key, the CA certificate, and copies of
// shared files.
func issue(dir string, subject subject, files []content, copies ...string) (Bundle, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = checkName(subject.name)
	}
	if err != nil {
		return Bundle{}, err
	}
	a, err := loadAuthority(dir)
	if err != nil {
		return Bundle{}, err
	}
	var until time.Time
	if files[0].data, files[1].data, until, err = a.sign(subject, time.Now()); err != nil {
		return Bundle{}, err
	}
	files = append(files, content{BundleFile{AuthorityCert, "CA certificate"}, publicMode, a.certPEM})
	for _, name := range copies {
		data, err := readShared(dir, name)
		if err != nil {
			return Bundle{}, err
		}
		files = append(files, content{BundleFile{name, sharedFiles[name]}, privateMode, data})
	}
	final := filepath.Join(dir, subject.name)
	if _, err := os.Lstat(final); err == nil {
		return Bundle{}, fmt.Errorf("make %s: %w", final, fs.ErrExist)
	}
	return publish(Bundle{Folder: final, Name: subject.name, Hosts: subject.hosts, NotAfter: until}, files)
}

// sharedFiles are the descriptions of the shared files.
var sharedFiles = map[string]string{
	GossipKey:  "gossip encryption key, shared by all nodes",
	SecretsKey: "encryption key for stored secrets, shared by all nodes",
	TokenFile:  "API token",
}

// publish writes a folder under a temporary name and then renames it.
func publish(m Bundle, files []content) (Bundle, error) {
	temp, err := os.MkdirTemp(filepath.Dir(m.Folder), "."+m.Name+"-*")
	if err != nil {
		return Bundle{}, fmt.Errorf("make %s: %w", m.Folder, err)
	}
	defer func() { _ = os.RemoveAll(temp) }()
	whole, err := writeFiles(Bundle{Folder: temp}, files)
	if err == nil {
		// MkdirTemp creates the folder with mode 0700.
		err = os.Rename(temp, m.Folder)
	}
	if err == nil {
		err = disk.SyncDir(filepath.Dir(m.Folder))
	}
	if err != nil {
		return Bundle{}, fmt.Errorf("make %s: %w", m.Folder, err)
	}
	m.Files = whole.Files
	return m, nil
}

// writeFiles writes all files or none. They must not exist.
func writeFiles(m Bundle, files []content) (Bundle, error) {
	for i, f := range files {
		if err := create(m.Path(f.Name), f.data, f.mode); err != nil {
			for _, earlier := range files[:i] {
				_ = os.Remove(m.Path(earlier.Name))
			}
			return Bundle{}, fmt.Errorf("make %s: %w", m.Path(f.Name), err)
		}
		m.Files = append(m.Files, f.BundleFile)
	}
	return m, disk.SyncDir(m.Folder)
}

// create writes and syncs a file that must not exist.
func create(path string, data []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		_ = os.Remove(path)
	}
	return err
}

// readPrivate reads a key file, and fails if users other than its owner can read it.
func readPrivate(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return nil, fmt.Errorf("read %s: %w (mode %04o), use chmod 600", path, errReadable, mode)
	}
	return textfile.ReadFile(path)
}
