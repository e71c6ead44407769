package textfile

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// parserComplaint is what the parser says of a line, up to what it quotes of it.
var parserComplaint = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`line \d+: (?:[^"']|'.')+`) })

// YAML reads the only document of a file in YAML, of which JSON is a part. It is nil
// for a file that says nothing. Errors name the line and repeat nothing of it.
func YAML(content []byte) (*yaml.Node, error) {
	text, err := Decode(content)
	if err != nil {
		return nil, err
	}
	text = plainSpaces(text)
	var doc yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(text))
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil:
		message := "the file is not valid YAML"
		if where := parserComplaint().FindString(strings.Replace(err.Error(), "yaml: found", "line 1: found", 1)); where != "" {
			message += ": " + strings.TrimSpace(where)
		}
		if bytes.Contains(text, []byte("\n\t")) {
			message += "; lines are indented with spaces, not with tabs"
		}
		return nil, errors.New(message)
	}
	if err := dec.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, errors.New("the file contains more than one document")
	}
	return doc.Content[0], nil
}
