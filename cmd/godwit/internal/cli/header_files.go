package cli

import (
	"io"
	"strings"

	"github.com/spf13/pflag"
)

// headerFlags lists the flags that take 'Name: value'.
const headerFlags = "header source-header dest-header append-header webhook-header s3-header"

// ReadHeaderFiles replaces each value @FILE of a header flag with the lines of that file, as curl does. It works on flags
// rather than in [ParseHeaders], because a list of URLs must not be able to name a local file.
func (a *App) ReadHeaderFiles(flags *pflag.FlagSet) error {
	for name := range strings.FieldsSeq(headerFlags) {
		if !flags.Changed(name) {
			continue
		}
		values := flags.Lookup(name).Value.(pflag.SliceValue)
		var headers []string
		for _, value := range values.GetSlice() {
			lines, err := a.headerLines("--"+name, value)
			if err != nil {
				return err
			}
			headers = append(headers, lines...)
		}
		_ = values.Replace(headers) // any strings are valid
	}
	return nil
}

// headerLines returns the headers that one value of a flag stands for. A file may have blank lines and comments.
func (a *App) headerLines(flag, value string) ([]string, error) {
	name, isFile := strings.CutPrefix(value, "@")
	if !isFile {
		return []string{value}, nil
	}
	text, err := File{Flag: flag, Name: name, Stdin: a.Stdin, MaxSize: maxSecretFile}.Text()
	if name == "-" { // a second reader must fail, or "put -" would upload an empty file
		used, w := io.Pipe()
		w.CloseWithError(Usagef("standard input was already read by %s", flag))
		a.Stdin = used
	}
	var headers []string
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if _, err := ParseHeaders([]string{line}); err != nil {
			return nil, Usagef("%s %s: line %d: %v", flag, value, i+1, err)
		}
		headers = append(headers, line)
	}
	return headers, err
}
