//go:build linux

package main

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// drivers are the kernel modules that the guest needs. A module without a file is assumed to be built in.
var drivers = []string{"virtio_pci", "virtio_blk", "crc32c_generic", "ext4", "vfat", "nls_cp437", "nls_ascii", "tcp_diag"}

// xzMagic is the magic number at the start of an xz stream.
var xzMagic = []byte("\xfd7zXZ\x00")

// prepareKernel writes the kernel installed under root to path, and returns a cpio archive of its drivers.
func prepareKernel(ctx context.Context, root, path string) ([]byte, error) {
	kernels, _ := filepath.Glob(filepath.Join(root, "boot", "vmlinuz-*"))
	if len(kernels) == 0 {
		return nil, fmt.Errorf("no kernel in %s; see -kernel", filepath.Join(root, "boot"))
	}
	image, err := os.ReadFile(kernels[0])
	if err != nil {
		return nil, err
	}
	// Decompress the kernel now; doing so in the guest would add several seconds to every boot.
	if start := bytes.Index(image, xzMagic); start >= 0 {
		if image, err = decompress(ctx, image[start:]); err != nil {
			return nil, err
		}
	}
	if err := os.WriteFile(path, image, 0o600); err != nil {
		return nil, err
	}
	version := strings.TrimPrefix(filepath.Base(kernels[0]), "vmlinuz-")
	modules := moduleSet{paths: map[string]string{}}
	for _, lib := range []string{"lib", "usr/lib"} {
		modules.find(filepath.Join(root, lib, "modules", version))
	}
	err = modules.add(ctx, drivers)
	return modules.archive, err
}

func decompress(ctx context.Context, stream []byte) ([]byte, error) {
	xz := exec.CommandContext(ctx, "xz", "--decompress", "--single-stream")
	xz.Stdin = bytes.NewReader(stream)
	data, err := xz.Output()
	if err != nil {
		return nil, fmt.Errorf("xz: %w", err)
	}
	return data, nil
}

// moduleSet collects kernel modules. Their names in the archive sort in the order in which they must be loaded.
type moduleSet struct {
	// paths maps the names of the modules not yet added to their files.
	paths   map[string]string
	count   int
	archive []byte
}

// find records the paths of the modules under folder, which need not exist.
func (s *moduleSet) find(folder string) {
	_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
		if name, _, isModule := strings.Cut(filepath.Base(path), ".ko"); isModule {
			s.paths[name] = path
		}
		return nil
	})
}

// add appends the named modules to the archive, dependencies first.
func (s *moduleSet) add(ctx context.Context, names []string) error {
	for _, name := range names {
		path, found := s.paths[name]
		if !found {
			continue
		}
		delete(s.paths, name)
		image, err := os.ReadFile(path)
		if bytes.HasPrefix(image, xzMagic) {
			image, err = decompress(ctx, image)
		}
		if err != nil {
			return err
		}
		needed, err := dependencies(image)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := s.add(ctx, needed); err != nil {
			return err
		}
		s.count++
		s.archive = appendToArchive(s.archive, fmt.Sprintf("/%02d-%s.ko", s.count, name), image)
	}
	return nil
}

// dependencies returns the names of the modules that a module needs.
func dependencies(module []byte) ([]string, error) {
	f, err := elf.NewFile(bytes.NewReader(module))
	if err != nil {
		return nil, err
	}
	section := f.Section(".modinfo")
	if section == nil {
		return nil, nil
	}
	info, err := section.Data()
	for field := range strings.SplitSeq(string(info), "\x00") {
		if names, found := strings.CutPrefix(field, "depends="); found {
			return strings.Split(names, ","), nil
		}
	}
	return nil, err
}

// archiveEnd is the name of the last entry of a cpio archive.
const archiveEnd = "TRAILER!!!"

// appendToArchive appends an executable file to a cpio archive in the "newc" format.
func appendToArchive(archive []byte, name string, data []byte) []byte {
	const mode = 0o100755
	pad := func(b []byte) []byte { return append(b, make([]byte, -len(b)&3)...) }
	archive = append(archive, "070701"...)
	// The fields are inode, mode, user, group, links, time, size, four device numbers, size of the name, and checksum.
	for _, field := range []int{0, mode, 0, 0, 1, 0, len(data), 0, 0, 0, 0, len(name) + 1, 0} {
		archive = fmt.Appendf(archive, "%08x", field)
	}
	archive = pad(append(archive, name+"\x00"...))
	return pad(append(archive, data...))
}
