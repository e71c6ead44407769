package config

import (
	"io"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"godwit/internal/textfile"
	"godwit/transfer/content"
)

// maxConfig is the maximum size of a configuration file in bytes.
const maxConfig = 1 << 20

// Load reads a configuration from a YAML file, which is one mapping from flag names to values, plus
// commands and channels. For an unknown key, a repeated key or a value of the wrong type, it
// returns an *[Error] that names the key.
func Load(path string) (Config, error) {
	f, err := os.Open(path)
	if err != nil {
		return Config{}, &Error{Message: "cannot read file", Err: err}
	}
	defer func() { _ = f.Close() }()
	content, err := io.ReadAll(io.LimitReader(f, maxConfig+1))
	switch {
	case err != nil:
		return Config{}, &Error{Message: "cannot read file", Err: err}
	case len(content) > maxConfig:
		return Config{}, Errorf("", "file is larger than %d bytes", maxConfig)
	}
	return parseConfig(content)
}

// parseConfig is Load for the content of the file.
func parseConfig(content []byte) (Config, error) {
	var cfg Config
	root, err := textfile.YAML(content)
	switch {
	case err != nil:
		return cfg, Errorf("", "%s", err)
	case root == nil:
		return cfg, nil
	case root.Kind != yaml.MappingNode:
		return cfg, Errorf("", "file must contain a YAML mapping")
	}
	if err := readStruct("", root, reflect.ValueOf(&cfg).Elem()); err != nil {
		return Config{}, err
	}
	return cfg, nil
}

// readStruct fills a struct from a mapping whose keys are the tags of its fields. Prefix is the
// path of the mapping, for errors.
func readStruct(prefix string, node *yaml.Node, into reflect.Value) error {
	if node.Kind != yaml.MappingNode {
		return Errorf(strings.TrimSuffix(prefix, "."), "line %d: must be a YAML mapping", node.Line)
	}
	fields := configFields(into)
	for i := 0; i+1 < len(node.Content); i += 2 {
		name := node.Content[i].Value
		value := node.Content[i+1]
		key := strings.ReplaceAll(name, "_", "-")
		field, known := fields[key]
		if !known {
			return Errorf(prefix+name, "line %d: unknown or duplicate key", node.Content[i].Line)
		}
		delete(fields, key)
		if err := readValue(prefix+name, value, field); err != nil {
			return err
		}
	}
	return nil
}

// readValue fills one field.
func readValue(key string, value *yaml.Node, field reflect.Value) error {
	switch {
	case field.Kind() == reflect.Map:
		return readMap(key, value, field)
	case field.Kind() == reflect.Struct:
		return readStruct(key+".", value, field)
	case value.Tag == "!!null":
		return Errorf(key, "line %d: missing value: set one or remove the key", value.Line)
	case !readText(key, value, field):
		return Errorf(key, "line %d: must be %s", value.Line, expected(field))
	}
	return nil
}

// readMap fills a map whose keys are user-defined names.
func readMap(key string, value *yaml.Node, field reflect.Value) error {
	if value.Kind != yaml.MappingNode {
		return Errorf(key, "line %d: must be a YAML mapping", value.Line)
	}
	field.Set(reflect.MakeMap(field.Type()))
	for i := 0; i+1 < len(value.Content); i += 2 {
		name := value.Content[i]
		if name.Kind != yaml.ScalarNode || name.Tag != "!!str" {
			return Errorf(key, "line %d: name must be a string (try quoting it)", name.Line)
		}
		if field.MapIndex(reflect.ValueOf(name.Value)).IsValid() {
			return Errorf(key+"."+name.Value, "line %d: duplicate name", name.Line)
		}
		element := reflect.New(field.Type().Elem()).Elem()
		if err := readValue(key+"."+name.Value, value.Content[i+1], element); err != nil {
			return err
		}
		field.SetMapIndex(reflect.ValueOf(name.Value), element)
	}
	return nil
}

// configFields maps the YAML keys to the fields of a struct. An underscore in a key is equivalent
// to a hyphen.
func configFields(v reflect.Value) map[string]reflect.Value {
	out := make(map[string]reflect.Value)
	for i := range v.NumField() {
		if key := v.Type().Field(i).Tag.Get("yaml"); key != "" && key != "-" {
			out[strings.ReplaceAll(key, "_", "-")] = v.Field(i)
		}
	}
	return out
}

// readText fills a field by parsing the value's text, as a flag would. The types that YAML itself
// would give to values such as 012, no or "8" are ignored. Aliases are not followed.
func readText(key string, value *yaml.Node, field reflect.Value) bool {
	if list, ok := field.Addr().Interface().(*[]string); ok {
		return readList(key, value, list)
	}
	if list, ok := field.Addr().Interface().(*Audiences); ok && value.Kind == yaml.SequenceNode {
		return readList(key, value, (*[]string)(list))
	}
	if value.Kind != yaml.ScalarNode {
		return false
	}
	var err error
	switch to := field.Addr().Interface().(type) {
	case *string:
		*to = value.Value
	case *Audiences:
		*to = Audiences{value.Value}
	case *ByteSize:
		*to, err = ParseByteSize(value.Value)
	case *time.Duration:
		*to, err = ParseDuration(value.Value)
	case *int:
		*to, err = strconv.Atoi(value.Value)
	case *float64:
		*to, err = strconv.ParseFloat(value.Value, 64)
	case *bool:
		err = (&yaml.Node{Kind: yaml.ScalarNode, Value: value.Value}).Decode(to) // yes and on are true
	default:
		return false
	}
	return err == nil
}

// readList reads a YAML list or a single comma-separated string, as used in environment variables. Command arguments
// must be given as a list, because they may contain commas.
func readList(key string, value *yaml.Node, list *[]string) bool {
	if value.Kind == yaml.ScalarNode && !strings.Contains(key, ".") {
		for item := range strings.SplitSeq(value.Value, ",") {
			*list = append(*list, strings.TrimSpace(item))
		}
		return true
	}
	for _, item := range value.Content {
		if item.Kind != yaml.ScalarNode || item.Tag == "!!null" {
			return false
		}
		*list = append(*list, item.Value)
	}
	return value.Kind == yaml.SequenceNode
}

// expected describes the type of a field for users.
func expected(field reflect.Value) string {
	switch field.Interface().(type) {
	case []string:
		return "a list"
	case Audiences:
		return "a string or a list of strings"
	case ByteSize:
		return strings.TrimPrefix(content.ErrSize.Error(), "must be ")
	case time.Duration:
		return "a duration such as 500ms, 72h or 7d"
	case int:
		return "an integer"
	case float64:
		return "a number"
	case bool:
		return "true or false"
	}
	return "a string"
}
