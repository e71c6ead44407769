package translate

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"godwit/transfer/errcode"
)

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

// A scalarType describes a type that JSON writes as a single token.
type scalarType struct {
	// message has the same JSON form as the type, so that protojson can check a value on its own.
	message proto.Message
	want    string
	code    errcode.Code
}

// scalarTypes lists the API's types other than enums and its own messages.
var scalarTypes = map[string]scalarType{
	"bool":                      {(*wrapperspb.BoolValue)(nil), "true or false", errcode.JSON},
	"string":                    {(*wrapperspb.StringValue)(nil), "a string", errcode.JSON},
	"bytes":                     {(*wrapperspb.BytesValue)(nil), "a Base64 string", errcode.JSON},
	"int32":                     {(*wrapperspb.Int32Value)(nil), "a 32-bit integer", errcode.JSON},
	"int64":                     {(*wrapperspb.Int64Value)(nil), "a 64-bit integer", errcode.JSON},
	"double":                    {(*wrapperspb.DoubleValue)(nil), "a number", errcode.JSON},
	"google.protobuf.Timestamp": {(*timestamppb.Timestamp)(nil), "an RFC 3339 timestamp", errcode.JSON},
	"google.protobuf.Duration":  {(*durationpb.Duration)(nil), "a duration in seconds, such as 3600s", errcode.Duration},
	fieldMaskType:               {(*fieldmaskpb.FieldMask)(nil), "a comma-separated list of field names, such as readOnly,url", errcode.JSON},
}

const fieldMaskType = "google.protobuf.FieldMask"

func typeName(field protoreflect.FieldDescriptor) string {
	if field.Message() != nil {
		return string(field.Message().FullName())
	}
	return field.Kind().String()
}

// CountJSON is like [CountProto] for a request in JSON. It also reports what protojson would reject, except for
// duplicate keys in maps, because protojson's errors contain values. CountJSON's errors name the field instead.
func CountJSON(data []byte, md protoreflect.MessageDescriptor) (int, *errcode.Error) {
	return scanJSON(data, md, jsontext.AllowDuplicateNames(true)) // finding them takes as much memory as the map
}

func scanJSON(data []byte, md protoreflect.MessageDescriptor, options ...jsontext.Options) (int, *errcode.Error) {
	switch {
	case len(data) == 0:
		return 0, errcode.Errorf(errcode.JSON, "request body is empty; send {} for an empty request")
	case bytes.HasPrefix(data, []byte("\ufeff")):
		return 0, errcode.Errorf(errcode.JSON, "request body starts with a byte order mark")
	}
	s := &jsonScanner{dec: jsontext.NewDecoder(bytes.NewBuffer(data), options...), root: md}
	if e := s.message(md); e != nil {
		if len(s.key) <= maxValueSize { // the pointer would be a copy of a huge key
			e.Field = fieldPath(md, s.dec.StackPointer())
		}
		if e.Code == errcode.TooLarge {
			e.Field, _, _ = strings.Cut(e.Field, "[") // the list is at fault, not its last element
		}
		return 0, e
	}
	if _, err := s.dec.ReadToken(); !errors.Is(err, io.EOF) {
		return 0, errcode.Errorf(errcode.JSON, "unexpected data after the JSON object")
	}
	return s.weight(), nil
}

// jsonScanner follows a document through the fields of a message. It stops at the first error, so the decoder's
// position names the field. The nesting is bounded because no request type is recursive.
type jsonScanner struct {
	counter
	dec  *jsontext.Decoder
	root protoreflect.MessageDescriptor
	key  jsontext.Value // the key that was read last
}

func (s *jsonScanner) malformed(err error) *errcode.Error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, jsontext.ErrDuplicateName):
		return errcode.Errorf(errcode.JSON, "duplicate key")
	}
	return errcode.Errorf(errcode.JSON, "malformed JSON or invalid UTF-8 after byte %d", s.dec.InputOffset())
}

// next reads a key or a scalar. It returns nil at the start of an object or array.
func (s *jsonScanner) next() (jsontext.Value, *errcode.Error) {
	if kind := s.dec.PeekKind(); kind == '{' || kind == '[' {
		_, err := s.dec.ReadToken()
		return nil, s.malformed(err)
	}
	value, err := s.dec.ReadValue()
	return value, cmp.Or(s.malformed(err), checkValueSize(value))
}

// each reads the object or array that begins with open, and calls item to read each value in it.
func (s *jsonScanner) each(open jsontext.Kind, want string, item func() *errcode.Error) *errcode.Error {
	found := s.dec.PeekKind()
	_, e := s.next()
	if e != nil || found != open {
		return cmp.Or(e, errcode.Errorf(errcode.JSON, "must be %s", want))
	}
	for s.dec.PeekKind() != '}' && s.dec.PeekKind() != ']' {
		if open == '{' {
			if s.key, e = s.next(); e != nil {
				return e
			}
		}
		if e := item(); e != nil {
			return e
		}
	}
	_, err := s.dec.ReadToken()
	return s.malformed(err)
}

func (s *jsonScanner) message(md protoreflect.MessageDescriptor) *errcode.Error {
	want := "a JSON object"
	if md != s.root && md.Fields().ByName("url") != nil {
		want = `an object, such as {"url": "…"}`
	}
	var seen []protoreflect.FieldDescriptor
	return s.each('{', want, func() *errcode.Error {
		key := unquote(s.key)
		field := fieldNamed(md, key)
		switch {
		case field == nil:
			advice := placeAdvice(md, fieldPath(s.root, s.dec.StackPointer().Parent()), key)
			return &errcode.Error{Code: errcode.JSON, Reason: errcode.UnknownField, Message: "unknown field " + shown(key) + advice}
		case slices.Contains(seen, field):
			return s.malformed(jsontext.ErrDuplicateName)
		}
		seen = append(seen, field)
		return s.field(field)
	})
}

func (s *jsonScanner) field(field protoreflect.FieldDescriptor) *errcode.Error {
	switch {
	case s.dec.PeekKind() == 'n': // null stands for an absent field
		_, e := s.next()
		return cmp.Or(e, s.add(field, 1))
	case field.IsList():
		return s.each('[', "an array", func() *errcode.Error { return s.value(field, field) })
	case field.IsMap():
		return s.each('{', "an object", func() *errcode.Error { return s.value(field, field.MapValue()) })
	}
	return s.value(field, field)
}

// value reads one value of a field. typ differs from field only for a map.
func (s *jsonScanner) value(field, typ protoreflect.FieldDescriptor) *errcode.Error {
	scalar, isScalar := scalarTypes[typeName(typ)]
	if typ.Message() != nil && !isScalar {
		if e := s.message(typ.Message()); e != nil {
			return e
		}
		return s.add(field, objectWeight)
	}
	value, e := s.next()
	weight := 1
	if typeName(typ) == fieldMaskType {
		weight += bytes.Count(value, []byte(","))
	}
	switch e = cmp.Or(e, s.add(field, weight)); {
	case e != nil:
		return e
	case typ.Kind() == protoreflect.StringKind && value.Kind() == '"':
		if isPattern(field) {
			s.addPattern(unquote(value))
		}
	case typ.Enum() != nil && typ.Enum().Values().ByName(protoreflect.Name(unquote(value))) == nil: // protojson accepts any number
		return errcode.Errorf(errcode.Enum, "must be one of %s", enumNames(typ.Enum()))
	case isScalar && protojson.Unmarshal(value, scalar.message.ProtoReflect().New().Interface()) != nil:
		return errcode.Errorf(cmp.Or(valueCodes[field.FullName()], scalar.code), "must be %s", scalar.want)
	}
	return nil
}

// unquote returns the text of a JSON string, or "" for any other value.
func unquote(value jsontext.Value) string {
	text, _ := jsontext.AppendUnquote(nil, value)
	return string(text)
}

// fieldPath converts a position in a message to a path such as transfer.mirrors[0].url. It omits the keys of maps.
func fieldPath(md protoreflect.MessageDescriptor, at jsontext.Pointer) (path string) {
	inList := false
	for token := range at.Tokens() {
		if inList {
			path += "[" + shown(token) + "]"
			inList = false
			continue
		}
		field := fieldNamed(md, token)
		if field == nil {
			return join(path, shown(token))
		}
		path = join(path, field.JSONName())
		md = field.Message()
		inList = field.IsList()
		if field.IsMap() {
			break
		}
	}
	return path
}

// fieldNamed finds a field by its name in JSON or in the .proto file, or returns nil.
func fieldNamed(md protoreflect.MessageDescriptor, key string) protoreflect.FieldDescriptor {
	return cmp.Or(md.Fields().ByJSONName(key), md.Fields().ByTextName(key))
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
