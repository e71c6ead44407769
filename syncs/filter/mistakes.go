package filter

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/place"
)

// Patterns holds a valid filter and the folders that it applies to.
type Patterns struct {
	Filter Filter
	// Source and Destination may be zero. Destination is needed only for a sync that deletes files.
	Source, Destination Folder
	// Removal is true if the source is a folder passed to rm. The shell may have passed that folder by expanding a
	// wildcard, even though the user meant to exclude it with a pattern.
	Removal bool
}

// Folder is a folder to which patterns apply.
type Folder struct {
	place.End
	// Has reports whether a file, symlink or folder exists at path, which has no trailing slash.
	Has func(path string) bool
}

// Mistakes describes the patterns that cannot match what the user probably intended, with a suggested fix for each.
func (p Patterns) Mistakes() (mistakes []string) {
	selection := p.Filter.Compile()
	for i, text := range slices.Concat(p.Filter.Include, p.Filter.Exclude) {
		exclude := i >= len(p.Filter.Include)
		mistake := selection.mistake(text, exclude)
		if mistake == "" {
			mistake = p.repeatedFolder(withoutSign(text, exclude), exclude)
		}
		if mistake != "" {
			mistakes = append(mistakes, fmt.Sprintf("pattern %.80q %s", text, mistake))
		}
	}
	return mistakes
}

var (
	// needlessEscape matches the backslash in \.git and *\.tmp, which is not meant as a path separator.
	needlessEscape = lazyregexp.New(`(^|[/*])\\\.`)
	// regexpSigns matches syntax that suggests a pattern is meant as a regular expression.
	regexpSigns = lazyregexp.New(`[$^+|(]|\.\*`)
)

// mistake describes a likely mistake in a pattern that is evident without looking at the folder, or returns "". The
// caller prefixes the description with the pattern.
func (s *Selection) mistake(text string, exclude bool) string {
	parser := patternParser{exclude: exclude}
	alternatives, err := parser.parse(text)
	if err != nil {
		return ""
	}
	text = withoutSign(text, exclude)
	escapes := strings.ReplaceAll(text, `\\`, "")
	if !regexpSigns().MatchString(text) {
		escapes = needlessEscape().ReplaceAllString(escapes, "")
	}
	switch {
	case hasInvalidName(alternatives[0].example(0)):
		return "contains an empty, . or .. component and cannot match any file; use a path relative to SRC"
	case !exclude && s.comparable() && !slices.ContainsFunc(alternatives, s.canSelect):
		return "matches only excluded files, and excludes take precedence; remove it, or exclude fewer files"
	case strings.HasPrefix(text, "~/"):
		return "matches only a folder named ~; patterns are relative to SRC, so use [~] to match that name literally"
	case strings.Contains(escapes, `\*`) || strings.Contains(escapes, `\.`):
		return "contains a backslash, which escapes the next character; separate folders with /, leave dots unescaped, and use [*] for a literal asterisk"
	case text != strings.TrimSpace(text) && !strings.HasSuffix(text, `\ `):
		return "has leading or trailing whitespace; remove it, or enclose it in [ and ] to match it literally"
	case looksLikeList(text):
		return fmt.Sprintf("looks like a list but is a single pattern; "+
			"use %.80q or repeat the flag, or enclose the separator in [ and ] to match it literally", "{"+strings.Join(listItems(text), ",")+"}")
	}
	return ""
}

// repeatedFolder detects a pattern that mistakenly begins with the folder's own path or name, as it would for tar, or
// for rsync when the source has no trailing slash. It returns a description of the mistake, or "".
func (p Patterns) repeatedFolder(text string, exclude bool) string {
	alternatives, _ := new(patternParser).expand(nil, text) // the filter is valid
	for _, alternative := range alternatives {
		relative := strings.TrimPrefix(rooted(alternative), "/")
		anyDepth := "**/" + relative
		prefix, rest := p.Source.cutOwnName(relative)
		switch {
		case prefix == "":
		case rest == "" && exclude && p.Removal && !p.has(prefix):
			return fmt.Sprintf("includes the folder being removed, but patterns are relative to it; "+
				"omit the folder, or use %.80q for a subfolder of that name", anyDepth)
		case rest == "":
		case p.meansOwnContent(p.Source, prefix, rest), !p.has(prefix) && alternative == rooted(alternative):
			return repetition("SRC", rest, anyDepth, exclude)
		}
		if prefix, rest := p.Destination.cutOwnName(relative); rest != "" && p.meansOwnContent(p.Destination, prefix, rest) {
			return repetition("DST", rest, anyDepth, exclude)
		}
	}
	return ""
}

func repetition(folder, rest, anyDepth string, exclude bool) string {
	if exclude && strings.Trim(rest, "*") == "" { // without the folder, the pattern would exclude everything
		return fmt.Sprintf("starts with %[1]s, but patterns are relative to %[1]s; omit it, or use %.80[2]q for a subfolder of that name", folder, anyDepth)
	}
	return fmt.Sprintf("starts with %[1]s, but patterns are relative to %[1]s; use %.80[2]q, or %.80[3]q for a subfolder of that name",
		folder, "/"+rest, anyDepth)
}

// meansOwnContent reports whether the user probably put the folder's own path, prefix, at the start of a pattern by
// mistake. That is the case if the pattern matches nothing as written, but rest alone might match the folder's
// contents.
func (p Patterns) meansOwnContent(folder Folder, prefix, rest string) bool {
	start := literalStart(rest)
	asWritten := p.has(prefix) && p.has(path.Join(prefix, start))
	return !asWritten && (start == "" || folder.Has(start))
}

// has reports whether path exists in the source or the destination.
func (p Patterns) has(path string) bool {
	return slices.ContainsFunc([]Folder{p.Source, p.Destination}, func(f Folder) bool { return !f.IsZero() && f.Has(path) })
}

// literalStart returns a pattern's leading path elements, up to the first element with a wildcard.
func literalStart(text string) string {
	if i := strings.IndexAny(text, `*?[\`); i >= 0 {
		text, _ = path.Split(text[:i])
	}
	return strings.TrimSuffix(text, "/")
}

// cutOwnName splits a pattern into a prefix that repeats the end of the folder's own path, and the rest. It chooses the
// longest such prefix, which may start with a remote or host name and a colon. Both results are "" if there is none.
func (f Folder) cutOwnName(text string) (prefix, rest string) {
	start := 0
	if label, after, found := strings.Cut(text, ":"); found && f.isNamed(label) {
		start = len(text) - len(strings.TrimPrefix(after, "/"))
	}
	own := strings.Trim(path.Join(f.Host(), f.Path()), "/")
	for own != "" {
		if strings.HasPrefix(text[start:]+"/", own+"/") {
			end := start + len(own)
			return text[:end], strings.TrimPrefix(text[end:], "/")
		}
		_, own, _ = strings.Cut(own, "/")
	}
	if start == 0 {
		return "", ""
	}
	return strings.TrimSuffix(text[:start], "/"), text[start:]
}

// isNamed reports whether label is the name of the folder's remote or SSH host, so that a user could refer to the
// folder as LABEL:PATH.
func (f Folder) isNamed(label string) bool {
	host := label[strings.LastIndexByte(label, '@')+1:]
	namesHost := f.Scheme().SSH && host == f.Host()
	named := label == f.Account.Remote || namesHost
	return label != "" && named
}

// Warnings describes the patterns that match fewer files than they would in other programs.
func (s *Selection) Warnings() (warnings []string) {
	for _, text := range s.Include {
		bare := withoutSign(text, false)
		startsAnywhere := !strings.HasPrefix(rooted(bare), "/") && !strings.HasPrefix(bare, "**")
		if startsAnywhere && hasInnerSlash(bare) && s.mistake(text, false) == "" {
			warnings = append(warnings, fmt.Sprintf("pattern %.80q matches only at the top level of SRC, unlike in rsync and rclone; "+
				"use %.80q for the top level, or %.80q for any depth", text, "/"+bare, "**/"+bare))
		}
	}
	return warnings
}
