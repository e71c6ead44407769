package textfile

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"godwit/internal/lazyregexp"
)

// parserComplaint matches the parser's error message up to the point where it quotes the input.
var parserComplaint = lazyregexp.New(`line \d+: (?:[^"']|'.')+`)

// YAML parses the only document of a YAML or JSON file. It returns nil for a file without content.
// Errors give the line number but do not quote the line.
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
		message := "file is not valid YAML"
		if where := parserComplaint().FindString(strings.Replace(err.Error(), "yaml: found", "line 1: found", 1)); where != "" {
			message += ": " + strings.TrimSpace(where)
		}
		if bytes.Contains(text, []byte("\n\t")) {
			message += "; indent with spaces, not tabs"
		}
		return nil, errors.New(message)
	}
	if err := dec.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, errors.New("file contains more than one YAML document")
	}
	return doc.Content[0], nil
}
