package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/transfer/chars"
)

// encode marshals m as JSON. Fields with default values are included so that scripts can rely on their presence.
func encode(m proto.Message) []byte {
	text, err := protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", m, err)) // only on invalid UTF-8, which the codec rejects in responses
	}
	return text
}

// CompactJSON returns m as a single line of JSON. It strips white space because protojson deliberately randomizes it.
func CompactJSON(m proto.Message) string {
	var b bytes.Buffer
	if err := json.Compact(&b, encode(m)); err != nil {
		panic(err) // protojson output is always valid
	}
	return string(escapeHidden(b.Bytes()))
}

func indentJSON(doc []byte) ([]byte, error) {
	var compact, b bytes.Buffer
	if err := json.Compact(&compact, doc); err != nil {
		return nil, err
	}
	if err := json.Indent(&b, compact.Bytes(), "", "  "); err != nil {
		return nil, err
	}
	b.WriteByte('\n')
	return escapeHidden(b.Bytes()), nil
}

// escapeHidden escapes the characters that JSON leaves unescaped but a terminal would interpret: control characters
// above U+001F and text direction marks. These can appear only inside JSON strings, so escaping them does not change
// the document's meaning.
func escapeHidden(doc []byte) []byte {
	if bytes.IndexFunc(doc, isTerminalControl) < 0 {
		return doc
	}
	var b bytes.Buffer
	for _, r := range string(doc) {
		if isTerminalControl(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.Bytes()
}

// isTerminalControl reports whether r is a terminal control character. Newlines are excluded because they are part of
// the document's formatting.
func isTerminalControl(r rune) bool {
	return r != '\n' && chars.Unprintable(r)
}

// asYAML converts JSON to YAML and keeps the order of the fields. JSON is already valid YAML, so
// only the style changes.
func asYAML(doc []byte) ([]byte, error) {
	var root yaml.Node
	if err := yaml.Load(escapeHidden(doc), &root); err != nil {
		return nil, err
	}
	blockStyle(&root)
	text, err := yaml.Dump(&root, yaml.WithV3Defaults(), yaml.WithLineWidth(-1), yaml.WithQuotePreference(yaml.QuoteDouble))
	return escapeHidden(text), err
}

func blockStyle(n *yaml.Node) {
	n.Style = 0
	if strings.ContainsFunc(n.Value, isTerminalControl) {
		n.Style = yaml.DoubleQuotedStyle // the only style that has escapes
	}
	for _, child := range n.Content {
		blockStyle(child)
	}
}
