package filetree

import (
	"context"
	"path"

	"godwit/storage/backend"
)

// IsFolder reports whether a path is known to be a folder, and not a file.
func (t *Tree) IsFolder(ctx context.Context, path string) bool {
	if file, _ := t.IsFile(ctx, path); file {
		return false
	}
	return t.HasFolder(ctx, path)
}

// IsFile reports whether a path is a file or a symlink. Web servers and some FTP servers describe folders as files, so
// the parent folder's listing takes precedence.
func (t *Tree) IsFile(ctx context.Context, name string) (bool, error) {
	v, err := t.Stat(ctx, name)
	if v == nil || t.Scheme.IsStore() {
		return v != nil, err
	}
	parent, base := path.Split(name)
	opts := backend.ListOptions{Skip: func(entry string) bool { return entry != base+"/" }}
	for info, err := range t.Lister.List(ctx, t.At(parent), opts) {
		if err == nil && info.Path == base+"/" {
			return false, nil
		}
	}
	return true, nil
}

// HasFolder reports whether a path can be listed. Some servers also allow listing a file.
func (t *Tree) HasFolder(ctx context.Context, path string) bool {
	if t.Local != nil {
		info, err := t.Describe(ctx, path)
		return err == nil && info.Dir
	}
	return t.LeadsToFolder(ctx, path)
}

// LeadsToFolder reports whether a path is known to be a folder, or a symbolic link to one.
func (t *Tree) LeadsToFolder(ctx context.Context, path string) bool {
	_, err := t.IsEmpty(ctx, t.At(path+"/"))
	return err == nil
}

// HasFileAbove reports whether any ancestor of a path is known to be a file or a symlink.
func (t *Tree) HasFileAbove(ctx context.Context, name string) bool {
	for folder := path.Dir(name); folder != "." && !t.Scheme.HasBuckets(); folder = path.Dir(folder) {
		if file, _ := t.IsFile(ctx, folder); file {
			return true
		}
	}
	return false
}

// IsObject reports whether the root folder's name, without the trailing slash, is an object in a bucket.
func (t *Tree) IsObject(ctx context.Context) bool {
	if !t.Scheme.HasBuckets() || t.Root.Path() == "" {
		return false
	}
	_, err := t.Backend.Stat(ctx, WithoutSlash(t.Root))
	return err == nil
}
