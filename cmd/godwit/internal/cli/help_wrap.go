package cli

import (
	"regexp"
	"strings"
	"sync"

	"godwit/internal/lazyregexp"
)

// maxNameWidth is the widest name that shares a line with its description. The description of a
// longer name begins on the next line.
const maxNameWidth = 30

func (p HelpPage) lines() int { return strings.Count(p.text(maxWidth), "\n") }

// text returns the page wrapped to a width in columns.
func (p HelpPage) text(width int) string {
	var blocks []string
	for _, paragraph := range p.Paragraphs {
		if !IsTable(paragraph) {
			paragraph = strings.Join(wrap(wordsOf(paragraph), width), "\n")
		}
		blocks = append(blocks, paragraph)
	}
	blocks = append(blocks, "Usage:\n  "+strings.Join(p.Usage, "\n  "))
	if len(p.Examples) > 0 {
		block := "Examples:"
		for _, example := range p.Examples {
			block += "\n  " + WrapCommand(example, width-2)
		}
		blocks = append(blocks, block)
	}
	blocks = append(blocks, tables(p.Commands, width)...)
	blocks = append(blocks, tables(p.Flags, width)...)
	var footer []string
	for line := range strings.Lines(p.footer) {
		footer = append(footer, wrap(strings.Fields(line), width)...)
	}
	if footer != nil {
		blocks = append(blocks, strings.Join(footer, "\n"))
	}
	return strings.Join(blocks, "\n\n") + "\n"
}

// IsTable reports whether a paragraph is indented, and therefore must not be wrapped.
func IsTable(paragraph string) bool { return strings.HasPrefix(paragraph, " ") }

// tables returns a block of text for each section. All descriptions begin in the same column.
func tables(sections []HelpSection, width int) (blocks []string) {
	nameWidth := 0
	for _, s := range sections {
		for _, r := range s.Rows {
			if n := Width(r.Name); n <= min(maxNameWidth, width/3) {
				nameWidth = max(nameWidth, n)
			}
		}
	}
	indent := "\n" + strings.Repeat(" ", nameWidth+4)
	for _, s := range sections {
		block := s.Title + ":"
		for _, r := range s.Rows {
			gap := indent
			if n := Width(r.Name); n <= nameWidth {
				gap = strings.Repeat(" ", nameWidth-n+2)
			}
			block += "\n  " + r.Name + gap + strings.Join(wrap(wordsOf(r.Description), width-nameWidth-4), indent)
		}
		blocks = append(blocks, block)
	}
	return blocks
}

// WrapCommand breaks a command line with backslashes, so that it can still be pasted into a shell.
// A flag stays with its value, and quoted text stays whole.
func WrapCommand(command string, width int) string {
	words := argument().FindAllString(command, -1)
	if line := strings.Join(words, " "); Width(line) <= width {
		return line
	}
	return strings.Join(wrap(words, width-4), " \\\n    ")
}

// argument matches a shell word, or a flag together with its value.
var argument = sync.OnceValue(func() *regexp.Regexp {
	const word = `(?:'[^']*'|"[^"]*"|\S)+`
	return regexp.MustCompile(`-[-\w]+ +(?:'[^']*'|"[^"]*"|[^-\s|])(?:` + word + `)?|` + word)
})

// wordsOf splits a text at spaces, but keeps a quoted command whole.
func wordsOf(text string) []string {
	return word().FindAllString(strings.ReplaceAll(text, "\n", " "), -1)
}

var word = lazyregexp.New(`'godwit [^']{1,28}'\S*|\S+`)

// wrap fills lines with words. A word that is longer than the width gets a line of its own.
func wrap(words []string, width int) (lines []string) {
	for _, word := range words {
		if last := len(lines) - 1; last >= 0 && Width(lines[last]+word) < width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
