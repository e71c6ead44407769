package main

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// addSchemas adds a schema for each message, nested messages included.
func addSchemas(schemas object, messages protoreflect.MessageDescriptors) {
	for i := range messages.Len() {
		message := messages.Get(i)
		scopesEnum := message.Fields().Len() == 0 && message.Enums().Len() > 0
		if message.IsMapEntry() || scopesEnum {
			continue
		}
		name := string(message.Name())
		if schemas[name] != nil {
			panic("two messages are named " + name)
		}
		schemas[name] = messageSchema(message)
		addSchemas(schemas, message.Messages())
	}
}

// messageSchema returns the schema for a message. A field is marked as required if its comment starts with "Required.",
// so such fields must be set wherever the message is used, including in responses.
func messageSchema(message protoreflect.MessageDescriptor) object {
	properties := object{}
	var required []string
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		properties[field.JSONName()] = fieldSchema(field)
		if strings.HasPrefix(comment(field), "Required.") {
			required = append(required, field.JSONName())
		}
	}
	schema := described(object{"type": "object"}, comment(message))
	if len(required) > 0 {
		schema["required"] = required
	}
	if len(properties) > 0 {
		schema["properties"] = properties
	}
	name := string(message.Name())
	if strings.HasSuffix(name, "Request") {
		schema["additionalProperties"] = false
	}
	// Rename the Go type to avoid a clash: oapi-codegen declares its own type OPERATIONResponse for
	// each operation.
	if operation, found := strings.CutSuffix(name, "Response"); found && operation != "" {
		schema["x-go-name"] = operation + "Answer"
	}
	return schema
}

// fieldSchema describes a field. A comment that begins with "Output only" or "Input only" makes
// the field read-only or write-only.
func fieldSchema(field protoreflect.FieldDescriptor) object {
	var schema object
	switch {
	case field.IsMap():
		schema = object{"type": "object", "additionalProperties": valueSchema(field.MapValue())}
	case field.IsList():
		schema = object{"type": "array", "items": valueSchema(field)}
	default:
		schema = valueSchema(field)
	}
	description := comment(field)
	switch {
	case strings.HasPrefix(description, "Output only"):
		schema["readOnly"] = true
	case strings.HasPrefix(description, "Input only"):
		schema["writeOnly"] = true
	}
	if ofValue, ok := schema["description"].(string); ok {
		description = strings.TrimSpace(description + " " + ofValue)
	}
	return described(schema, description)
}

// valueSchema describes one value of a field in the JSON mapping of protobuf.
func valueSchema(field protoreflect.FieldDescriptor) object {
	switch field.Kind() {
	case protoreflect.StringKind:
		return object{"type": "string"}
	case protoreflect.BoolKind:
		return object{"type": "boolean"}
	case protoreflect.BytesKind:
		return object{"type": "string", "format": "byte"}
	case protoreflect.Int32Kind:
		return object{"type": "integer", "format": "int32"}
	case protoreflect.Int64Kind:
		return object{"type": "string", "format": "int64"}
	case protoreflect.DoubleKind:
		return object{"type": "number", "format": "double"}
	case protoreflect.EnumKind:
		return enumSchema(field.Enum().Values())
	case protoreflect.MessageKind:
		return reference(field.Message())
	default:
		panic(fmt.Sprintf("%s: no schema for fields of type %s", field.FullName(), field.Kind()))
	}
}

func enumSchema(values protoreflect.EnumValueDescriptors) object {
	var names, meanings []string
	for i := range values.Len() { // include UNSPECIFIED, which responses use for unset fields
		name := string(values.Get(i).Name())
		names = append(names, name)
		if meaning := comment(values.Get(i)); meaning != "" {
			meanings = append(meanings, name+": "+meaning)
		}
	}
	return described(object{"type": "string", "enum": names}, strings.Join(meanings, " "))
}

// reference returns a reference to the schema of a message, or the schema of a well-known type.
func reference(message protoreflect.MessageDescriptor) object {
	switch message.FullName() {
	case "google.protobuf.Timestamp":
		return object{"type": "string", "format": "date-time"}
	case "google.protobuf.FieldMask":
		return object{"type": "string", "description": "Comma-separated list of field names."}
	case "google.protobuf.Duration": // JSON Schema's "duration" format would imply ISO 8601
		return object{
			"type":        "string",
			"pattern":     `^-?(0|[1-9][0-9]*)(\.[0-9]{1,9})?s$`,
			"description": "A duration in seconds, such as 3600s.",
		}
	}
	return schemaRef(string(message.Name()))
}

func schemaRef(name string) object { return object{"$ref": "#/components/schemas/" + name} }

// comment returns the leading comment of a declaration on one line.
func comment(d protoreflect.Descriptor) string {
	return strings.Join(strings.Fields(d.ParentFile().SourceLocations().ByDescriptor(d).LeadingComments), " ")
}

// described adds a description to o unless the description is empty.
func described(o object, description string) object {
	if description != "" {
		o["description"] = description
	}
	return o
}
