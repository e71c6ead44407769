package file

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
)

var _ backend.PendingLister = (*Backend)(nil)

// Clock implements [backend.PendingLister]. It returns the local time, because file timestamps come from this machine
// or from a file server with nearly the same clock.
func (o *Backend) Clock(context.Context, string) (time.Time, error) { return time.Now(), nil }

// ListPending implements [backend.PendingLister]. It does not follow symlinks, and fails on unreadable folders.
func (o *Backend) ListPending(ctx context.Context, place string, visit func(backend.Pending) error) error {
	const op = "list uploads"
	seen := map[string]bool{}
	err := filepath.WalkDir(place, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case !entry.Type().IsRegular():
			return nil
		}
		id, ours := pendingID(entry.Name())
		folder := filepath.Dir(path)
		if !ours || seen[filepath.Join(folder, id)] {
			return nil
		}
		seen[filepath.Join(folder, id)] = true
		up := backend.Upload{Name: filepath.Join(folder, shortestBase(id)), ID: id}
		changed, size, err := lastModified(folder, id)
		if errors.Is(err, fs.ErrNotExist) {
			return nil // published or aborted concurrently
		}
		if err != nil {
			return err
		}
		return visit(backend.Pending{Upload: up, Names: possibleNames(folder, id), Changed: changed, Size: size})
	})
	if err != nil && storage.KindOf(err) == "" {
		return o.fail(op, place, err)
	}
	return err
}

// pendingID returns the id of the upload that a file belongs to, if any.
func pendingID(name string) (id string, ours bool) {
	if base, isJournal := strings.CutSuffix(name, journalSuffix); isJournal {
		name = base + partSuffix
	}
	inner, isPart := strings.CutSuffix(name, partSuffix)
	return name, isPart && strings.HasPrefix(name, ".") && strings.Contains(strings.TrimPrefix(inner, "."), ".")
}

// possibleBases returns the names that a partial file may belong to. There can be several, because
// both the name and the token may contain dots.
func possibleBases(id string) []string {
	inner := strings.TrimSuffix(id[1:], partSuffix)
	var bases []string
	for i := range len(inner) {
		if inner[i] == '.' && i > 0 {
			bases = append(bases, inner[:i])
		}
	}
	return bases
}

func possibleNames(folder, id string) []string {
	var names []string
	for _, base := range possibleBases(id) {
		names = append(names, filepath.Join(folder, base))
	}
	return names
}

// shortestBase returns one of the destination names that a partial file could belong to. It doesn't matter which,
// because aborting an upload only needs the folder.
func shortestBase(id string) string {
	if bases := possibleBases(id); len(bases) > 0 {
		return bases[0]
	}
	return strings.TrimSuffix(id, partSuffix)
}

// CutName returns an object's name as it appears in the names of its partial files, where a long
// name is truncated.
func CutName(name string) string {
	base := filepath.Base(name)
	// Use the longest possible token, which is always replaced by a hash if the base has to be
	// truncated.
	id := partialName(base, strings.Repeat("t", maxToken))
	bases := possibleBases(id)
	if len(bases) == 0 {
		return name
	}
	return filepath.Join(filepath.Dir(name), bases[len(bases)-1])
}

// lastModified returns the latest modification time and the total size of an upload's files.
func lastModified(folder, id string) (at time.Time, size int64, err error) {
	for _, name := range []string{id, journalName(id)} {
		info, statErr := os.Lstat(filepath.Join(folder, name))
		if errors.Is(statErr, fs.ErrNotExist) {
			continue
		}
		if statErr != nil {
			return at, size, statErr
		}
		if info.ModTime().After(at) {
			at = info.ModTime()
		}
		size += info.Size()
	}
	if at.IsZero() {
		return at, 0, fs.ErrNotExist
	}
	return at, size, nil
}

// LastModified implements [backend.PendingLister].
func (o *Backend) LastModified(_ context.Context, up backend.Upload) (time.Time, error) {
	const op = "look at upload"
	if err := checkUpload(op, up); err != nil {
		return time.Time{}, err
	}
	at, _, err := lastModified(filepath.Dir(up.Name), up.ID)
	if err != nil {
		return at, noUpload(op, up, err)
	}
	return at, nil
}

// ListPublished implements [backend.PendingLister]. Hidden files are omitted.
func (o *Backend) ListPublished(_ context.Context, place string, visit func(backend.Published) error) error {
	entries, err := os.ReadDir(place)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return o.fail("list", place, err)
	}
	for _, entry := range entries {
		info, err := entry.Info()
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
			return o.fail("list", place, err)
		case !info.Mode().IsRegular() || strings.HasPrefix(entry.Name(), "."):
			continue
		}
		if err := visit(backend.Published{Name: filepath.Join(place, entry.Name()), Changed: info.ModTime(), Size: info.Size()}); err != nil {
			return err
		}
	}
	return nil
}
