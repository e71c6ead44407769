package rest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/node/api/apigate"
	"godwit/transfer/errcode"
)

// rpcRequest converts a GET request to the corresponding call of the API.
func rpcRequest(r *http.Request, procedure string, body []byte) *http.Request {
	call := r.Clone(r.Context())
	call.Method = http.MethodPost
	call.URL.Path = procedure
	call.URL.RawPath = ""
	call.URL.RawQuery = ""
	call.Header.Set("Content-Type", "application/json")
	call.Body = io.NopCloser(bytes.NewReader(body))
	call.ContentLength = int64(len(body))
	return call
}

// requestBody converts the parameters of a URL to the JSON request of a method. Values stay strings
// where the API accepts strings, and the API validates them.
func requestBody(procedure string, params url.Values) ([]byte, *errcode.Error) {
	fields := apigate.MethodOf(procedure).Input().Fields()
	object := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		field := fieldByName(fields, name)
		if field == nil {
			return nil, errcode.Errorf(errcode.Filter, "unknown parameter %.40q (valid parameters: %s)", name, fieldNames(fields))
		}
		value, e := parseValue(field, params[name])
		if e != nil {
			return nil, e
		}
		object[field.JSONName()] = value
	}
	body, err := json.Marshal(object)
	if err != nil {
		return nil, errcode.Errorf(errcode.Internal, "failed to encode parameters as JSON")
	}
	return body, nil
}

// fieldByName finds a field by its JSON or .proto name. It also tries the plural, so "status" matches "statuses".
func fieldByName(fields protoreflect.FieldDescriptors, name string) protoreflect.FieldDescriptor {
	for _, name := range []string{name, name + "s", name + "es"} {
		if f := cmp.Or(fields.ByJSONName(name), fields.ByTextName(name)); f != nil {
			return f
		}
	}
	return nil
}

func fieldNames(fields protoreflect.FieldDescriptors) string {
	out := []string{watchParam}
	for i := range fields.Len() {
		out = append(out, fields.Get(i).JSONName())
	}
	return strings.Join(out, ", ")
}

// parseValue converts the values of a parameter to the JSON value of a field.
func parseValue(field protoreflect.FieldDescriptor, texts []string) (any, *errcode.Error) {
	if field.Cardinality() == protoreflect.Repeated { // generated clients send an empty list or map as name=
		texts = slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" })
	}
	switch {
	case field.IsMap():
		entries := map[string]string{}
		for _, text := range texts {
			key, value, found := strings.Cut(text, "=")
			if !found {
				return nil, &errcode.Error{
					Code:    errcode.Filter,
					Field:   field.JSONName(),
					Message: "must be key=value; you can escape the = as %3D",
				}
			}
			entries[key] = value
		}
		return entries, nil
	case field.IsList():
		list := []any{}
		for _, text := range texts {
			for one := range strings.SplitSeq(text, ",") {
				list = append(list, scalar(field, one))
			}
		}
		return list, nil
	case len(texts) != 1:
		return nil, &errcode.Error{Code: errcode.Filter, Field: field.JSONName(), Message: "must not be specified more than once"}
	}
	return scalar(field, texts[0]), nil
}

func scalar(field protoreflect.FieldDescriptor, text string) any {
	switch field.Kind() {
	case protoreflect.BoolKind:
		switch text {
		case "", "1", "true":
			return true
		case "0", "false":
			return false
		}
	case protoreflect.EnumKind:
		return strings.ToUpper(strings.ReplaceAll(text, "-", "_"))
	}
	return text
}
