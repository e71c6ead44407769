package auth

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// lookups caches file system lookups by path. A nil *lookups caches nothing.
type lookups struct {
	// infos caches the results of stat. resolved caches the results of existingPart for folders.
	infos    memo[fs.FileInfo]
	resolved memo[string]
}

type lookupsKey struct{}

// WithSharedLookups returns a context in which [Rules.Check] examines each folder and each private
// path only once. It is for the transfers of one call, and must not outlive that call.
func WithSharedLookups(ctx context.Context) context.Context {
	return context.WithValue(ctx, lookupsKey{}, &lookups{})
}

// ForMany returns rules that share their lookups, like those of [WithSharedLookups].
func (r Rules) ForMany() Rules {
	r.lookups = &lookups{}
	return r
}

func lookupsOf(ctx context.Context) *lookups {
	l, _ := ctx.Value(lookupsKey{}).(*lookups)
	return l
}

// stat returns the file info for path, or nil if the file does not exist or cannot be examined.
func (l *lookups) stat(path string) fs.FileInfo {
	if l == nil {
		return statOrNil(path)
	}
	return l.infos.get(path, statOrNil)
}

func statOrNil(path string) fs.FileInfo {
	info, err := os.Stat(path)
	if err != nil {
		return nil
	}
	return info
}

// existingPart returns the longest leading part of path that exists, with symbolic links resolved. It resolves each parent
// folder once. For a file that exists, it checks that the parent has not been replaced since, for example by a symlink.
func (l *lookups) existingPart(path string) string {
	if l == nil {
		return existingPart(path)
	}
	folder := filepath.Dir(path)
	resolved := l.resolved.get(folder, existingPart)
	switch info, err := os.Lstat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return resolved
	case err == nil && info.Mode().IsRegular() && os.SameFile(statOrNil(folder), l.stat(resolved)):
		return filepath.Join(resolved, filepath.Base(path))
	}
	return existingPart(path)
}

// existingPart returns the longest leading part of a path that exists, with symbolic links resolved.
func existingPart(path string) string {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			return resolved
		}
	}
	return path
}

// memo caches the results of a function by argument. It is safe for concurrent use, and the zero value is ready to use.
type memo[T any] struct{ results sync.Map }

// get returns the result for a path. Concurrent first calls may each compute it.
func (m *memo[T]) get(path string, compute func(string) T) T {
	if known, ok := m.results.Load(path); ok {
		return *known.(*T)
	}
	result := compute(path)
	m.results.Store(path, &result)
	return result
}
