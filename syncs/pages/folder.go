package pages

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/disk"
)

// Folder implements [Objects] by storing each page in its own durable file. The string is the path of the state store's
// folder. Pages are not versioned, because they are immutable.
type Folder string

func (f Folder) path(op, key string) (string, error) {
	if !storage.ValidKey(key) || !strings.HasPrefix(key, Root) {
		return "", disk.Invalid(op, key, "invalid page key")
	}
	return filepath.Join(string(f), filepath.FromSlash(key)), nil
}

// Create implements [Objects]. It overwrites any existing file, which has the same content unless it is corrupt.
func (f Folder) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	const op = "write page"
	name, err := f.path(op, key)
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		err = writeFile(name, body)
	}
	if err != nil {
		return "", disk.Error(op, key, storage.ErrUnavailable, err)
	}
	return "", nil
}

// writeFile writes a temporary file and renames it into place. The temporary name begins with the page's name, so that
// garbage collection also removes files left by a crash.
func writeFile(name string, body []byte) error {
	folder := filepath.Dir(name)
	pattern := filepath.Base(name) + ".*.tmp"
	file, err := os.CreateTemp(folder, pattern)
	if errors.Is(err, fs.ErrNotExist) {
		if err = makeFolder(folder); err == nil {
			file, err = os.CreateTemp(folder, pattern)
		}
	}
	if err != nil {
		return err
	}
	_, err = file.Write(body)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // on failure, a sweep removes it
		return err
	}
	return disk.SyncDir(folder)
}

// makeFolder durably creates a sync's folder and its parent, but not the state store's folder.
func makeFolder(folder string) error {
	for _, name := range []string{filepath.Dir(folder), folder} {
		if err := os.Mkdir(name, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := disk.SyncDir(filepath.Dir(name)); err != nil {
			return err
		}
	}
	return nil
}

// Get implements [Objects].
func (f Folder) Get(ctx context.Context, key string) (storage.Record, error) {
	const op = "read page"
	name, err := f.path(op, key)
	if err == nil {
		err = ctx.Err()
	}
	var body []byte
	if err == nil {
		body, err = os.ReadFile(name)
	}
	if err != nil {
		return storage.Record{}, disk.Error(op, key, storage.ErrUnavailable, err)
	}
	return storage.Record{Key: key, Body: body}, nil
}

// ListVersions implements [Objects]. It supports only [Root] and the prefixes returned by [Prefix].
func (f Folder) ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error) {
	var keys []string
	err := fs.WalkDir(os.DirFS(string(f)), path.Clean(prefix), func(key string, entry fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case !entry.IsDir() && key > startAfter && storage.ValidKey(key):
			keys = append(keys, key)
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, disk.Error("list pages", prefix, storage.ErrUnavailable, err)
	}
	slices.Sort(keys)
	listed := make([]storage.Listed, min(len(keys), limit))
	for i := range listed {
		listed[i].Key = keys[i]
	}
	return listed, nil
}

// Delete implements [Objects]. Deleting the last page of a sync also removes the sync's folder.
func (f Folder) Delete(_ context.Context, key string, _ storage.Version) error {
	const op = "remove page"
	name, err := f.path(op, key)
	if err == nil {
		err = os.Remove(name)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return disk.Error(op, key, storage.ErrUnavailable, err)
	}
	_ = os.Remove(filepath.Dir(name)) // fails while the folder has other pages
	return nil
}
