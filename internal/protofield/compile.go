package protofield

import (
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// compiler selects the codecs for a pair of types. The codecs use untyped pointers, so their safety depends on its type
// checks.
type compiler struct {
	tags        Tags
	conversions []Conversion
}

// fields returns a codec that copies the tagged fields of a struct to and from a generated protobuf message.
func (c compiler) fields(structure, message reflect.Type) codec {
	var all pairs
	generated := generatedFields(message)
	for _, field := range c.tags.fields(structure) {
		other, found := generated[field.name]
		for _, unit := range []string{"ms", "ns"} {
			if number, ok := generated[field.name+"_"+unit]; ok && field.Type == durationType {
				other = number
				found = true
				field.modifier = unit
			}
		}
		if !found {
			panic(fmt.Sprintf("protofield: %s has no field %s", message, field.name))
		}
		all = append(all, pair{field.Offset, other.Offset, c.codec(field.Type, other.Type, field.modifier)})
	}
	return codec{all.encode, all.decode}
}

// generatedFields returns the fields of a generated struct, by their names in the .proto file.
func generatedFields(message reflect.Type) map[string]reflect.StructField {
	fields := map[string]reflect.StructField{}
	for field := range message.Fields() {
		for part := range strings.SplitSeq(field.Tag.Get("protobuf"), ",") {
			if name, ok := strings.CutPrefix(part, "name="); ok {
				fields[name] = field
			}
		}
	}
	return fields
}

// codec returns a codec that converts between a Go type and the type of a generated protobuf field.
func (c compiler) codec(value, field reflect.Type, modifier string) codec {
	for _, known := range c.conversions {
		if known.value == value && known.field == field && known.modifier == modifier {
			return known.codec
		}
	}
	kind := value.Kind()
	simple, isPlain := plain[[2]reflect.Kind{kind, field.Kind()}]
	enum, isEnum := reflect.Zero(field).Interface().(protoreflect.Enum)
	switch {
	case modifier == "omitempty" && field.Kind() == reflect.Pointer:
		return omitEmpty(value, c.codec(value, field, ""))
	case modifier != "":
	case isEnum && kind == reflect.String && field.Kind() == reflect.Int32:
		return enumCodec(enum.Descriptor().Values())
	case isPlain:
		return simple
	case kind == reflect.Slice && field.Kind() == reflect.Slice:
		item := c.codec(value.Elem(), field.Elem(), "")
		return codec{eachItem(field, value, item.encode), eachItem(value, field, item.decode)}
	case field.Kind() != reflect.Pointer:
	case kind == reflect.Pointer && isMessage(value.Elem()):
		return valuePointer(value.Elem(), c.codec(value.Elem(), field, ""))
	case isMessage(value):
		return fieldPointer(value, field.Elem(), c.fields(value, field.Elem()))
	case kind != reflect.Pointer: // an optional field
		return omitEmpty(value, fieldPointer(value, field.Elem(), c.codec(value, field.Elem(), "")))
	}
	panic(fmt.Sprintf("protofield: no conversion %q between %s and %s", modifier, value, field))
}

// isMessage reports whether a type maps to a message: any struct other than time.Time.
func isMessage(value reflect.Type) bool { return value.Kind() == reflect.Struct && value != timeType }
