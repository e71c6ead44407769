//go:build linux

// Command powercut runs godwit in a QEMU guest, simulates power failures during and after each kind of job, and checks the disks:
//
//	go run ./chaos/cmd/powercut -kernel DIR -cuts 100 -seed 7
//
// A power failure is simulated by sending SIGKILL to QEMU: the guest loses its page cache, while the disks keep the writes they
// received. Writeback is disabled, so only a flush persists data. The guest has no network, and nothing is mounted on the host.
//
// Each guest lists the disk contents left by the previous failure, then runs one command. A job first runs to completion to
// count its disk writes. Later runs cut power after a seeded fraction of those writes, rerun the job, and cut power again.
//
// The exit code is 0 if no data was lost, 1 if data was lost and 2 if the test could not run.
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
	names := flags.String("jobs", "", "jobs to test (default: "+strings.Join(jobNames(), ",")+")")
	if err := flags.Parse(args); err != nil {
		return 2, nil // the flag package has printed the error
	}
	selected := jobNames()
	if *names != "" {
		selected = strings.Split(*names, ",")
	}
	targets, err := selectTargets(strings.Split(*systems, ","), selected)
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

// selectTargets returns the negative control and the named jobs for each file system.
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
			if j.midway && system != "vfat" {
				continue
			}
			if j.control || slices.Contains(names, j.name) {
				targets = append(targets, &target{job: j, system: system})
			}
		}
	}
	return targets, nil
}
