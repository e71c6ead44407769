package auth

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// lookups remembers what the file system has said about paths. A nil *lookups remembers nothing.
type lookups struct {
	// infos has the results of stat, and resolved those of existingPart for folders.
	infos    memo[fs.FileInfo]
	resolved memo[string]
}

type lookupsKey struct{}

// WithSharedLookups returns a context in which [Rules.Check] examines each folder and each private
// path only once. It is for the transfers of one call, and must not outlive that call.
func WithSharedLookups(ctx context.Context) context.Context {
	return context.WithValue(ctx, lookupsKey{}, &lookups{})
}

func lookupsOf(ctx context.Context) *lookups {
	l, _ := ctx.Value(lookupsKey{}).(*lookups)
	return l
}

// stat describes the file at a path. It returns nil if there is none, or if it cannot be examined.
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

// existingPart is the function of that name. Files that do not exist share the result for their folder.
func (l *lookups) existingPart(path string) string {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return existingPart(path)
	}
	if l == nil {
		return existingPart(filepath.Dir(path))
	}
	return l.resolved.get(filepath.Dir(path), existingPart)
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

// memo has the results of a function by its argument. It is safe for concurrent use, and its zero
// value is empty.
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
