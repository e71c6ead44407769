//go:build linux

// Command powercut runs godwit in a QEMU guest, cuts the power during and after each kind of job, and checks the disks:
//
//	go run ./chaos/cmd/powercut -kernel DIR -cuts 100 -seed 7
//
// A cut is SIGKILL for QEMU. The guest loses its page cache, and a disk keeps what it has received. The guest never writes
// back by itself, so only a flush saves data. It has no network device, and nothing is mounted on the host.
//
// Each guest lists the disks of the previous cut, and then runs one command until the next cut. A job is first run to its end,
// which counts its disk writes. Later trials cut it after a seeded share of those writes, repeat it, and cut again after its end.
//
// The command exits with 0 when nothing was lost, 1 when something was, and 2 when it could not run.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

func main() {
	if os.Args[0] == initPath {
		serveGuest()
	}
	code, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "powercut:", err)
	}
	os.Exit(code)
}

func run(args []string) (int, error) {
	flags := flag.NewFlagSet("powercut", flag.ContinueOnError)
	kernel := flags.String("kernel", "/", "folder with boot/vmlinuz-* and lib/modules, such as an unpacked kernel package of Debian")
	godwit := flags.String("godwit", "", "statically linked godwit to test (default: build ./cmd/godwit)")
	cuts := flags.Int("cuts", 0, "minimum number of cuts (default: cut each job on each file system during and after its work)")
	seed := flags.Uint64("seed", 1, "seed of the moments of the cuts")
	systems := flags.String("fs", "ext4,vfat", "file systems to test")
	names := flags.String("jobs", strings.Join(jobNames(), ","), "jobs to test")
	if err := flags.Parse(args); err != nil {
		return 2, nil // the flag package has printed the error
	}
	targets, err := selectTargets(strings.Split(*systems, ","), strings.Split(*names, ","))
	if err != nil {
		return 2, err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	folder, err := os.MkdirTemp("", "godwit-powercut-")
	if err != nil {
		return 2, err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	m, err := newMachine(ctx, folder, *kernel, *godwit)
	if err != nil {
		return 2, err
	}
	s := &series{machine: m}
	if err := s.run(ctx, targets, *cuts, *seed); err != nil {
		return 2, err
	}
	fmt.Printf("%d cuts of godwit: %d during a job, of which %d before its first result. %d failed.\n", s.cuts, s.during, s.early, s.failed)
	if s.failed > 0 {
		return 1, errors.New("a power cut lost data or left a job unfinished")
	}
	return 0, nil
}

// selectTargets returns the control and the named jobs for each file system.
func selectTargets(systems, names []string) (targets []*target, err error) {
	for _, name := range names {
		if !slices.Contains(jobNames(), name) {
			return nil, fmt.Errorf("unknown job %q", name)
		}
	}
	for _, system := range systems {
		if _, known := fileSystems[system]; !known {
			return nil, fmt.Errorf("unknown file system %q", system)
		}
	}
	for _, j := range append([]*job{control()}, jobs()...) {
		for _, system := range systems {
			if j.control || slices.Contains(names, j.name) {
				targets = append(targets, &target{job: j, system: system})
			}
		}
	}
	return targets, nil
}
