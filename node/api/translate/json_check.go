package translate

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/internal/lazyregexp"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// maxDepth is the maximum nesting depth of messages. The API's messages need five levels.
const maxDepth = 32

// valueCodes maps fields to the error code reported for an invalid value. Fields that are not listed use request.json.
var valueCodes = map[protoreflect.FullName]errcode.Code{
	"godwit.v1.Transfer.expected_size":           errcode.SizeInvalid,
	"godwit.v1.Transfer.part_size":               errcode.PartSize,
	"godwit.v1.Transfer.limit_rate":              errcode.Rate,
	"godwit.v1.UpdateTransferRequest.limit_rate": errcode.Rate,
	"godwit.v1.Transfer.connections":             errcode.Connections,
	"godwit.v1.Transfer.retries":                 errcode.Retries,
	"godwit.v1.Transfer.recoverable_statuses":    errcode.Recoverable,
	"godwit.v1.Transfer.body":                    errcode.Body,
	"godwit.v1.ListTransfersRequest.page_size":   errcode.PageSize,
	"godwit.v1.Group.limit":                      errcode.Limit,
	"godwit.v1.UpdateGroupRequest.limit":         errcode.Limit,
	"godwit.v1.CompletionGroup.quorum":           errcode.Policy,
	"godwit.v1.ReadTransferRequest.offset":       errcode.SizeInvalid,
}

// CheckJSON checks that data is a single JSON object that strictly matches the message md. protojson alone would accept
// numbers in unusual notations, and its errors contain values. CheckJSON's errors name the field, never its value.
func CheckJSON(data []byte, md protoreflect.MessageDescriptor) *errcode.Error {
	switch {
	case len(data) == 0:
		return refusedJSON("", "request body is empty; send {} for an empty request")
	case bytes.HasPrefix(data, []byte("\xef\xbb\xbf")):
		return refusedJSON("", "request body starts with a byte order mark")
	case !utf8.Valid(data):
		return refusedJSON("", "request body is not valid UTF-8")
	}
	c := &jsonChecker{dec: json.NewDecoder(bytes.NewReader(data))}
	c.dec.UseNumber()
	token, e := c.next("")
	if e != nil {
		return e
	}
	if token != json.Delim('{') {
		return refusedJSON("", "request body must be a JSON object")
	}
	if e := c.message(md, "", 1); e != nil {
		return e
	}
	if _, err := c.dec.Token(); !errors.Is(err, io.EOF) {
		return refusedJSON("", "unexpected data after the JSON object")
	}
	return nil
}

func refusedJSON(field, format string, args ...any) *errcode.Error {
	return errcode.FieldErrorf(errcode.JSON, field, format, args...)
}

// jsonChecker walks the tokens of one document.
type jsonChecker struct{ dec *json.Decoder }

func (c *jsonChecker) next(path string) (json.Token, *errcode.Error) {
	token, err := c.dec.Token()
	if err != nil {
		return nil, refusedJSON(path, "malformed JSON at byte %d", c.dec.InputOffset())
	}
	return token, nil
}

// message checks the rest of an object whose opening brace was read.
func (c *jsonChecker) message(md protoreflect.MessageDescriptor, path string, depth int) *errcode.Error {
	if depth > maxDepth {
		return refusedJSON(path, "JSON is nested too deeply")
	}
	seen := make(map[protoreflect.FieldNumber]bool)
	for c.dec.More() {
		key, e := c.key(path)
		if e != nil {
			return e
		}
		field := fieldNamed(md, key)
		if field == nil {
			e = refusedJSON(join(path, shown(key)), "unknown field %s%s", shown(key), placeAdvice(md, path, key))
			e.Reason = errcode.UnknownField
			return e
		}
		name := join(path, field.JSONName())
		if seen[field.Number()] {
			return refusedJSON(name, "duplicate key")
		}
		seen[field.Number()] = true
		if e := c.field(field, name, depth); e != nil {
			return e
		}
	}
	_, e := c.next(path)
	return e
}

// fieldNamed finds a field by its name in JSON or in the .proto file, or returns nil.
func fieldNamed(md protoreflect.MessageDescriptor, key string) protoreflect.FieldDescriptor {
	if field := md.Fields().ByJSONName(key); field != nil {
		return field
	}
	return md.Fields().ByTextName(key)
}

// wrappers lists the enclosing fields that callers often leave out of a JSON request, for example by sending a
// transfer's fields without "transfer" around them. They are searched to suggest where an unknown key belongs.
var wrappers = []protoreflect.Name{"transfer", "sync", "template", "filter", "warm_set", "download", "remote", "group", "completion_group"}

// placeAdvice returns an error message suffix that says where an unknown key belongs, or "".
func placeAdvice(md protoreflect.MessageDescriptor, path, key string) string {
	if fieldNamed(md, key) != nil {
		return "; it belongs in " + path
	}
	for _, name := range wrappers {
		field := md.Fields().ByName(name)
		if field == nil || field.Message() == nil {
			continue
		}
		if advice := placeAdvice(field.Message(), join(path, field.JSONName()), key); advice != "" {
			return advice
		}
	}
	return ""
}

func (c *jsonChecker) key(path string) (string, *errcode.Error) {
	token, e := c.next(path)
	if e != nil {
		return "", e
	}
	// Object keys are always strings.
	key, _ := token.(string)
	return key, nil
}

func (c *jsonChecker) field(fd protoreflect.FieldDescriptor, path string, depth int) *errcode.Error {
	token, e := c.next(path)
	switch {
	case e != nil:
		return e
	case token == nil:
		// null stands for an absent field.
		return nil
	case fd.IsMap() && token == json.Delim('{'):
		return c.entries(fd, path, depth)
	case fd.IsList() && token == json.Delim('['):
		return c.elements(fd, path, depth)
	case fd.IsMap():
		return refusedJSON(path, "must be an object")
	case fd.IsList():
		return refusedJSON(path, "must be an array")
	}
	return c.value(fd, token, path, depth)
}

func (c *jsonChecker) entries(fd protoreflect.FieldDescriptor, path string, depth int) *errcode.Error {
	seen := make(map[string]bool)
	for c.dec.More() {
		key, e := c.key(path)
		if e != nil {
			return e
		}
		if seen[key] {
			return refusedJSON(path, "duplicate key")
		}
		seen[key] = true
		token, e := c.next(path)
		if e != nil {
			return e
		}
		if e := c.value(fd.MapValue(), token, path, depth); e != nil {
			return e
		}
	}
	_, e := c.next(path)
	return e
}

func (c *jsonChecker) elements(fd protoreflect.FieldDescriptor, path string, depth int) *errcode.Error {
	for i := 0; c.dec.More(); i++ {
		name := fmt.Sprintf("%s[%d]", path, i)
		token, e := c.next(name)
		if e != nil {
			return e
		}
		if e := c.value(fd, token, name, depth); e != nil {
			return e
		}
	}
	_, e := c.next(path)
	return e
}

// value checks one value, whose first token was read.
func (c *jsonChecker) value(fd protoreflect.FieldDescriptor, token json.Token, path string, depth int) *errcode.Error {
	if fd.Message() != nil && !wellKnown(fd) {
		if _, isString := token.(string); isString && fieldNamed(fd.Message(), "url") != nil {
			return refusedJSON(path, `must be an object, such as {"url": "…"}`)
		}
		if token != json.Delim('{') {
			return refusedJSON(path, "must be an object")
		}
		return c.message(fd.Message(), path, depth+1)
	}
	if want := scalar(fd, token); want != "" {
		code, special := valueCodes[fd.FullName()]
		switch {
		case special:
		case fd.Kind() == protoreflect.EnumKind:
			code = errcode.Enum
		case isDuration(fd):
			code = errcode.Duration
		default:
			code = errcode.JSON
		}
		return &errcode.Error{Code: code, Field: path, Message: "must be " + want}
	}
	return nil
}

// scalar returns a description of the expected value, or "" if the value is valid.
func scalar(fd protoreflect.FieldDescriptor, token json.Token) string {
	text, isString := token.(string)
	switch fd.Kind() {
	case protoreflect.BoolKind:
		if _, ok := token.(bool); !ok {
			return "true or false"
		}
	case protoreflect.StringKind:
		if !isString || strings.ContainsRune(text, utf8.RuneError) {
			return "a valid Unicode string"
		}
	case protoreflect.BytesKind:
		if _, err := base64.StdEncoding.DecodeString(text); !isString || err != nil {
			return "a standard Base64 string"
		}
	case protoreflect.EnumKind:
		if !isString || fd.Enum().Values().ByName(protoreflect.Name(text)) == nil {
			return "one of " + enumNames(fd.Enum())
		}
	case protoreflect.MessageKind:
		if isDuration(fd) {
			return duration(token)
		}
		if isFieldMask(fd) {
			return fieldMask(token)
		}
		if _, err := time.Parse(time.RFC3339Nano, text); !isString || err != nil {
			return "an RFC 3339 timestamp"
		}
	case protoreflect.Int32Kind:
		return integer(token, 32)
	case protoreflect.Int64Kind:
		return integer(token, 64)
	case protoreflect.DoubleKind:
		number, _ := token.(json.Number)
		if _, err := number.Float64(); err != nil {
			return "a number"
		}
	}
	return ""
}

// wellKnown reports whether a field is a message that JSON writes as a string.
func wellKnown(fd protoreflect.FieldDescriptor) bool {
	return isDuration(fd) || isFieldMask(fd) || fd.Message().FullName() == "google.protobuf.Timestamp"
}

func isFieldMask(fd protoreflect.FieldDescriptor) bool {
	return fd.Message().FullName() == "google.protobuf.FieldMask"
}

// fieldMask accepts a comma-separated list of JSON field names.
func fieldMask(token json.Token) string {
	text, isString := token.(string)
	if !isString || !chars.Only(text, ",.") {
		return "a comma-separated list of field names, such as readOnly,url"
	}
	return ""
}

func isDuration(fd protoreflect.FieldDescriptor) bool {
	return fd.Message() != nil && fd.Message().FullName() == "google.protobuf.Duration"
}

// durationPattern matches a duration in the protobuf JSON format.
var durationPattern = lazyregexp.New(`^-?(0|[1-9][0-9]{0,10})(\.[0-9]{1,9})?s$`)

// duration checks that token is a number of seconds followed by "s". It allows up to eleven digits, which is more than
// any field needs.
func duration(token json.Token) string {
	if text, isString := token.(string); !isString || !durationPattern().MatchString(text) {
		return "a duration in seconds, such as 3600s"
	}
	return ""
}

// integer accepts a decimal integer, as a JSON number or a string.
func integer(token json.Token, bits int) string {
	text := ""
	switch t := token.(type) {
	case json.Number:
		text = t.String()
	case string:
		text = t
	}
	if _, err := strconv.ParseInt(text, 10, bits); err != nil || strings.HasPrefix(text, "+") {
		return fmt.Sprintf("a %d-bit integer", bits)
	}
	return ""
}

// enumNames lists the values a user may choose; the zero value means absent.
func enumNames(ed protoreflect.EnumDescriptor) string {
	var names []string
	for i := 1; i < ed.Values().Len(); i++ {
		names = append(names, string(ed.Values().Get(i).Name()))
	}
	return strings.Join(names, ", ")
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// shown truncates and escapes an unknown key for use in an error message.
func shown(key string) string {
	const most = 40
	if len(key) > most {
		key = strings.ToValidUTF8(key[:most], "") + "…"
	}
	return strings.Trim(strconv.QuoteToASCII(key), `"`)
}
