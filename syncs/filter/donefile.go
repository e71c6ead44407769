package filter

import (
	"path"
	"strings"
)

// The variables that may appear in a [DonePattern].
const (
	nameVariable = "{name}"
	stemVariable = "{stem}"
)

// DonePattern maps files to their done files, which are the marker files that a writer creates to declare them
// complete. If the pattern contains a variable, each done file is in the same folder as the files it covers. If it is a
// fixed name, a done file covers its folder and all subfolders. The zero value matches nothing.
type DonePattern struct{ prefix, variable, suffix string }

// ParseDonePattern parses a pattern. Use [DonePattern.Problem] to validate it.
func ParseDonePattern(text string) DonePattern {
	for _, variable := range []string{nameVariable, stemVariable} {
		if prefix, suffix, found := strings.Cut(text, variable); found {
			return DonePattern{prefix: prefix, variable: variable, suffix: suffix}
		}
	}
	return DonePattern{prefix: text}
}

// Problem returns the reason the pattern is invalid, or "".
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

// CoversOneFile reports whether the pattern requires a separate marker file for each file.
func (p DonePattern) CoversOneFile() bool { return p.variable == nameVariable }

// Matches reports whether file is a marker file that matches the pattern.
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

// For returns the possible paths of the marker file that declares file complete. It returns nil if file is itself a
// marker file.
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
	if stem, _, _ := strings.CutLast(name, "."); stem != "" && p.variable == stemVariable {
		name = stem
	}
	return []string{folder + p.prefix + name + p.suffix}
}

// WithExample formats the pattern for a message. For {stem}, it adds an example showing that only the last extension is
// removed.
func (p DonePattern) WithExample() string {
	text := p.prefix + p.variable + p.suffix
	if p.variable != stemVariable {
		return text
	}
	return text + " (" + p.prefix + "a.tar" + p.suffix + " for a.tar.gz)"
}

// scope returns the path prefix shared by all files that a marker file covers.
func (p DonePattern) scope(doneFile string) string {
	folder, name := path.Split(doneFile)
	return folder + name[len(p.prefix):len(name)-len(p.suffix)]
}

// Span returns a path range that contains all files covered by the given marker files.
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
	// After is the exclusive lower bound of the range. last is the inclusive upper bound. Paths that have last as a
	// prefix are also in the range.
	After, last string
}

// EndsBefore reports whether path sorts after the range.
func (s Span) EndsBefore(path string) bool { return path > s.last && !strings.HasPrefix(path, s.last) }
