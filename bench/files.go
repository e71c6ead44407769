package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"godwit/storage/backend/webtest"
)

const (
	kib = 1 << 10
	mib = 1 << 20
	gib = 1 << 30
	gb  = 1_000_000_000
)

// fileName is the file name used by single-file benchmarks.
const fileName = "file.bin"

// fileSet creates a benchmark's source files in folder. scale multiplies the file size for a single file, and the file
// count otherwise.
type fileSet func(ctx context.Context, folder string, scale float64) error

func scaledSize(size int64, scale float64) int64 { return max(int64(float64(size)*scale)/kib*kib, kib) }

func scaledCount(count int, scale float64) int { return max(int(float64(count)*scale), 1) }

func generated(seed int, size int64) io.Reader {
	return webtest.Content{Seed: uint64(seed), Generation: 1, Size: size}.Reader(0)
}

// oneFile returns a fileSet with a single file of the given size.
func oneFile(size int64) fileSet {
	return func(_ context.Context, folder string, scale float64) error {
		return makeFile(filepath.Join(folder, fileName), generated(1, scaledSize(size, scale)))
	}
}

// sparseFile returns a fileSet with a single sparse file of zeros.
func sparseFile(size int64) fileSet {
	return func(_ context.Context, folder string, scale float64) error {
		path := filepath.Join(folder, fileName)
		return errors.Join(os.WriteFile(path, nil, 0o644), os.Truncate(path, scaledSize(size, scale)), backdate(path))
	}
}

// manyFiles returns a fileSet with count files in one folder.
func manyFiles(count int, size int64) fileSet {
	return func(_ context.Context, folder string, scale float64) error {
		for i := range scaledCount(count, scale) {
			if err := makeFile(filepath.Join(folder, fmt.Sprintf("file-%05d.bin", i)), generated(i, size)); err != nil {
				return err
			}
		}
		return nil
	}
}

// manyFolders returns a fileSet with count nested folders, each holding a 1 KiB file. Folder number 123 is "1/2/3".
func manyFolders(count int) fileSet {
	return func(_ context.Context, folder string, scale float64) error {
		for i := range scaledCount(count, scale) {
			digits := strings.Split(strconv.Itoa(i+1), "")
			if err := makeFile(filepath.Join(folder, filepath.Join(digits...), fileName), generated(i, kib)); err != nil {
				return err
			}
		}
		return nil
	}
}

// repository returns a fileSet with count 1 KiB files, 10 per folder and 50 folders per parent.
func repository(count int) fileSet {
	return func(_ context.Context, folder string, scale float64) error {
		for i := range scaledCount(count, scale) {
			path := fmt.Sprintf("%02d/package-%04d/file-%05d.deb", i/500, i/10, i)
			if err := makeFile(filepath.Join(folder, path), generated(i, kib)); err != nil {
				return err
			}
		}
		return nil
	}
}

// goSource returns a fileSet that copies a GOROOT subfolder, such as "src".
func goSource(name string) fileSet {
	return func(ctx context.Context, folder string, scale float64) error {
		root, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
		if err != nil {
			return fmt.Errorf("go env GOROOT: %w", err)
		}
		return copyTree(filepath.Join(strings.TrimSpace(string(root)), name), folder, scale)
	}
}

// copyTree recursively copies a folder. If scale is less than 1, it copies only that fraction of the files, taken from
// the start of the list so that the number of folders shrinks too.
func copyTree(from, to string, scale float64) error {
	all, err := readTree(from)
	if err != nil {
		return err
	}
	for _, file := range all.files[:min(scaledCount(len(all.files), scale), len(all.files))] {
		f, err := os.Open(filepath.Join(from, file.path))
		if err != nil {
			return err
		}
		if err := errors.Join(makeFile(filepath.Join(to, file.path), f), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// makeFile writes a backdated file, creating parent folders as needed.
func makeFile(path string, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close(), backdate(path))
}

// backdate makes a file an hour old, because godwit does not rely on a modification time alone to
// identify a version if that time is less than a minute old.
func backdate(path string) error {
	hourAgo := time.Now().Add(-time.Hour)
	return os.Chtimes(path, hourAgo, hourAgo)
}

// makeEmpty creates folder, or empties it if it exists.
func makeEmpty(folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(folder, entry.Name())))
	}
	return err
}
