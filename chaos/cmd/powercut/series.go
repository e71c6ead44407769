//go:build linux

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
)

// target is a job on a file system.
type target struct {
	*job
	system string
	// writes is the number of disk writes that the job makes when it is not interrupted.
	writes int
}

// cut is a run of a job that ended in a power cut.
type cut struct {
	*target
	disks []disk
	// repeated is set if the run resumed the job after an earlier power cut.
	repeated bool
	report   report
}

// series runs power cut tests one after another.
type series struct {
	machine *machine
	// last is the previous power cut, or nil. The next guest to boot checks its disks.
	last *cut
	// Power cut counts, excluding the negative control.
	cuts, during, early, failed int
}

// run cycles through the targets until each was tested and the requested number of power cuts is reached.
func (s *series) run(ctx context.Context, targets []*target, cuts int, seed uint64) error {
	random := rand.New(rand.NewPCG(seed, 0))
	for i := 0; i < len(targets) || s.cuts < cuts; i++ {
		t := targets[i%len(targets)]
		if i < len(targets) {
			if err := s.trial(ctx, t, 0); err != nil {
				return err
			}
			t.writes = s.last.report.Writes
		}
		if t.control || (t.midway && i < len(targets)) {
			continue
		}
		writes := 1 + random.IntN(max(t.writes, 1))
		if t.midway {
			writes = 0
		}
		if err := s.trial(ctx, t, writes); err != nil {
			return err
		}
	}
	return s.boot(ctx, nil, order{})
}

// trial runs a job on new disks and cuts the power after the given number of writes, or after the job finishes if
// writes is 0. An interrupted job is then rerun.
func (s *series) trial(ctx context.Context, t *target, writes int) error {
	disks, err := s.machine.newDisks(ctx, t.system)
	if err != nil {
		return err
	}
	first := order{Files: t.before, Origin: t.origin, Setup: t.setup, Command: t.command, CutAfter: writes}
	if err := s.boot(ctx, &cut{target: t, disks: disks}, first); err != nil || s.last.report.Ended {
		return err
	}
	if t.damage {
		if err := damagePartialFiles(disks[1].image); err != nil {
			return err
		}
	}
	switch {
	case t.system != "vfat":
	case t.unattended:
		// Check a copy of the disk, because merely reading a file makes Linux free its preallocated FAT clusters.
		card := disks[1]
		card.image = s.machine.path("copy.img")
		if err := call(ctx, "cp", "--sparse=always", disks[1].image, card.image); err != nil {
			return err
		}
		s.last.disks = []disk{disks[0], card}
	default:
		if err := s.boot(ctx, nil, order{}); err != nil { // check the disks before fsck repairs them
			return err
		}
		if err := repairFAT(ctx, disks[1].image); err != nil {
			return err
		}
	}
	return s.boot(ctx, &cut{target: t, disks: disks, repeated: true}, order{Origin: t.origin, Command: t.repeatCommand()})
}

// boot starts a guest that checks the disks left by the previous power cut and then runs the instructions in o. next,
// if not nil, receives the results of that run.
func (s *series) boot(ctx context.Context, next *cut, o order) error {
	last := s.last
	if last != nil {
		o.List = last.disks
	}
	if next != nil {
		o.Disks = next.disks
	}
	r, err := s.machine.boot(ctx, o)
	if err != nil {
		return err
	}
	s.last = next
	if next != nil {
		next.report = r
		if next.midway && !next.repeated && r.Failure == "" {
			next.report.Ended = false
		}
		if !next.control {
			s.cuts++
		}
	}
	if last == nil {
		return nil
	}
	if last.report.Ended {
		removeDisks(last.disks)
	}
	return s.judge(last, r.Listing)
}

// judge prints the result of a power cut. It returns an error if the negative control lost no data.
func (s *series) judge(c *cut, found listing) error {
	problems := c.problems(found)
	result := strings.Join(problems, "; ")
	switch {
	case c.control && (len(problems) == 0 || c.report.Failure != ""):
		return fmt.Errorf("cp must succeed and then lose data on %s, or this test cannot detect a loss: %q", c.system, c.report.Failure)
	case c.control:
		result = "as expected: " + result
	case len(problems) > 0:
		s.failed++
	default:
		result = "ok"
	}
	done, all := c.results(found)
	moment := "after the end"
	switch {
	case c.repeated:
		moment = "after the repeat"
	case !c.report.Ended:
		moment = fmt.Sprintf("at write %d of %d", c.report.Writes, c.writes)
		s.during++
		if done == 0 {
			s.early++
		}
	}
	fmt.Printf("%-5s %-10s %-20s %2d of %2d results  %s\n", c.system, c.name, moment, done, all, result)
	return nil
}
