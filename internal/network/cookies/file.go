package cookies

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// httpOnlyPrefix marks an HttpOnly cookie's line. Other lines that start with "#" are comments.
const httpOnlyPrefix = "#HttpOnly_"

// Load adds the cookies of a file in Netscape format. Each line has one cookie with tab-separated
// fields: domain, subdomain flag, path, TLS flag, expiry, name and value. A line may also be a
// Set-Cookie header that has a domain. Load returns the number of cookies, including expired ones,
// and the numbers of the invalid lines that it skipped.
func (j *Jar) Load(file string) (count int, invalid []int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.loaded == nil {
		j.loaded = map[string]bool{}
	}
	number := 0
	for line := range strings.Lines(file) {
		number++
		line, httpOnly := strings.CutPrefix(strings.TrimLeft(strings.TrimRight(line, "\r\n"), " \t"), httpOnlyPrefix)
		if line == "" || line[0] == '#' {
			continue
		}
		c, ok := parseLine(line)
		if !ok || c.domain == "" || c.domain[0] == '#' || !utf8.ValidString(line) {
			invalid = append(invalid, number)
			continue
		}
		c.httpOnly = c.httpOnly || httpOnly
		c.path = cmp.Or(c.path, "/")
		j.put(c, math.MaxInt, math.MaxInt)
		j.loaded[c.pair()] = true
		count++
	}
	return count, invalid
}

func parseLine(line string) (cookie, bool) {
	if name, value, _ := strings.Cut(line, ":"); strings.EqualFold(name, "Set-Cookie") {
		return parseSetCookie(value, time.Now())
	}
	cells := strings.Split(line, "\t")
	if len(cells) == 1 { // an editor replaced the tabs with spaces
		cells = strings.Fields(line)
	}
	if len(cells) == 6 { // the value is empty
		cells = append(cells, "")
	}
	if len(cells) != 7 || !isBool(cells[1]) || !isBool(cells[3]) {
		return cookie{}, false
	}
	if host, _, err := net.SplitHostPort(cells[0]); err == nil { // wget adds the port
		cells[0] = host
	}
	c := cookie{
		domain:     strings.ToLower(strings.Trim(cells[0], ". ")),
		subdomains: strings.EqualFold(cells[1], "TRUE"),
		path:       cells[2],
		secure:     strings.EqualFold(cells[3], "TRUE"),
		name:       cells[5],
		value:      cells[6],
	}
	if seconds, _ := strconv.ParseFloat(cells[4], 64); seconds >= 1 {
		c.expires = time.Unix(int64(min(seconds, 1<<53)), 0)
	}
	return c, c.valid()
}

func isBool(s string) bool { return strings.EqualFold(s, "TRUE") || strings.EqualFold(s, "FALSE") }

// File returns the unexpired cookies in the format that [Jar.Load] reads. As in curl, session cookies are included.
func (j *Jar) File() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	var out strings.Builder
	out.WriteString("# Netscape HTTP Cookie File\n")
	word := map[bool]string{true: "TRUE", false: "FALSE"}
	for _, domain := range slices.Sorted(maps.Keys(j.byDomain)) {
		for _, c := range j.byDomain[domain] {
			if c.expired(time.Now()) {
				continue
			}
			if c.httpOnly {
				out.WriteString(httpOnlyPrefix)
			}
			if c.subdomains {
				out.WriteByte('.')
			}
			fmt.Fprintf(&out, "%s\t%s\t%s\t%s\t%d\t%s\t%s\n", c.domain, word[c.subdomains], c.path, word[c.secure], max(c.expires.Unix(), 0), c.name, c.value)
		}
	}
	return out.String()
}
