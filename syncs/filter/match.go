package filter

import (
	"strings"
	"unicode/utf8"
)

// tokenKind is the type of a pattern token.
type tokenKind uint8

const (
	literalText tokenKind = iota
	oneChar               // ? or [a-z]
	anyName               // *
	anyText               // **
	anyFolders            // **/ at the start of a name: any number of folders, or none
)

// token is a part of a pattern.
type token struct {
	kind tokenKind
	// negated inverts the ranges of a oneChar.
	negated bool
	// text holds the literal string of a literalText token. For a oneChar token, it holds the first and last character
	// of each range.
	text string
}

// filler stands in for a wildcard when generating example paths from a pattern. Only * and ** match it.
const filler = "\x00"

// width returns the number of bytes at the start of s that a literalText or oneChar token matches, or 0 if it does not
// match.
func (t *token) width(s string) int {
	if t.kind == literalText {
		if strings.HasPrefix(s, t.text) {
			return len(t.text)
		}
		return 0
	}
	if s == "" || s[0] == '/' || s[0] == filler[0] {
		return 0
	}
	c, width := utf8.DecodeRuneInString(s)
	if inRanges(t.text, c) == t.negated {
		return 0
	}
	return width
}

func inRanges(ranges string, c rune) bool {
	for ranges != "" {
		first, n := utf8.DecodeRuneInString(ranges)
		last, m := utf8.DecodeRuneInString(ranges[n:])
		if first <= c && c <= last {
			return true
		}
		ranges = ranges[n+m:]
	}
	return false
}

// pattern is a compiled pattern that contains no brace alternatives. It is anchored at the start of a path.
type pattern struct {
	tokens      []token
	foldersOnly bool
	// required is the longest literal in the pattern. It is used to quickly reject paths that do not contain it.
	required string
}

// matches reports whether p matches a path or one of its ancestors. For a folder path, which ends in a slash, it
// reports whether p matches everything in the folder.
func (p *pattern) matches(path string) bool {
	return strings.Contains(path, p.required) && p.match(path, false)
}

// mayMatchBelow reports whether p can match a path in a folder.
func (p *pattern) mayMatchBelow(folder string) bool { return p.match(folder, true) }

// position is the state of a match in progress: the next token and the offset of the next byte in the path.
type position struct{ token, at int }

// match matches a path or, if prefix is set, any path that begins with it. After a mismatch it backtracks only to the
// last * and the last **, so it never takes exponential time.
func (p *pattern) match(path string, prefix bool) bool {
	var now, afterName, afterText position // token 0 means no wildcard to backtrack to
	for {
		rest := path[now.at:]
		if now.token == len(p.tokens) {
			if strings.HasPrefix(rest, "/") || (rest == "" && (prefix || !p.foldersOnly)) {
				return true
			}
		} else {
			t := &p.tokens[now.token]
			if prefix && t.mayContinue(rest) {
				return true
			}
			now.token++
			switch t.kind {
			case anyName:
				afterName = now
				continue
			case anyText, anyFolders:
				afterText = now
				afterName = position{}
				continue
			case literalText, oneChar:
				if n := t.width(rest); n > 0 {
					now.at += n
					continue
				}
			}
		}
		switch {
		case p.widen(&afterName, path):
			now = afterName
		case p.widen(&afterText, path):
			now = afterText
			afterName = position{}
		default:
			return false
		}
	}
}

// mayContinue reports whether t can consume all of rest, the remainder of a folder's path, so that the match could
// continue inside that folder.
func (t *token) mayContinue(rest string) bool {
	if t.kind == literalText {
		return strings.HasPrefix(t.text, rest)
	}
	return rest == "" || t.kind == anyText || t.kind == anyFolders
}

// widen backtracks by making the wildcard before the given position match more of the path. It reports whether that was
// possible.
func (p *pattern) widen(after *position, path string) bool {
	rest := path[after.at:]
	if after.token == 0 || rest == "" {
		return false
	}
	_, step := utf8.DecodeRuneInString(rest)
	switch kind := p.tokens[after.token-1].kind; {
	case kind == anyFolders:
		step = strings.IndexByte(rest, '/') + 1
	case kind == anyName && rest[0] == '/':
		return false
	case after.token < len(p.tokens) && p.tokens[after.token].kind == literalText:
		// Skip ahead to the next byte at which the following literal could start.
		first := p.tokens[after.token].text[0]
		for step < len(rest) && rest[step] != first && (kind == anyText || rest[step] != '/') {
			step++
		}
	}
	after.at += step
	return step > 0
}

// example returns a sample path that stands for everything that p matches. Wildcards are replaced with filler, and each
// ** spans the given number of folders.
func (p *pattern) example(folders int) string {
	var path strings.Builder
	for _, t := range p.tokens {
		if t.kind == anyText || t.kind == anyFolders {
			path.WriteString(strings.Repeat(filler+"/", folders))
		}
		switch t.kind {
		case literalText:
			path.WriteString(t.text)
		case oneChar, anyName, anyText:
			path.WriteString(filler)
		case anyFolders:
		}
	}
	if p.foldersOnly {
		path.WriteString("/" + filler)
	}
	return path.String()
}
