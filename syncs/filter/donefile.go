package filter

import (
	"path"
	"strings"
)

// The variables of a [DonePattern].
const (
	nameVariable = "{name}"
	stemVariable = "{stem}"
)

// DonePattern relates files to their done files, the markers with which a writer declares them complete. With a
// variable, the done file is beside its files. A fixed name covers its folder and all subfolders. The zero
// value matches nothing.
type DonePattern struct{ prefix, variable, suffix string }

// ParseDonePattern reads a pattern. Check it with [DonePattern.Problem].
func ParseDonePattern(text string) DonePattern {
	for _, variable := range []string{nameVariable, stemVariable} {
		if prefix, suffix, found := strings.Cut(text, variable); found {
			return DonePattern{prefix: prefix, variable: variable, suffix: suffix}
		}
	}
	return DonePattern{prefix: text}
}

// Problem returns why the text of the pattern is not valid, or "".
func (p DonePattern) Problem() string {
	switch literal := p.prefix + p.suffix; {
	case literal == "":
		return "pattern would match every file as a marker"
	case strings.ContainsAny(literal, "{}*?"), strings.HasSuffix(p.prefix, "$"):
		return "pattern must have at most one variable and no wildcards"
	case strings.Contains(literal, "/"):
		return "marker must be in the same folder as its files"
	}
	return ""
}

// CoversOneFile reports whether each file has a done file of its own.
func (p DonePattern) CoversOneFile() bool { return p.variable == nameVariable }

// Matches reports whether a path is that of a done file.
func (p DonePattern) Matches(file string) bool {
	if p == (DonePattern{}) {
		return false
	}
	_, name := path.Split(file)
	if p.variable == "" {
		return name == p.prefix
	}
	return len(name) > len(p.prefix)+len(p.suffix) && strings.HasPrefix(name, p.prefix) && strings.HasSuffix(name, p.suffix)
}

// For returns the paths at which a done file would cover a file. A done file has none.
func (p DonePattern) For(file string) []string {
	if p.Matches(file) {
		return nil
	}
	if p.variable == "" {
		paths := []string{p.prefix}
		for i := range len(file) {
			if file[i] == '/' {
				paths = append(paths, file[:i+1]+p.prefix)
			}
		}
		return paths
	}
	folder, name := path.Split(file)
	if dot := strings.LastIndexByte(name, '.'); dot > 0 && p.variable == stemVariable {
		name = name[:dot]
	}
	return []string{folder + p.prefix + name + p.suffix}
}

// WithExample returns the pattern for a message, which shows that a stem lacks only the last extension.
func (p DonePattern) WithExample() string {
	text := p.prefix + p.variable + p.suffix
	if p.variable != stemVariable {
		return text
	}
	return text + " (" + p.prefix + "a.tar" + p.suffix + " for a.tar.gz)"
}

// scope returns the text with which the paths of all files of a done file begin.
func (p DonePattern) scope(doneFile string) string {
	folder, name := path.Split(doneFile)
	return folder + name[len(p.prefix):len(name)-len(p.suffix)]
}

// Span returns a range that has all files of one or more done files.
func (p DonePattern) Span(doneFiles []string) Span {
	first := p.scope(doneFiles[0])
	span := Span{last: first}
	for _, doneFile := range doneFiles {
		scope := p.scope(doneFile)
		first = min(first, scope)
		if span.EndsBefore(scope) || strings.HasPrefix(span.last, scope) {
			span.last = scope
		}
	}
	for lastChar := range first {
		span.After = strings.TrimSuffix(first[:lastChar], "/")
	}
	return span
}

// Span is a range of paths.
type Span struct {
	// After precedes the range, which ends with the paths that begin with last.
	After, last string
}

// EndsBefore reports whether a path follows the range.
func (s Span) EndsBefore(path string) bool { return path > s.last && !strings.HasPrefix(path, s.last) }
