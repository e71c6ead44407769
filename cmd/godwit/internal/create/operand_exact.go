package create

import (
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/abspath"
)

// locateExactly is like locate, but converts a path to a URL. Spaces and a trailing slash are preserved.
func (l *locator) locateExactly(arg string) (operand, error) {
	op, err := l.locate(arg)
	switch {
	case err != nil:
		return op, err
	case op.remote == "" && !strings.Contains(op.URL(), "://"):
		url, err := exactPathURL(arg)
		if err != nil {
			return op, err
		}
		op = operandAt(url)
	}
	if !utf8.ValidString(op.URL()) {
		return op, cli.Usagef("%s is not valid UTF-8; use a pattern with ? in place of each invalid byte", cli.ShownPath(op.Redacted()))
	}
	return op, nil
}

// exactPathURL is like pathURL, but requires the element before ".." to be a folder, and resolves symlinks if the path
// ends in "." or "..".
func exactPathURL(path string) (string, error) {
	if before, _, found := strings.CutLast(path+"/", "/../"); found {
		if _, err := os.Stat(before + "/.."); err != nil {
			return "", cli.Unreadable("PLACE", err)
		}
	}
	if !endsInDots(path) {
		return pathURL(path)
	}
	folder, err := abspath.Of(path)
	if err == nil {
		folder, err = filepath.EvalSymlinks(folder + "/.")
	}
	if err != nil {
		return "", cli.Unreadable("PLACE", err)
	}
	return pathURL(folder)
}

// endsInDots reports whether the last element of path is "." or "..".
func endsInDots(path string) bool {
	name := filepath.Base(path)
	return path != "" && isDots(name)
}

func isDots(name string) bool { return name == "." || name == ".." }
