package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

// YAML parses the only document of a YAML or JSON file. It returns nil for a file without content.
// Errors give the line number but do not quote the line.
func YAML(content []byte) (*yaml.Node, error) {
	text, err := Decode(content)
	if err != nil {
		return nil, err
	}
	text = plainSpaces(text)
	var documents []yaml.Node
	switch err := yaml.Load(text, &documents, yaml.WithAllDocuments()); {
	case err != nil && bytes.Contains(text, []byte("\n\t")):
		return nil, fmt.Errorf("%w; indent with spaces, not tabs", syntaxError(err, text))
	case err != nil:
		return nil, syntaxError(err, text)
	case len(documents) > 1:
		return nil, errors.New("file contains more than one YAML document")
	case len(documents) == 0:
		return nil, nil
	}
	return documents[0].Content[0], nil
}

// syntaxError converts the parser's error for text.
func syntaxError(err error, text []byte) error {
	const invalid = "file is not valid YAML"
	e, ok := errors.AsType[*yaml.LoadError](err)
	if !ok || e.Mark.Line == 0 {
		return errors.New(invalid)
	}
	line := min(e.Mark.Line, bytes.Count(text, []byte("\n"))+1) // the end of the file is on a line of its own
	cause := e.Message
	switch start := e.ContextMark.Line; {
	case e.Stage == yaml.ComposerStage, strings.Contains(cause, "YAML tag"): // these quote what may be a password
		cause = "put quotes around a value that starts with * or !"
	case start == 0 || start == line:
	case e.Stage == yaml.ScannerStage: // an unclosed quote or a missing colon is noticed only later
		line = start
	default:
		cause += fmt.Sprintf(" %s from line %d", e.ContextMsg, start)
	}
	return fmt.Errorf("%s: line %d: %s", invalid, line, cause)
}
