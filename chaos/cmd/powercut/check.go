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

// fatDebris matches what a cut can leave on FAT and godwit must not remove: the clusters that fsck has recovered, the
// short name of a partial file whose long name was lost, and the files with the tag of an earlier boot.
var fatDebris = regexp.MustCompile(`^/card/(FSCK\d+\.REC|.*~\d+\.GOD|.*~[0-9a-f]{8}\.godwit-(part|journal))$`)

// listing has the fingerprint of each file by its path.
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

// problems compares the files that were found after a cut with what the job promises.
func (c *cut) problems(found listing) (problems []string) {
	before := c.before.listing()
	after := c.after.listing()
	note := func(what string, among listing, applies func(path string) bool) {
		paths := slices.DeleteFunc(slices.Sorted(maps.Keys(among)), func(path string) bool { return !applies(path) })
		if len(paths) > 0 {
			problems = append(problems, fmt.Sprintf("%d %s, such as %s (%q)", len(paths), what, paths[0], found[paths[0]]))
		}
	}
	// A file that the job moves or backs up may have any name meanwhile.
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

// has reports whether any file has a fingerprint.
func (l listing) has(content string) bool {
	return slices.Contains(slices.Collect(maps.Values(l)), content)
}

// results returns how many of the files that the job must write were found, and how many there are.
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
