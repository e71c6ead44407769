// Package protofield copies tagged fields between a struct and protobuf messages. A field that
// needs no conversion is declared once on each side and needs no mapping code.
package protofield

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// tag is the key of the struct tag whose value is the name of a field in the .proto file.
const tag = "option"

// Mapping connects the tagged fields of struct S with the fields of message M.
type Mapping[S any, M proto.Message] struct{ pairs []pair }

// pair has the indexes of a field in the two structs.
type pair struct{ inStruct, inMessage int }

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
		mapping.pairs = append(mapping.pairs, pair{field.Index[0], goField[M](name)})
	}
	return mapping
}

// goField returns the index of the field with the given name in the generated struct of message M.
// Setting that field directly is many times faster than package protoreflect.
func goField[M proto.Message](name string) int {
	for field := range reflect.TypeFor[M]().Elem().Fields() {
		if slices.Contains(strings.Split(field.Tag.Get("protobuf"), ","), "name="+name) {
			return field.Index[0]
		}
	}
	panic(fmt.Sprintf("protofield: %s has no exported field for %s", reflect.TypeFor[M](), name))
}

// Encode copies the tagged fields of s to m.
func (p Mapping[S, M]) Encode(m M, s *S) {
	to := reflect.ValueOf(m).Elem()
	from := reflect.ValueOf(s).Elem()
	for _, f := range p.pairs {
		assign(to.Field(f.inMessage), from.Field(f.inStruct))
	}
}

// Decode copies the fields of m, which may be nil, to the tagged fields of s.
func (p Mapping[S, M]) Decode(s *S, m M) {
	to := reflect.ValueOf(s).Elem()
	from := reflect.ValueOf(m).Elem()
	for _, f := range p.pairs {
		if from.IsValid() {
			assign(to.Field(f.inStruct), from.Field(f.inMessage))
		} else {
			to.Field(f.inStruct).SetZero()
		}
	}
}

// assign copies a value between fields whose types may differ in name and size.
func assign(to, from reflect.Value) {
	switch from.Kind() {
	case reflect.Bool:
		to.SetBool(from.Bool())
	case reflect.String:
		to.SetString(from.String())
	default:
		to.SetInt(from.Int())
	}
}
