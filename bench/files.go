package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"godwit/storage/backend/webtest"
)

// makeFile writes content to a file and flushes it to disk. It backdates the file by an hour,
// because godwit does not rely on a modification time alone to identify a version if that time is
// less than a minute old.
func makeFile(path string, c webtest.Content) error {
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("make a test file: %w", err)
	}
	w := bufio.NewWriterSize(f, 1<<20)
	_, err = io.Copy(w, c.Reader(0))
	hourAgo := time.Now().Add(-time.Hour)
	if err := errors.Join(err, w.Flush(), f.Sync(), f.Close(), os.Chtimes(path, hourAgo, hourAgo)); err != nil {
		return fmt.Errorf("make a test file: %w", err)
	}
	return nil
}

// makeSparseFile makes a file of zeros that takes no space.
func makeSparseFile(path string, size int64) error {
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("make a test file: %w", err)
	}
	hourAgo := time.Now().Add(-time.Hour)
	if err := errors.Join(f.Truncate(size), f.Close(), os.Chtimes(path, hourAgo, hourAgo)); err != nil {
		return fmt.Errorf("make a test file: %w", err)
	}
	return nil
}

// holds returns an error unless the file has exactly this content.
func holds(path string, c webtest.Content) error {
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("compare: %w", err)
	}
	defer f.Close()
	if err := c.Verify(f); err != nil {
		return fmt.Errorf("%s is not what was served: %w", filepath.Base(path), err)
	}
	return nil
}

// smallName and smallContent return the name and the content of the i-th small file.
func smallName(i int) string { return fmt.Sprintf("small-%05d.bin", i) }

func smallContent(i int, size int64) webtest.Content {
	return webtest.Content{Seed: uint64(i), Generation: 1, Size: size}
}

// eachSmall calls do for each of count small files of size bytes in a folder.
func eachSmall(dir string, count int, size int64, do func(path string, c webtest.Content) error) error {
	for i := range count {
		if err := do(filepath.Join(dir, smallName(i)), smallContent(i, size)); err != nil {
			return err
		}
	}
	return nil
}
