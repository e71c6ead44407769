package manifest

import (
	"bytes"
	"fmt"
	"net/url"
	"path"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// ChecksumFile is a parsed checksum file, such as SHA256SUMS.
type ChecksumFile struct {
	// byName indexes the lines by base name. Lines without a path are stored under "".
	byName map[string][]checksumLine
	// byEnd indexes lines whose base name occurs many times by each longer suffix of their path, such as "b/x" and
	// "a/b/x". Without it, Find would scan all lines for each download when every folder has a file with the same name.
	byEnd map[string][]checksumLine
	// paths holds the different paths while they are being counted, and is nil otherwise.
	paths map[string]bool
}

// commonName is the number of lines with the same base name at which [ChecksumFile] starts indexing them by longer path
// suffixes.
const commonName = 16

type checksumLine struct {
	sum  content.Checksum
	path string
}

// taggedLine matches a checksum line in the format used by BSD and OpenSSL: SHA256 (NAME) = HEX.
var taggedLine = lazyregexp.New(`^([\w/-]+) ?\((.+)\) ?= ?(\S+)$`)

// powerShellRow matches a row of PowerShell's Get-FileHash output, as a table or from Export-Csv: ALGORITHM HEX PATH.
// PowerShell truncates cells that are too wide with an ellipsis.
var powerShellRow = lazyregexp.New(`^"?(MD5|SHA\d{1,3})["\s,;]+([[:xdigit:]]{16,}(?:\.\.\.|…)?)["\s,;]+(.+?)"?$`)

// powerShellItem matches the algorithm, hash and path in Get-FileHash output as printed by Format-List.
var powerShellItem = lazyregexp.New(`Algorithm +: (\w+)\s+Hash +: (\w+)\s+Path +: `)

// maxUnpackedChecksums is the maximum decompressed size of a checksum file, in bytes.
const maxUnpackedChecksums = 256 << 20

// ParseChecksumFile parses a checksum file, which may be compressed with gzip. It accepts the output of sha256sum and
// similar programs, the BSD, OpenSSL and Get-FileHash formats, and Gentoo's DIGESTS and Manifest files. Lines without a
// supported checksum, such as signature lines, are skipped. If check is not nil, it is called after each line with the
// number of different paths so far, and can stop the parser by returning an error.
func ParseChecksumFile(saved []byte, check func(paths int) error) (ChecksumFile, error) {
	text, err := decode(saved, maxUnpackedChecksums)
	if err != nil {
		return ChecksumFile{}, err
	}
	file := ChecksumFile{byName: map[string][]checksumLine{}, byEnd: map[string][]checksumLine{}}
	if check != nil {
		file.paths = map[string]bool{}
	}
	if powerShellItem().Match(text) { // avoids copying a long file
		text = powerShellItem().ReplaceAll(text, []byte("$1 $2 "))
	}
	section := ""
	for raw := range bytes.Lines(text) {
		switch line := strings.TrimFunc(string(raw), isBlank); {
		case line == "":
		case strings.HasPrefix(line, "#"):
			if strings.HasSuffix(line, " HASH") { // BLAKE2B and SHA512 have the same length
				section, _ = cutAlgorithm(splitWords(line))
			}
		case strings.HasPrefix(line, "DIST "):
			file.addManifestLine(strings.Fields(line))
		case powerShellRow().MatchString(line):
			if err := file.addPowerShellRow(powerShellRow().FindStringSubmatch(line)[1:]); err != nil {
				return ChecksumFile{}, err
			}
		default:
			algorithm, digits, name := splitChecksumLine(line, section)
			if sum, err := readDigest(algorithm, digits); err == nil {
				file.add(sum, name)
			}
		}
		if check != nil {
			if err := check(len(file.paths)); err != nil {
				return ChecksumFile{}, err
			}
		}
	}
	file.paths = nil
	for _, lines := range file.byName {
		if len(lines) >= commonName {
			file.addEnds(lines)
		}
	}
	return file, nil
}

func (f ChecksumFile) addEnds(lines []checksumLine) {
	for _, line := range lines {
		for end := strings.TrimPrefix(line.path, "/"); strings.Contains(end, "/"); _, end, _ = strings.Cut(end, "/") {
			f.byEnd[end] = append(f.byEnd[end], line)
		}
	}
}

// closest returns the lines that may describe the wanted path, using the longest indexed suffix of that path.
func (f ChecksumFile) closest(wanted string) []checksumLine {
	for end := wanted; strings.Contains(end, "/"); _, end, _ = strings.Cut(end, "/") {
		if lines := f.byEnd[end]; lines != nil {
			return lines
		}
	}
	return f.byName[path.Base(wanted)]
}

// addPowerShellRow adds the checksum from a row of Get-FileHash output. cells holds the submatches of powerShellRow.
func (f ChecksumFile) addPowerShellRow(cells []string) error {
	for _, cell := range cells {
		if strings.HasSuffix(cell, "...") || strings.HasSuffix(cell, "…") {
			return fmt.Errorf("Get-FileHash table is truncated at %.100q; save it with Get-FileHash FILES | Export-Csv sums.csv", cell)
		}
	}
	if sum, err := readDigest(strings.ToLower(cells[0]), cells[1]); err == nil {
		f.add(sum, strings.ReplaceAll(cells[2], `\`, "/"))
	}
	return nil
}

// addManifestLine adds a line of the form "DIST NAME SIZE ALGORITHM HEX ALGORITHM HEX".
func (f ChecksumFile) addManifestLine(words []string) {
	for i := 3; i+1 < len(words); i += 2 {
		if sum, err := readDigest(strings.ToLower(words[i]), words[i+1]); err == nil {
			f.add(sum, words[1])
		}
	}
}

// splitChecksumLine splits a line that has one checksum. Missing parts are "". section is the default algorithm.
func splitChecksumLine(line, section string) (algorithm, digits, name string) {
	line, escaped := strings.CutPrefix(line, `\`)
	algorithm = section
	digits = line
	if parts := taggedLine().FindStringSubmatch(line); parts != nil {
		if algorithm, _ = cutAlgorithm(splitWords(parts[1])); algorithm == "" {
			return "", "", ""
		}
		digits = parts[3]
		name = parts[2]
	} else if i := strings.IndexFunc(line, isBlank); i >= 0 {
		digits = line[:i]
		name = strings.TrimPrefix(strings.TrimFunc(line[i:], isBlank), "*")
		if words := strings.Fields(line); len(words) == 2 && strings.Contains(digits, ".") && strings.Trim(name, hexDigits) == "" {
			digits, name = name, strings.TrimSuffix(digits, ":") // the name comes first
		}
	} else if base64Algorithm(line) != "" {
		return "", "", "" // the last line of a signature
	}
	if escaped {
		name = strings.NewReplacer(`\\`, `\`, `\n`, "\n").Replace(name)
	}
	return algorithm, digits, strings.ReplaceAll(name, `\`, "/")
}

func (f ChecksumFile) add(sum content.Checksum, name string) {
	key := ""
	if name != "" && name != "-" { // "-" is standard input
		name = path.Clean(name)
		key = path.Base(name)
		if f.paths != nil {
			f.paths[name] = true
		}
	}
	f.byName[key] = append(f.byName[key], checksumLine{sum, name})
}

// ByPath returns the strongest checksum of each path. It fails with checksum.mismatch if two lines
// contradict each other.
func (f ChecksumFile) ByPath() (map[string]content.Checksum, *errcode.Error) {
	all := map[string]content.Checksums{}
	strongest := map[string]content.Checksum{}
	for name, lines := range f.byName {
		if name == "" {
			continue
		}
		for _, line := range lines {
			sums, e := all[line.path].Add(line.sum)
			if e != nil {
				return nil, errcode.Errorf(e.Code, "%.200q: %s", line.path, e.Message)
			}
			all[line.path] = sums
			strongest[line.path] = sums.Strongest()
		}
	}
	return strongest, nil
}

// Find returns the checksums of a download, or nil if there are none. It looks up the path of the
// source URL first, and then the destination. If several lines have the same file name, the line
// whose path shares the most folders with the download takes precedence. If no line has a file
// name, all lines apply. Find fails with checksum.invalid if the best matching lines contradict
// each other.
func (f ChecksumFile) Find(source, destination string) (content.Checksums, *errcode.Error) {
	folder := ""
	if u, err := url.Parse(source); err == nil {
		folder = path.Dir(u.Path)
	}
	for _, wanted := range []string{path.Join(folder, place.FileName(source)), destination} {
		if lines := f.closest(wanted); len(lines) > 0 {
			return bestMatch(lines, wanted)
		}
	}
	if len(f.byName) == 1 {
		return bestMatch(f.byName[""], destination)
	}
	return nil, nil
}

func bestMatch(lines []checksumLine, wanted string) (content.Checksums, *errcode.Error) {
	var best []content.Checksum
	most := -1
	for _, line := range lines {
		if score := matchPaths(line.path, wanted); score > most {
			best = []content.Checksum{line.sum}
			most = score
		} else if score == most {
			best = append(best, line.sum)
		}
	}
	sums, conflict := content.Checksums{}.Add(best...)
	if conflict != nil {
		return nil, errcode.Errorf(errcode.Checksum, "checksum file has conflicting entries for %q; pass the correct checksum with --checksum", path.Base(wanted))
	}
	return sums, nil
}

// matchPaths scores how well a listed path matches another path. Each shared trailing segment is worth 2, and a match
// of the whole listed path adds 1.
func matchPaths(listed, wanted string) (score int) {
	a := strings.Split(strings.TrimPrefix(listed, "/"), "/")
	b := strings.Split(wanted, "/")
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a = a[:len(a)-1]
		b = b[:len(b)-1]
		score += 2
	}
	if len(a) == 0 {
		score++
	}
	return score
}
