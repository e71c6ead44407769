package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// compareRelease benchmarks this build against an earlier one and writes the results as a single table.
func compareRelease(ctx context.Context, o options, s *stage, selected []row, w io.Writer) error {
	earlier := maps.Clone(s.programs)
	var err error
	if earlier["godwit"], err = releaseBinary(ctx, s, o.against); err != nil {
		return fmt.Errorf("-against: %w", err)
	}
	label := filepath.Base(o.against)
	t := table{head: []string{"row", "work", label + ", s", "this build, s", "ratio", "ratio of CPU", "ratio of memory"}}
	var notes strings.Builder
	var failures error
	for _, r := range selected {
		current := &entrant{tool: r.tools[0], programs: s.programs, mustPass: true}
		release := &entrant{tool: r.tools[0], programs: earlier}
		current.name = "this build"
		release.name = label
		both := []*entrant{current, release}
		source, err := r.run(ctx, o, s, both)
		if err != nil {
			return fmt.Errorf("row %s: %w", r.name, err)
		}
		failures = errors.Join(failures, r.checkTarget(o.scale, both))
		if r.figures != nil {
			r.reportFigures(w, o.scale, both)
			continue
		}
		t.add(append([]string{r.name, source.String()}, ratioCells(release, current)...)...)
		for _, e := range both {
			if e.err != nil {
				fmt.Fprintf(&notes, "\n- %s cannot run the row %s: %v\n", e.name, r.name, e.err)
			}
		}
	}
	if len(t.rows) > 0 {
		fmt.Fprintf(w, "\n### This build against %s (a ratio below 1 is better)\n\n%s%s", label, t.String(), notes.String())
	}
	return failures
}

// ratioCells returns the two times, and the ratios of time, CPU time and memory.
func ratioCells(release, current *entrant) []string {
	old := medianSample(release.samples)
	now := medianSample(current.samples)
	cells := []string{seconds(old.wall), seconds(now.wall), "", "", ""}
	if release.err != nil {
		cells[0] = "cannot run"
	}
	if current.err != nil {
		cells[1] = "cannot run"
	}
	if release.err == nil && current.err == nil {
		cells[2] = ratio(now.wall, old.wall)
		cells[3] = ratio(now.cpu, old.cpu)
		cells[4] = ratio(now.rss, old.rss)
	}
	return cells
}

func ratio[T ~int64](a, b T) string { return fmt.Sprintf("%.2f", float64(a)/float64(b)) }

// releaseBinary builds a revision of the current repository in the work folder. An absolute path
// names a binary that is already built.
func releaseBinary(ctx context.Context, s *stage, revision string) (string, error) {
	if filepath.IsAbs(revision) {
		return exec.LookPath(revision)
	}
	root, err := git(ctx, "rev-parse", "--show-toplevel")
	if err != nil {
		return "", err
	}
	commit, err := git(ctx, "rev-parse", "--verify", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return "", fmt.Errorf("this clone has no revision %q; if it is shallow, run git fetch --unshallow", revision)
	}
	s.note("building %s", commit)
	archive := s.path("release.tar")
	source := s.path("release")
	if _, err := git(ctx, "-C", root, "archive", "--output", archive, "--prefix", "release/", commit); err != nil {
		return "", err
	}
	if output, err := exec.CommandContext(ctx, "tar", "-xf", archive, "-C", s.dir).CombinedOutput(); err != nil {
		return "", fmt.Errorf("unpack %s: %w: %s", revision, err, output)
	}
	binary := s.path("godwit-release")
	return binary, errors.Join(buildGodwit(ctx, source, binary), os.Remove(archive))
}

// git runs git and returns its output.
func git(ctx context.Context, args ...string) (string, error) {
	var complaint tail
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Stderr = &complaint
	output, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", strings.Join(args, " "), err, complaint.String())
	}
	return strings.TrimSpace(string(output)), nil
}
