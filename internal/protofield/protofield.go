// Package protofield copies tagged fields between a struct and protobuf messages. A field that
// needs no conversion is declared once on each side and needs no mapping code.
package protofield

import (
	"fmt"
	"reflect"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// tag is the key of the struct tag whose value is the name of a field in the .proto file.
const tag = "option"

// Mapping connects the tagged fields of struct S with the fields of message M.
type Mapping[S any, M proto.Message] struct{ pairs []pair }

type pair struct {
	index int
	field protoreflect.FieldDescriptor
}

var kinds = map[reflect.Kind]protoreflect.Kind{
	reflect.Bool:   protoreflect.BoolKind,
	reflect.String: protoreflect.StringKind,
	reflect.Int:    protoreflect.Int32Kind,
	reflect.Int64:  protoreflect.Int64Kind,
}

// New returns the mapping between S and M. It panics unless M has a singular field of the same
// type for each tagged field: bool, string, int64, or int32 for int.
func New[S any, M proto.Message]() Mapping[S, M] {
	var mapping Mapping[S, M]
	var message M
	descriptor := message.ProtoReflect().Descriptor()
	for field := range reflect.TypeFor[S]().Fields() {
		name, tagged := field.Tag.Lookup(tag)
		if !tagged {
			continue
		}
		other := descriptor.Fields().ByName(protoreflect.Name(name))
		if other == nil || other.IsList() || other.HasPresence() || other.Kind() != kinds[field.Type.Kind()] {
			panic(fmt.Sprintf("protofield: %s has no field %s of type %s", descriptor.FullName(), name, field.Type))
		}
		mapping.pairs = append(mapping.pairs, pair{field.Index[0], other})
	}
	return mapping
}

// Encode copies the tagged fields of s to m.
func (p Mapping[S, M]) Encode(m M, s *S) {
	to := m.ProtoReflect()
	from := reflect.ValueOf(s).Elem()
	for _, f := range p.pairs {
		switch value := from.Field(f.index); value.Kind() {
		case reflect.Bool:
			to.Set(f.field, protoreflect.ValueOfBool(value.Bool()))
		case reflect.String:
			to.Set(f.field, protoreflect.ValueOfString(value.String()))
		case reflect.Int:
			to.Set(f.field, protoreflect.ValueOfInt32(int32(value.Int())))
		default:
			to.Set(f.field, protoreflect.ValueOfInt64(value.Int()))
		}
	}
}

// Decode copies the fields of m, which may be nil, to the tagged fields of s.
func (p Mapping[S, M]) Decode(s *S, m M) {
	to := reflect.ValueOf(s).Elem()
	from := m.ProtoReflect()
	for _, f := range p.pairs {
		switch value := to.Field(f.index); value.Kind() {
		case reflect.Bool:
			value.SetBool(from.Get(f.field).Bool())
		case reflect.String:
			value.SetString(from.Get(f.field).String())
		default:
			value.SetInt(from.Get(f.field).Int())
		}
	}
}
