package ftp

import (
	"strconv"
	"strings"
	"time"

	"godwit/internal/lazyregexp"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// A lineParser parses one line of a listing and reports whether it succeeded. Lines that do not describe a folder entry
// yield the name ".".
type lineParser func(line string, now time.Time) (backend.Info, bool)

var noEntry = backend.Info{Path: "."}

// parseMLSD parses a line of facts and a name (RFC 3659, section 7.2).
func parseMLSD(line string, _ time.Time) (backend.Info, bool) {
	facts, name := splitFacts(line)
	entry := backend.Info{Path: name, Size: content.UnknownSize}
	kind := ""
	for fact := range strings.SplitSeq(facts, ";") {
		switch key, value, _ := strings.Cut(fact, "="); strings.ToLower(key) {
		case "type":
			kind = value
		case "size":
			entry.Size = parseSize(value)
		case "modify":
			if modified, err := time.Parse(timeLayout, value); err == nil {
				entry.ModTime = modified.Truncate(time.Second)
				entry.Precision = time.Second
			}
		}
	}
	kind, target, _ := strings.Cut(kind, ":")
	switch kind = strings.ToLower(kind); {
	case kind == "file":
		return entry, name != ""
	case kind == "cdir", kind == "pdir":
		return noEntry, true
	case kind == "dir":
		entry.Dir = true
	case kind == "os.unix=slink", kind == "os.unix=symlink":
		entry.Link = true
		entry.Target = target
	case strings.HasPrefix(kind, "os."):
		entry.Special = true
	default:
		return entry, false
	}
	entry.Size = content.UnknownSize
	return entry, name != ""
}

// factWithoutSpaces matches a list of MLSD facts that ends with a fact whose value cannot contain spaces.
var factWithoutSpaces = lazyregexp.New(`(?i)(^|;)(type=[a-z]+|(size|sizd|modify|create|perm|unique|unix\.(mode|uid|gid))=[^;]*|` +
	`unix\.(owner|group)=\d+)$`)

// splitFacts splits an MLSD line into its facts and name. The name should start after the first space, but some servers
// put spaces in owner and group names or in symlink targets. Others omit the semicolon after the last fact.
func splitFacts(line string) (facts, name string) {
	facts, name, _ = strings.Cut(line, " ")
	if strings.HasSuffix(facts, ";") || factWithoutSpaces().MatchString(facts) {
		return facts, name
	}
	if allFacts, rest, found := strings.Cut(line, "; "); found {
		return allFacts, rest
	}
	return facts, name
}

func parseSize(digits string) int64 {
	size, err := strconv.ParseInt(strings.ReplaceAll(digits, ",", ""), 10, 64)
	if err != nil || size < 0 {
		return content.UnknownSize
	}
	return size
}

var (
	// unixLine matches what ls -l prints: the type, the size, a date and the name.
	unixLine = lazyregexp.New(`^([-dlbcpsD])[-rwxsStTlL]{9}.*?\s(\d+) +` +
		`((?i:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) +\d{1,2} +(?:\d{1,2}:\d\d|\d{4})|\d{4}-\d\d-\d\d \d\d:\d\d) (.+)$`)
	// dosLine matches what IIS prints: a date, a time, <DIR> or the size, and the name.
	dosLine = lazyregexp.New(`^(\d\d-\d\d-\d\d(?:\d\d)?|\d{4}-\d\d-\d\d) +(\d{1,2}:\d\d(?: ?[AP]M)?) +` +
		`(?:(<DIR>|<JUNCTION>|<SYMLINKD?>) +|([\d,]+) )(.+)$`)
	totalLine = lazyregexp.New(`^(?i:total) +[\d.]+[KMGT]?$`)
)

// parseLIST parses a line in Unix or DOS format.
func parseLIST(line string, now time.Time) (backend.Info, bool) {
	if m := unixLine().FindStringSubmatch(line); m != nil {
		return unixEntry(m[1], m[2], m[3], m[4], now), true
	}
	if m := dosLine().FindStringSubmatch(line); m != nil {
		entry := backend.Info{
			Path: m[5],
			Dir:  m[3] == "<DIR>",
			Link: m[3] != "" && m[3] != "<DIR>",
			Size: parseSize(m[4]),
		}
		for _, date := range []string{"01-02-06 ", "01-02-2006 ", time.DateOnly + " "} {
			for _, clock := range []string{"3:04PM", "15:04"} {
				if modified, err := time.Parse(date+clock, m[1]+" "+strings.ReplaceAll(m[2], " ", "")); err == nil {
					entry.ModTime = modified
					entry.Precision = time.Minute
				}
			}
		}
		return entry, true
	}
	return backend.Info{}, false
}

// parseLink is like parseLIST, but parses only symlinks. It ignores all other lines, whatever their format.
func parseLink(line string, now time.Time) (backend.Info, bool) {
	if !strings.HasPrefix(line, "lrwx") {
		return noEntry, true
	}
	return parseLIST(line, now)
}

func unixEntry(kind, size, date, name string, now time.Time) backend.Info {
	entry := backend.Info{Path: name, Size: content.UnknownSize}
	entry.ModTime, entry.Precision = unixTime(strings.Join(strings.Fields(date), " "), now)
	switch kind {
	case "-":
		entry.Size = parseSize(size)
	case "d":
		entry.Dir = true
	case "l":
		entry.Link = true
		entry.Path, entry.Target, _ = strings.Cut(name, " -> ")
	default:
		entry.Special = true
	}
	return entry
}

// unixTime parses an ls date, which includes either the year or, for recent files, the time of day.
func unixTime(date string, now time.Time) (time.Time, time.Duration) {
	const day = 24 * time.Hour
	if t, err := time.Parse("Jan 2 2006", date); err == nil {
		return t, day
	}
	if t, err := time.Parse("2006-01-02 15:04", date); err == nil {
		return t, time.Minute
	}
	for year := now.Year() + 1; year >= now.Year()-1; year-- {
		// Allow times slightly in the future, because the server's time zone may be ahead of ours.
		if t, err := time.Parse("2006 Jan 2 15:04", strconv.Itoa(year)+" "+date); err == nil && t.Before(now.Add(2*day)) {
			return t, time.Minute
		}
	}
	return time.Time{}, 0
}
