package cli

import (
	"regexp"
	"strings"
	"sync"
)

// foldIndent is the indentation of a table row's continuation lines.
const foldIndent = "  "

// fold formats the cells that do not fit in their row as continuation lines, each labeled with its column title.
func fold(titles, cells []string, width int) (lines []string) {
	for i, cell := range cells {
		if cell == "" || cell == "-" {
			continue
		}
		label := foldIndent + strings.ToLower(titles[i]) + ":"
		if len(lines) == 0 || Width(lines[len(lines)-1]+label+" "+cell) > width {
			lines = append(lines, "")
		}
		lines[len(lines)-1] += label
		for word := range strings.SplitSeq(cell, " ") {
			word = " " + Shorten(word, width-len(label)-1)
			if Width(lines[len(lines)-1]+word) > width {
				lines = append(lines, strings.Repeat(" ", len(label)))
			}
			lines[len(lines)-1] += word
		}
	}
	return lines
}

// hostKeyPrefix is the common prefix of all public keys in known_hosts.
const hostKeyPrefix = "AAAA"

// WrapMessage wraps a message to the given width and shortens words that are too long. Host keys and suggested commands
// (in quotes or after a colon) are never split or shortened, so that they can be pasted.
func WrapMessage(text string, width int) []string {
	words := messageWord().FindAllString(text, -1)
	for i, word := range words {
		if !strings.Contains(word, " ") && !strings.HasPrefix(word, hostKeyPrefix) {
			words[i] = Shorten(word, width)
		}
	}
	return wrap(words, width)
}

var messageWord = sync.OnceValue(func() *regexp.Regexp {
	const command = `godwit (?:transfer|sync|remote|completion|task|node|background) (?:\\'|'[^']*'|[^;)])*`
	return regexp.MustCompile(`(?:\(?'[^']*'|` + command + `)\S*|\S+`)
})
