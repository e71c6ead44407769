package groups

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/textfile"
	pb "godwit/protos/godwit/v1"
)

// maxTemplate is the size limit of a transfer template file in bytes, which is also the API's
// limit.
const maxTemplate = 1 << 20

// readTransfer reads a transfer in YAML or in JSON, which is a subset of YAML.
func readTransfer(file string, stdin io.Reader) (*pb.Transfer, error) {
	text, err := cli.File{Flag: "--submit", Name: file, Stdin: stdin, MaxSize: maxTemplate}.Bytes()
	if err != nil {
		return nil, err
	}
	t, err := parseTransfer(text)
	if err != nil {
		return nil, cli.Usagef("--submit: %v", err)
	}
	return t, nil
}

// parseTransfer parses a transfer. Its errors never contain a value, which may be a credential.
func parseTransfer(text []byte) (*pb.Transfer, error) {
	doc, err := textfile.YAML(text)
	if err != nil {
		return nil, err
	}
	if doc == nil || doc.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("invalid transfer template: expected JSON or YAML with fields such as source and destination")
	}
	t := &pb.Transfer{}
	return t, fillMessage(t.ProtoReflect(), doc, "")
}

// fillMessage sets a message's fields from a YAML mapping. Errors include the line number and the field's path,
// prefixed with parent.
func fillMessage(m protoreflect.Message, node *yaml.Node, parent string) error {
	if node.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: %s must be an object", node.Line, strings.TrimSuffix(parent, "."))
	}
	for i := 0; i+1 < len(node.Content); i += 2 {
		key := node.Content[i]
		value := node.Content[i+1]
		fields := m.Descriptor().Fields()
		field := fields.ByJSONName(key.Value)
		if field == nil {
			field = fields.ByTextName(key.Value)
		}
		name := parent + cli.Printable(key.Value)
		switch {
		case field == nil:
			return fmt.Errorf("line %d: unknown field %s", key.Line, name)
		case m.Has(field):
			return fmt.Errorf("line %d: duplicate field %s", key.Line, name)
		}
		if err := fillField(m, field, value, name); err != nil {
			return err
		}
	}
	return nil
}

func fillField(m protoreflect.Message, field protoreflect.FieldDescriptor, value *yaml.Node, name string) error {
	nested := field.Message() != nil && !field.IsMap() && field.Message().ParentFile().Package() == m.Descriptor().ParentFile().Package()
	switch {
	case nested && field.IsList() && value.Kind == yaml.SequenceNode:
		for _, item := range value.Content {
			if err := fillMessage(m.Mutable(field).List().AppendMutable().Message(), item, name+"."); err != nil {
				return err
			}
		}
		return nil
	case nested && !field.IsList():
		return fillMessage(m.Mutable(field).Message(), value, name+".")
	case field.Enum() != nil && value.Kind == yaml.ScalarNode:
		return fillWord(m, field, value, name)
	}
	wrong := fmt.Errorf("line %d: invalid value for %s; see %s in /openapi.yaml", value.Line, name, m.Descriptor().Name())
	var plain any
	var texts map[string]string
	err := value.Decode(&plain)
	switch {
	case field.IsMap(): // labels
		err = value.Decode(&texts)
		plain = texts
	case field.Kind() == protoreflect.StringKind && value.Kind == yaml.ScalarNode:
		plain = value.Value // strings such as 012 and no must stay as they are
	}
	if err != nil {
		return wrong
	}
	text, err := json.Marshal(map[string]any{field.JSONName(): plain})
	if err != nil {
		return wrong
	}
	one := m.New()
	if err := protojson.Unmarshal(text, one.Interface()); err != nil {
		return wrong
	}
	proto.Merge(m.Interface(), one.Interface())
	return nil
}

// fillWord sets an enum field. It also accepts the spelling used by flags, such as "high" for HIGH.
func fillWord(m protoreflect.Message, field protoreflect.FieldDescriptor, value *yaml.Node, name string) error {
	words := field.Enum().Values()
	word := words.ByName(protoreflect.Name(strings.ToUpper(strings.ReplaceAll(strings.TrimSpace(value.Value), "-", "_"))))
	if word == nil {
		var known []string
		for i := 1; i < words.Len(); i++ {
			known = append(known, strings.ToLower(string(words.Get(i).Name())))
		}
		return fmt.Errorf("line %d: %s must be one of %s", value.Line, name, strings.Join(known, ", "))
	}
	m.Set(field, protoreflect.ValueOfEnum(word.Number()))
	return nil
}
