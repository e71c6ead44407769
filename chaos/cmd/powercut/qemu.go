//go:build linux

package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"
)

const (
	// orderSize is the size of the instruction disk, in bytes.
	orderSize = 64 << 10
	// trialDisks is the fixed number of test disks. Resuming from a snapshot requires the same devices in every guest.
	trialDisks = 4
)

// takeSnapshot boots a guest without instructions and saves its memory when it is ready.
func (m *machine) takeSnapshot(ctx context.Context) error {
	save := func() error {
		monitor, err := net.Dial("unix", m.path("monitor"))
		if err != nil {
			return err
		}
		defer monitor.Close()
		if _, err := io.WriteString(monitor, "migrate \"exec:cat >snapshot\"\nquit\n"); err != nil {
			return err
		}
		_, _ = io.Copy(io.Discard, monitor) // returns when QEMU exits
		return nil
	}
	_, err := m.runGuest(ctx, nil, append(driveOptions(nil), "-monitor", "unix:monitor,server,nowait"), save)
	return err
}

// boot starts a guest with the given instructions and cuts its power as soon as it sends a report.
func (m *machine) boot(ctx context.Context, o order) (report, error) {
	var images []string
	for _, disks := range [][]disk{o.List, o.Disks} {
		for i, d := range disks {
			if !slices.Contains(images, d.image) {
				images = append(images, d.image)
			}
			disks[i].Device = fmt.Sprintf("vd%c", 'c'+slices.Index(images, d.image))
		}
	}
	o.Now = time.Now()
	o.Entropy = rand.Text()
	text, _ := json.Marshal(o) // cannot fail for these types
	return m.runGuest(ctx, text, append(driveOptions(images), "-incoming", "exec:cat snapshot"), func() error { return nil })
}

// driveOptions returns the QEMU options that attach the disk images, adding blank disks to make trialDisks in total.
// Only the guest loses power, so writes need not be flushed from the host's page cache.
func driveOptions(images []string) (options []string) {
	for i := range trialDisks {
		drive := fmt.Sprintf("driver=null-co,read-zeroes=on,size=%d", diskSize)
		if i < len(images) {
			drive = "format=raw,file=" + images[i]
		}
		options = append(options, "-drive", "if=virtio,cache=unsafe,"+drive)
	}
	return options
}

// runGuest runs QEMU with the encoded instructions until the guest sends a report. It then calls beforeCut and kills
// QEMU.
func (m *machine) runGuest(ctx context.Context, order []byte, options []string, beforeCut func() error) (r report, err error) {
	if err := os.WriteFile(m.path("order"), append(order, make([]byte, orderSize-len(order))...), 0o600); err != nil {
		return r, err
	}
	ctx, cancel := context.WithTimeout(ctx, 3*commandTimeout)
	defer cancel()
	// The processor is emulated, so that neither root nor KVM is needed.
	args := []string{
		"-accel", "tcg", "-cpu", "qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt", "-m", "512",
		"-nodefaults", "-display", "none", "-no-reboot", "-serial", "file:console", "-serial", "stdio",
		"-kernel", "vmlinux", "-initrd", "initramfs",
		"-append", "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests no_timer_check tsc=reliable init_on_alloc=0",
		"-drive", "if=virtio,format=raw,readonly=on,file=" + m.programs,
		"-drive", "if=virtio,format=raw,readonly=on,file=order",
	}
	qemu := exec.CommandContext(ctx, "qemu-system-x86_64", append(args, options...)...)
	qemu.Dir = m.folder
	qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var stderr bytes.Buffer
	qemu.Stderr = &stderr
	stdout, err := qemu.StdoutPipe()
	if err != nil {
		return r, err
	}
	if err := qemu.Start(); err != nil {
		return r, err
	}
	err = json.NewDecoder(stdout).Decode(&r)
	if r.Error != "" {
		err = errors.New(r.Error)
	}
	if err == nil {
		err = beforeCut()
	}
	_ = qemu.Process.Kill()
	_ = qemu.Wait() // the error only reports the kill
	if err != nil {
		console, _ := os.ReadFile(m.path("console"))
		return r, fmt.Errorf("guest: %w\n%s%s", err, &stderr, console)
	}
	return r, nil
}
