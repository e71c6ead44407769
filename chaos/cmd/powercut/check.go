//go:build linux

package main

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// fatDebris matches files that a power cut can leave on FAT and that godwit must not remove: clusters recovered by
// fsck, partial files that lost their long names, and files tagged with an earlier boot ID.
var fatDebris = regexp.MustCompile(`^/card/(FSCK\d+\.REC|.*~\d+\.GOD|.*~[0-9a-f]{8}\.godwit-(part|journal))$`)

// listing maps file paths to fingerprints.
type listing map[string]string

// fingerprint identifies the content of a file.
func fingerprint(data []byte) string {
	return fmt.Sprintf("%d bytes with CRC %08x", len(data), crc32.ChecksumIEEE(data))
}

func (t tree) listing() listing {
	l := listing{}
	for path, c := range t {
		l[path] = fingerprint(c.bytes())
	}
	return l
}

// problems compares the files found after a power cut with the job's expected results.
func (c *cut) problems(found listing) (problems []string) {
	before := c.before.listing()
	after := c.after.listing()
	note := func(what string, among listing, applies func(path string) bool) {
		paths := slices.DeleteFunc(slices.Sorted(maps.Keys(among)), func(path string) bool { return !applies(path) })
		if len(paths) > 0 {
			problems = append(problems, fmt.Sprintf("%d %s, such as %s (%q)", len(paths), what, paths[0], found[paths[0]]))
		}
	}
	// Search by content, because a file that is being moved or backed up may temporarily have a different name.
	note("lost", before, func(path string) bool { return after.has(before[path]) && !found.has(before[path]) })
	note("incomplete", found, func(path string) bool {
		isKnown := before[path] != "" || after[path] != ""
		return isKnown && found[path] != before[path] && found[path] != after[path]
	})
	switch {
	case c.repeated && c.failure != "":
		if !strings.Contains(c.report.Failure, c.failure) {
			problems = append(problems, fmt.Sprintf("the command must fail and name %s: %q", c.failure, c.report.Failure))
		}
	case c.report.Failure != "":
		problems = append(problems, "the command failed: "+c.report.Failure)
	case c.report.Ended:
		note("missing after exit code 0", after, func(path string) bool { return found[path] != after[path] })
		note("left behind", found, func(path string) bool {
			return after[path] == "" && (!c.repeated || !fatDebris.MatchString(path))
		})
	}
	return problems
}

// has reports whether any file has the given fingerprint.
func (l listing) has(content string) bool {
	return slices.Contains(slices.Collect(maps.Values(l)), content)
}

// results returns the number of expected output files that were found, and the total number expected.
func (j *job) results(found listing) (done, all int) {
	for path, content := range j.after.listing() {
		if j.before[path] == j.after[path] {
			continue
		}
		all++
		if found[path] == content {
			done++
		}
	}
	return done, all
}
