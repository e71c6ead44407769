package filter

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

const (
	// maxPattern is the maximum pattern length, in bytes.
	maxPattern = 4096
	// maxExpanded limits the total size, in bytes, of the include or exclude patterns after brace expansion.
	maxExpanded = 4 << 20
)

// namedClasses maps class names, as in [:digit:], to their ranges in the format of [token.text].
var namedClasses = map[string]string{
	"alnum":  "09AZaz",
	"alpha":  "AZaz",
	"ascii":  "\x00\x7f",
	"blank":  "\t\t  ",
	"cntrl":  "\x00\x1f\x7f\x7f",
	"digit":  "09",
	"graph":  "!~",
	"lower":  "az",
	"print":  " ~",
	"punct":  "!/:@[`{~",
	"space":  "\t\r  ",
	"upper":  "AZ",
	"word":   "09AZ__az",
	"xdigit": "09AFaf",
}

// ruleWords are the keywords that start a line in an rsync filter file. Modifiers may follow after a comma.
var ruleWords = []string{"include", "exclude", "merge", "dir-merge", "hide", "show", "protect", "risk", "H", "S", "P", "R"}

// patternParser compiles a filter's include or exclude patterns. An ambiguous exclude pattern gets the wider
// interpretation, and an ambiguous include pattern the narrower.
type patternParser struct {
	exclude bool
	// expanded counts the bytes produced by brace expansion.
	expanded int
}

// parse returns one pattern for each brace alternative in text.
func (p *patternParser) parse(text string) ([]pattern, error) {
	text = withoutSign(text, p.exclude)
	if err := checkPatternText(text); err != nil {
		return nil, err
	}
	if p.exclude && endsWithComment(text) {
		return nil, errors.New(`has a trailing comment; move the comment to its own line, or use \# for a literal #`)
	}
	alternatives, err := p.expand(nil, text)
	if err != nil {
		return nil, err
	}
	anchored := !p.exclude && hasInnerSlash(text)
	var all []pattern
	for _, alternative := range alternatives {
		if strings.Trim(rooted(alternative), "/") == "" {
			continue
		}
		one, err := parseAlternative(alternative, anchored)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
		all = append(all, one.otherSpellings()...)
	}
	if len(all) == 0 {
		return nil, errors.New("contains no file or folder name")
	}
	return all, nil
}

// withoutSign removes the "- " that rsync allows before an exclude pattern, or the "+ " before an
// include pattern.
func withoutSign(text string, exclude bool) string {
	if exclude {
		return strings.TrimPrefix(text, "- ")
	}
	return strings.TrimPrefix(text, "+ ")
}

// rooted rewrites a pattern of the form ./name as /name, which matches only at the top of the folder.
func rooted(text string) string {
	if strings.HasPrefix(text, "./") {
		return text[1:]
	}
	return text
}

func hasInnerSlash(text string) bool { return strings.Contains(strings.TrimSuffix(text, "/"), "/") }

// checkPatternText rejects text that is not a valid pattern or was probably not meant as one.
func checkPatternText(text string) error {
	switch {
	case len(text) > maxPattern:
		return fmt.Errorf("exceeds %d bytes", maxPattern)
	case !utf8.ValidString(text) || strings.Contains(text, filler):
		return errors.New("is not valid UTF-8")
	case strings.HasPrefix(text, "!"):
		return errors.New(`uses negation or a list reset, which is not supported: patterns are unordered and excludes take precedence; ` +
			`exclude fewer files, or use \! for a literal exclamation mark`)
	case isFilterRule(text):
		return fmt.Errorf("is a filter rule, which is not supported: patterns are unordered and excludes take precedence; "+
			"pass plain patterns to --include and --exclude, or use [%s]%.40s for a literal name", text[:1], text[1:])
	case len(text) > 1 && strings.ContainsAny(text[:1], `"'`) && strings.HasSuffix(text, text[:1]):
		return errors.New("is quoted; remove the quotes, or escape the first with a backslash to match them literally")
	case strings.HasPrefix(text, "../"):
		return errors.New("points outside the source; patterns are relative to the source")
	}
	return nil
}

// isFilterRule reports whether text looks like a line from an rsync or rclone filter file.
func isFilterRule(text string) bool {
	end := strings.IndexAny(text, " \t")
	if end <= 0 {
		return text == ":C" || text == "-C"
	}
	word := text[:end]
	if strings.ContainsAny(word[:1], "-+.:") {
		return strings.Trim(word[1:], ",/!+-Cenprswx") == ""
	}
	word, _, _ = strings.Cut(word, ",")
	return slices.Contains(ruleWords, word)
}

// endsWithComment reports whether any word after the first begins with #, other than a number such as #1.
func endsWithComment(text string) bool {
	for i, word := range strings.Fields(text) {
		rest, found := strings.CutPrefix(word, "#")
		if i > 0 && found && strings.IndexFunc(rest, unicode.IsDigit) != 0 {
			return true
		}
	}
	return false
}

// expand performs brace expansion on text and appends the results to all.
func (p *patternParser) expand(all []string, text string) ([]string, error) {
	marks, err := firstBraces(text)
	if err != nil || marks == nil {
		return append(all, text), err
	}
	var choices []string
	for i := 1; i < len(marks); i++ {
		choices = append(choices, text[marks[i-1]+1:marks[i]])
	}
	if p.exclude && len(choices) == 1 {
		choices = append(choices, `\{`+choices[0]+`\}`) // in rsync, braces are part of the name
	}
	for _, choice := range choices {
		chosen := text[:marks[0]] + choice + text[marks[len(marks)-1]+1:]
		p.expanded += len(chosen) + 1
		if p.expanded > maxExpanded {
			return nil, errors.New("has too many alternatives; use wildcards for some of them")
		}
		all, err = p.expand(all, chosen)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// firstBraces returns the offsets of the braces and commas of the first {a,b}, or nil.
func firstBraces(text string) (marks []int, err error) {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '[':
			_, rest, err := cutClass(text[i+1:])
			if err != nil {
				return nil, err
			}
			i = len(text) - len(rest) - 1
		case '{':
			if strings.HasPrefix(text[i:], "{{") && strings.Contains(text[i:], "}}") {
				return nil, errors.New(`contains an unsupported regular expression; use wildcards and {a,b}, or \{ and \} for literal braces`)
			}
			depth++
			if depth == 1 {
				marks = append(marks, i)
			}
		case ',':
			if depth == 1 {
				marks = append(marks, i)
			}
		case '}':
			depth--
			if depth == 0 {
				return append(marks, i), nil
			}
			if depth < 0 {
				return nil, errors.New(`has an unmatched }; use \} for a literal brace`)
			}
		}
	}
	if depth > 0 {
		return nil, errors.New(`has an unmatched {; use \{ for a literal brace`)
	}
	return nil, nil
}

// parseAlternative compiles a pattern that contains no {a,b}. It matches at any depth unless anchored is set or text
// begins with a slash.
func parseAlternative(text string, anchored bool) (pattern, error) {
	var p pattern
	text, p.foldersOnly = strings.CutSuffix(rooted(text), "/")
	text, fromRoot := strings.CutPrefix(text, "/")
	if !anchored && !fromRoot {
		p.add(token{kind: anyFolders})
	}
	for startsName := true; text != ""; {
		t, rest, err := cutToken(text, startsName)
		if err != nil {
			return pattern{}, err
		}
		p.add(t)
		startsName = text[len(text)-len(rest)-1] == '/'
		text = rest
	}
	return p, nil
}

// add appends a token, or merges it into the previous token.
func (p *pattern) add(t token) {
	if n := len(p.tokens); n > 0 {
		switch last := p.tokens[n-1]; {
		case last.kind == literalText && t.kind == literalText:
			t.text = last.text + t.text
			p.tokens = p.tokens[:n-1]
		case last.kind == anyFolders && (t.kind == anyName || t.kind == anyText):
			t.kind = anyText
			p.tokens = p.tokens[:n-1]
		}
	}
	p.tokens = append(p.tokens, t)
	if t.kind == literalText && len(t.text) > len(p.required) {
		p.required = t.text
	}
}

// otherSpellings returns the NFC and NFD forms of p, if they differ from p. A name looks the same in both forms, and
// macOS uses NFD.
func (p *pattern) otherSpellings() (others []pattern) {
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		differs := func(t token) bool { return t.kind == literalText && !form.IsNormalString(t.text) }
		if !slices.ContainsFunc(p.tokens, differs) {
			continue
		}
		other := pattern{foldersOnly: p.foldersOnly}
		for _, t := range p.tokens {
			if differs(t) {
				t.text = form.String(t.text)
			}
			other.add(t)
		}
		others = append(others, other)
	}
	return others
}

// cutToken splits text after its first token.
func cutToken(text string, startsName bool) (t token, rest string, err error) {
	switch text[0] {
	case '*':
		rest = strings.TrimLeft(text, "*")
		switch {
		case len(text)-len(rest) == 1:
			return token{kind: anyName}, rest, nil
		case startsName && strings.HasPrefix(rest, "/"):
			return token{kind: anyFolders}, rest[1:], nil
		}
		return token{kind: anyText}, rest, nil
	case '?':
		return token{kind: oneChar, negated: true}, text[1:], nil
	case '[':
		return cutClass(text[1:])
	case '\\':
		c, rest, err := cutChar(text)
		return token{text: string(c)}, rest, err
	}
	end := strings.IndexAny(text, `*?[\`)
	if end < 0 {
		end = len(text)
	}
	return token{text: text[:end]}, text[end:], nil
}

// cutChar splits text after its first character, which may be escaped.
func cutChar(text string) (c rune, rest string, err error) {
	text, escaped := strings.CutPrefix(text, `\`)
	c, width := utf8.DecodeRuneInString(text)
	inWord := unicode.IsLetter(c) || unicode.IsDigit(c) || c == '_'
	if escaped && (text == "" || inWord) {
		return 0, "", errors.New(`has an invalid backslash escape; separate folders with /, use [0-9] for \d, and \\ for a literal backslash`)
	}
	return c, text[width:], nil
}

// cutClass parses a character class, given the text after its opening [, and returns the text after the closing ].
func cutClass(text string) (t token, rest string, err error) {
	t.kind = oneChar
	if strings.HasPrefix(text, "!") || strings.HasPrefix(text, "^") {
		t.negated = true
		text = text[1:]
	}
	var ranges strings.Builder
	for text != "" {
		if text[0] == ']' && ranges.Len() > 0 { // a leading ] is a literal
			t.text = ranges.String()
			return t, text[1:], nil
		}
		if text[0] == '/' && !t.negated {
			return token{}, "", errors.New(`has a slash in a character class; use \[ for a literal bracket`)
		}
		var member string
		member, text, err = cutClassMember(text)
		if err != nil {
			return token{}, "", err
		}
		ranges.WriteString(member)
	}
	return token{}, "", errors.New(`has an unmatched [; use \[ for a literal bracket`)
}

// cutClassMember parses one character, range or named class, and returns its ranges and the remaining text.
func cutClassMember(text string) (ranges, rest string, err error) {
	if inner, found := strings.CutPrefix(text, "[:"); found {
		name, rest, closed := strings.Cut(inner, "]")
		name, named := strings.CutSuffix(name, ":")
		if closed && named {
			if namedClasses[name] == "" {
				return "", "", fmt.Errorf("has unknown character class %.20q; use a class such as [[:digit:]] or [[:alpha:]]", name)
			}
			return namedClasses[name], rest, nil
		}
	}
	first, rest, err := cutChar(text)
	last := first
	if len(rest) > 1 && rest[0] == '-' && rest[1] != ']' {
		last, rest, err = cutChar(rest[1:])
	}
	if err == nil && last < first {
		err = fmt.Errorf(`has an invalid range from %q to %q; put a literal hyphen last, or use \[ for a literal bracket`, first, last)
	}
	return string(first) + string(last), rest, err
}
