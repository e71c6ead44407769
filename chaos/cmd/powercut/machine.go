//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
)

// fileSystem describes how to create and mount a file system.
type fileSystem struct {
	mkfs         []string
	mountOptions string
}

var fileSystems = map[string]fileSystem{
	// Effectively disable periodic journal commits. By default, ext4 commits every five seconds, which could hide a
	// missing fsync.
	"ext4": {[]string{"mkfs.ext4", "-q", "-b", "4096", "-N", "4096"}, "commit=3600,noinit_itable"},
	"vfat": {[]string{"mkfs.vfat", "-F", "32", "-s", "8"}, ""},
}

// diskSize is the size of the sparse disk images in bytes. FAT32 needs 65,525 clusters.
const diskSize = 300 << 20

// disk is a disk of the guest.
type disk struct {
	// image is the path on the host.
	image string
	// Device is the disk's device name in the guest for the current boot, and Folder is its mount point.
	Device, Folder, System string
}

// machine starts guests, one at a time. To avoid a boot of several seconds, each guest resumes from a memory snapshot
// taken before any test disk was attached.
type machine struct {
	// folder is QEMU's working directory. It holds the kernel, the snapshot, the disk images and the console output.
	folder string
	// programs is the read-only disk that contains godwit and BusyBox.
	programs string
}

// newMachine prepares everything that a guest needs in folder. If godwit is "", the binary is built from source.
func newMachine(ctx context.Context, folder, kernelRoot, godwit string) (*machine, error) {
	if runtime.GOARCH != "amd64" {
		return nil, errors.New("the guest needs an amd64 host")
	}
	m := &machine{folder: folder}
	archive, err := prepareKernel(ctx, kernelRoot, m.path("vmlinux"))
	if err != nil {
		return nil, err
	}
	if err := build(ctx, "godwit/chaos/cmd/powercut", m.path("init")); err != nil {
		return nil, err
	}
	guest, err := os.ReadFile(m.path("init"))
	if err != nil {
		return nil, err
	}
	archive = appendToArchive(appendToArchive(archive, initPath, guest), archiveEnd, nil)
	if err := os.WriteFile(m.path("initramfs"), archive, 0o600); err != nil {
		return nil, err
	}
	if err := gatherPrograms(ctx, m.path("bin"), godwit); err != nil {
		return nil, err
	}
	if m.programs, err = m.newImage(ctx, "ext4", "-d", m.path("bin")); err != nil {
		return nil, err
	}
	return m, m.takeSnapshot(ctx)
}

func (m *machine) path(name string) string { return filepath.Join(m.folder, name) }

// gatherPrograms fills a new folder with the programs that jobs use.
func gatherPrograms(ctx context.Context, folder, godwit string) error {
	busybox, err := exec.LookPath("busybox")
	if err = errors.Join(err, os.Mkdir(folder, 0o755)); err != nil {
		return err
	}
	for _, name := range []string{"cat", "cp", "grep", "mkdir", "sleep"} {
		if err := os.Symlink("busybox", filepath.Join(folder, name)); err != nil {
			return err
		}
	}
	if err := call(ctx, "cp", busybox, filepath.Join(folder, "busybox")); err != nil {
		return err
	}
	if godwit == "" {
		return build(ctx, "godwit/cmd/godwit", filepath.Join(folder, "godwit"))
	}
	return call(ctx, "cp", godwit, filepath.Join(folder, "godwit"))
}

// build links a program statically, because the guest has no libraries.
func build(ctx context.Context, pkg, output string) error {
	return call(ctx, "env", "CGO_ENABLED=0", "go", "build", "-ldflags=-s", "-o", output, pkg)
}

func call(ctx context.Context, program string, args ...string) error {
	if output, err := exec.CommandContext(ctx, program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", program, args, err, output)
	}
	return nil
}

// newImage creates a disk image with a file system, and returns its path.
func (m *machine) newImage(ctx context.Context, system string, options ...string) (string, error) {
	f, err := os.CreateTemp(m.folder, system+"-*.img")
	if err != nil {
		return "", err
	}
	if err := errors.Join(f.Truncate(diskSize), f.Close()); err != nil {
		return "", err
	}
	mkfs := fileSystems[system].mkfs
	return f.Name(), call(ctx, mkfs[0], slices.Concat(mkfs[1:], options, []string{f.Name()})...)
}

// newDisks creates the empty disks for one test run.
func (m *machine) newDisks(ctx context.Context, system string) (disks []disk, err error) {
	disks = []disk{{Folder: "/home", System: "ext4"}, {Folder: "/card", System: system}}
	for i := range disks {
		if disks[i].image, err = m.newImage(ctx, disks[i].System); err != nil {
			return nil, err
		}
	}
	return disks, nil
}

// repairFAT runs fsck, which the manual tells users to do before rerunning a command.
func repairFAT(ctx context.Context, image string) error {
	err := call(ctx, "fsck.vfat", "-a", image)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // errors were corrected
		return nil
	}
	return err
}

func removeDisks(disks []disk) {
	for _, d := range disks {
		_ = os.Remove(d.image) // the whole folder is removed at the end
	}
}
