package login

import (
	"strings"
)

// netrcEntry is a "machine" or "default" entry in a netrc file.
type netrcEntry struct {
	machine        string
	isDefault      bool
	user, password string
}

// ParseNetrc parses a netrc file as curl does. A value may be on a different line from its keyword, and
// unknown words are skipped.
func ParseNetrc(text string) Netrc {
	all := []netrcEntry{{}} // dummy entry for tokens before the first machine
	for rest := text; rest != ""; {
		var word string
		if rest = strings.TrimLeft(rest, netrcSpace); strings.HasPrefix(rest, "#") {
			_, rest, _ = strings.Cut(rest, "\n")
			continue
		}
		word, rest = cutNetrcWord(rest)
		entry := &all[len(all)-1]
		switch strings.ToLower(word) {
		case "machine":
			word, rest = cutNetrcValue(rest)
			all = append(all, netrcEntry{machine: strings.ToLower(word)})
		case "default":
			all = append(all, netrcEntry{isDefault: true})
		case "login":
			entry.user, rest = cutNetrcValue(rest)
		case "password":
			entry.password, rest = cutNetrcValue(rest)
		case "account":
			_, rest = cutNetrcValue(rest)
		case "macdef": // a macro ends with an empty line
			for _, rest, _ = strings.Cut(rest, "\n"); strings.TrimSpace(word) != ""; {
				word, rest, _ = strings.Cut(rest, "\n")
			}
		}
	}

	n := Netrc{machines: map[string][]netrcEntry{}}
	for _, e := range all[1:] {
		if e.isDefault {
			n.defaults = append(n.defaults, e)
		} else {
			n.machines[e.machine] = append(n.machines[e.machine], e)
		}
	}
	return n
}

const netrcSpace = " \t\r\n"

// cutNetrcValue cuts the value that follows a keyword. A leading # does not start a comment if the value is on the same
// line as its keyword.
func cutNetrcValue(s string) (value, rest string) {
	if s = strings.TrimLeft(s, " \t"); strings.HasPrefix(s, "#") {
		return cutNetrcWord(s)
	}
	for s = strings.TrimLeft(s, netrcSpace); strings.HasPrefix(s, "#"); s = strings.TrimLeft(s, netrcSpace) {
		_, s, _ = strings.Cut(s, "\n")
	}
	return cutNetrcWord(s)
}

// cutNetrcWord cuts the first word from s. A double-quoted word may contain spaces and backslash escapes.
func cutNetrcWord(s string) (word, rest string) {
	if strings.HasPrefix(s, `"`) {
		var out []byte
		for i := 1; i < len(s) && s[i] != '\n'; i++ {
			c := s[i]
			if c == '"' {
				return string(out), s[i+1:]
			}
			if c == '\\' && i+1 < len(s) {
				i++
				if c = s[i]; strings.IndexByte("nrt", c) >= 0 {
					c = "\n\r\t"[strings.IndexByte("nrt", c)]
				}
			}
			out = append(out, c)
		}
	}
	end := strings.IndexAny(s, netrcSpace)
	if end < 0 {
		return s, ""
	}
	return s[:end], s[end:]
}
