package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/node/health/fileroot"
)

// tree is a recursive listing of a folder.
type tree struct {
	root string
	// files lists the regular files in walk order.
	files []treeFile
	// folders is the number of folders, excluding the root.
	folders int
	bytes   int64
}

// treeFile is a file in a tree. Its path is relative to the root.
type treeFile struct {
	path string
	size int64
}

func readTree(root string) (tree, error) {
	t := tree{root: root}
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && path != "." {
			t.folders++
		}
		if !entry.Type().IsRegular() || strings.HasPrefix(path, fileroot.MarkerPrefix) {
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		t.files = append(t.files, treeFile{path, info.Size()})
		t.bytes += info.Size()
		return nil
	})
	if err != nil {
		return tree{}, fmt.Errorf("list %s: %w", root, err)
	}
	return t, nil
}

// String describes the size of the tree.
func (t tree) String() string {
	switch {
	case len(t.files) == 0:
		return "no files"
	case t.folders > 0:
		return fmt.Sprintf("%d files in %d folders, %d KiB", len(t.files), t.folders, t.bytes/kib)
	case len(t.files) > 1:
		return fmt.Sprintf("%d files of %d KiB", len(t.files), t.bytes/int64(len(t.files))/kib)
	}
	return fmt.Sprintf("%d KiB", t.bytes/kib)
}

// hasSmallFiles reports whether the average file size is at most 1 MiB.
func (t tree) hasSmallFiles() bool { return t.bytes <= int64(len(t.files))*mib }

// checkContent returns an error unless folder contains an identical copy of every file in t.
func (t tree) checkContent(folder string) error {
	buffer := make([]byte, 256*kib)
	for _, file := range t.files {
		if err := sameContent(filepath.Join(t.root, file.path), filepath.Join(folder, file.path), buffer); err != nil {
			return err
		}
	}
	return nil
}

// checkCopy is like checkContent but also rejects extra files.
func (t tree) checkCopy(folder string) error {
	if err := t.checkContent(folder); err != nil {
		return err
	}
	found, err := readTree(folder)
	if err != nil || len(found.files) == len(t.files) {
		return err
	}
	for _, file := range found.files {
		if !slices.Contains(t.files, file) {
			return fmt.Errorf("%s is not in the source", file.path)
		}
	}
	return errors.New("not all copies are regular files")
}

// checkListing returns an error unless text has exactly one line per file, ending in the file's path.
func (t tree) checkListing(text string) error {
	listed := make(map[string]bool)
	for line := range strings.Lines(text) {
		listed[strings.TrimSpace(line[strings.LastIndex(line, " ")+1:])] = true
	}
	for _, file := range t.files {
		if !listed[file.path] {
			return fmt.Errorf("%s is not listed", file.path)
		}
	}
	if lines := strings.Count(text, "\n"); lines != len(t.files) {
		return fmt.Errorf("%d lines for %d files", lines, len(t.files))
	}
	return nil
}

// sameContent returns an error unless two files are identical. It uses half of buffer for each file.
func sameContent(source, result string, buffer []byte) error {
	a, err := os.Open(source)
	if err != nil {
		return err
	}
	defer a.Close()
	b, err := os.Open(result)
	if err != nil {
		return err
	}
	defer b.Close()
	half := len(buffer) / 2
	for {
		want, errA := readSome(a, buffer[:half])
		got, errB := readSome(b, buffer[half:2*half])
		switch err := errors.Join(errA, errB); {
		case err != nil:
			return err
		case !bytes.Equal(got, want):
			return fmt.Errorf("%s differs from the source", result)
		case len(want) < half:
			return nil
		}
	}
}

// readSome reads until buffer is full or r reaches EOF, and returns the bytes read.
func readSome(r io.Reader, buffer []byte) ([]byte, error) {
	n, err := io.ReadFull(r, buffer)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return buffer[:n], nil
	}
	return buffer[:n], err
}
