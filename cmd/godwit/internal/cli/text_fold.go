package cli

import (
	"regexp"
	"strings"
	"sync"
)

// foldIndent begins the lines that continue a row of a table.
const foldIndent = "  "

// fold returns the lines for the cells that do not fit into their row, each after its title.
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

// hostKeyPrefix begins each public key in a line of known_hosts.
const hostKeyPrefix = "AAAA"

// WrapMessage breaks a message into lines of a width, and shortens longer words. A command that the message advises
// in quotes or after a colon stays whole even if it is wider, so that it can be pasted. So does a host key.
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
